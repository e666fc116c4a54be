import { codes, HyperSyncError } from '@hypersync/base';
import { isLocked, nodeLockFiles } from '@hypersync/base/lock-files';
import { parseLicenseKeys, signedLicense, type License } from '@hypersync/entitlement';
import {
  parseTier,
  tierCovers,
  tierName,
  yankOf,
  type PluginEntry,
  type RevocationList,
  type TierManifest,
} from '@hypersync/manifest';
import { declaredFormats, downtimeOf, oldestServedVersion, runtimeCapabilities } from '@hypersync/manifest/builds';
import { type Context } from '../context.ts';
import { activeManifest } from '../installed.ts';
import { newestRevocations, storedCatalog } from '../sources/revocations.ts';
import { checkConfigurations, describeEffect } from './configurations.ts';
import type { LocalNode } from './data-directory.ts';
import { findNodes } from './find-nodes.ts';

/** What the nodes would start with after a change. */
export interface Target {
  /** Gives the runtime, the plugins and the tier's limits. */
  readonly manifest: TierManifest;
  /** The mechanisms that would be installed. */
  readonly mechanisms: readonly string[];
  /** The default is the saved license. */
  readonly license?: License | null;
  /** The default is the newest list on this host. */
  readonly revocations?: RevocationList;
}

interface Obstacle {
  readonly kind: 'plugin' | 'features' | 'format' | 'license' | 'size';
  readonly reason: string;
  readonly remedy: string;
}

/** The result of `checkNodes`. */
export interface NodeCheck {
  /** HS-1652 if the change gives a node a new reason not to start, HS-1653 if it stops a cluster, or null. */
  readonly refusal: HyperSyncError | null;
  readonly warnings: readonly string[];
}

/** Throws the refusal of `checkNodes`, if there is one, and prints its warnings. */
export async function refuseStranding(context: Context, target: Target): Promise<void> {
  const { refusal, warnings } = await checkNodes(context, target);
  for (const message of warnings) context.report.progress({ event: 'warning', message });
  if (refusal !== null) throw refusal;
}

/**
 * Checks that this host's nodes could start with the target. An obstacle that a node already has is only a warning, so
 * that repairs and recalls go through.
 */
export async function checkNodes(context: Context, target: Target): Promise<NodeCheck> {
  const { nodes, unreadable } = await findNodes(context);
  const configured = await checkConfigurations(context, target.manifest, nodes);
  const warnings = [...unreadable, ...configured.unreadable].map(
    (place) => `cannot check whether a node could still start: ${place}`,
  );
  const isAbandoned = (name: string): boolean => context.settings.abandonedNodes?.includes(name) === true;
  const refused: { name: string; text: string; remedy: string }[] = [];
  for (const effect of configured.effects) {
    const { node: name, stopsNode, problem, step: remedy } = effect;
    if (!stopsNode || isAbandoned(name)) warnings.push(describeEffect(effect));
    else refused.push({ name, text: `Node "${name}" could not start after this change. ${problem}`, remedy });
  }
  if (nodes.length + refused.length === 0) return { refusal: null, warnings };
  const saved = await readSavedLicense(context);
  const revocations = target.revocations ?? (await newestRevocations(context));
  const present = activeTarget(context, saved, revocations);
  for (const node of nodes) {
    const known = present === null ? null : obstaclesOf(node, present).map(({ kind }) => kind);
    for (const { kind, reason, remedy } of obstaclesOf(node, { license: saved, ...target })) {
      const text = `"${node.name}" (${node.dataDir}) could not start after this change: ${reason}.`;
      if (isAbandoned(node.name) || known === null || known.includes(kind)) warnings.push(`node ${text} ${remedy}`);
      else refused.push({ name: node.name, text: `Node ${text}`, remedy });
    }
  }
  if (refused.length === 0) {
    const downtime = checkDowntime(context, nodes, target.manifest, present?.manifest);
    return { ...downtime, warnings: [...warnings, ...downtime.warnings] };
  }
  const names = [...new Set(refused.map(({ name }) => name))];
  const remedies = [...new Set(refused.map(({ remedy }) => remedy))].join(' ');
  const refusal = new HyperSyncError(codes.nodeWouldBeStranded, refused.map(({ text }) => text).join(' '), {
    hint: `${remedies} To go ahead although the node cannot start again, pass --abandon-nodes ${names.join(',')}.`,
    details: { nodes: names },
  });
  return { refusal, warnings };
}

/** Checks that this host's nodes could start the active generation with another license. */
export async function checkLicenseForNodes(context: Context, license: License): Promise<NodeCheck> {
  const target = activeTarget(context, license, null);
  return target === null ? { refusal: null, warnings: [] } : checkNodes(context, target);
}

/** Checks for nodes that the active runtime serves with, but that the target would first have to raise. */
function checkDowntime(
  { environment: { locks = nodeLockFiles }, settings }: Context,
  nodes: readonly LocalNode[],
  { runtime }: TierManifest,
  active: TierManifest | undefined,
): NodeCheck {
  const [from, until] = [active === undefined ? 1 : oldestServedVersion(active.runtime), oldestServedVersion(runtime)];
  const affected = nodes.filter(({ featureVersion }) => featureVersion >= from && featureVersion < until);
  // The lock also shows a node in another container.
  const running = affected.find(({ dataDir }) => isLocked(locks, `${dataDir}/lock`));
  if (running !== undefined && settings.allowDowntime !== true) {
    const message = downtimeOf(runtime, running.featureVersion);
    const refusal = new HyperSyncError(codes.upgradeNeedsDowntime, message, { details: { nodes: [running.name] } });
    return { refusal, warnings: [] };
  }
  const warnings = affected.map(
    ({ name, featureVersion }) =>
      `node "${name}" is at feature version ${featureVersion}. With runtime ${runtime.version}, it serves no applications until every member runs that runtime. The members then raise the version, which cannot be undone.`,
  );
  return { refusal: null, warnings };
}

/** Returns null unless a license is saved and the stored catalog has a key that has signed it. */
async function readSavedLicense(context: Context): Promise<License | null> {
  const token = context.store.readLicense();
  if (token === null) return null;
  const catalog = await storedCatalog(context);
  return catalog === null ? null : signedLicense(token, parseLicenseKeys(catalog.licenseKeys, 'license-keys.json'));
}

/** Describes the active generation, without the plugins that the runtime refuses. Returns null if there is none. */
function activeTarget(context: Context, license: License | null, revocations: RevocationList | null): Target | null {
  const manifest = activeManifest(context);
  const lock = context.store.state().generations.find(({ current }) => current)?.lock ?? null;
  if (manifest === null || lock === null) return null;
  const mechanisms = Object.entries(lock.plugins)
    .filter(
      ([, { name, version }]) => revocations === null || yankOf(revocations, name, version)?.level !== 'quarantine',
    )
    .map(([id]) => id);
  return { manifest, mechanisms, license };
}

function obstaclesOf(node: LocalNode, { manifest, mechanisms, license = null }: Target): readonly Obstacle[] {
  const found: Obstacle[] = [];
  const tier = tierName(manifest.tier);
  if (!mechanisms.includes(node.mechanism)) {
    found.push({
      kind: 'plugin',
      reason: `it runs ${node.mechanism}, which ${tier} release ${manifest.release} would not install`,
      remedy: `Migrate its cluster first with "hypersync migrate start --to MECHANISM" (one of: ${mechanisms.join(', ')}), or choose a tier and release with ${node.mechanism}.`,
    });
  }
  if (runtimeCapabilities(manifest.runtime).featureVersion < node.featureVersion) {
    found.push({
      kind: 'features',
      reason: `its data is at feature version ${node.featureVersion}, which runtime ${manifest.runtime.version} does not support`,
      remedy: 'A feature version cannot be lowered, so choose a release with a newer runtime.',
    });
  }
  const needsLicense = manifest.evidence.license;
  if (needsLicense && (license === null || !tierCovers(parseTier(license.tier), manifest.tier))) {
    found.push({
      kind: 'license',
      reason: `the saved license does not cover ${tier}`,
      remedy: `First save a license for ${tier} with "hyper-install license FILE".`,
    });
  }
  const plugin = manifest.plugins.find(({ mechanism }) => mechanism.id === node.mechanism);
  if (plugin !== undefined) found.push(...formatObstacles(node, plugin));
  // 0 means no limit. A missing plugin or license is an obstacle of its own.
  const limits = [manifest.maxNodes, plugin?.profile.maxNodes ?? 0, needsLicense ? (license?.nodes ?? 0) : 0];
  const limit = Math.min(...limits.filter((one) => one > 0));
  if (node.members > limit) {
    found.push({
      kind: 'size',
      reason: `its cluster has ${node.members} members, but the limit would be ${limit}`,
      remedy:
        'First shrink its cluster with "hypersync members remove NAME", or get a license and tier for more nodes.',
    });
  }
  return found;
}

function formatObstacles({ mechanism, format }: LocalNode, plugin: PluginEntry): readonly Obstacle[] {
  const { min, max } = declaredFormats(plugin);
  if (format >= min && format <= max) return [];
  const reason = `its cluster uses format ${format} of ${mechanism}, which version ${plugin.version} does not support`;
  const remedy =
    format > max
      ? 'A format cannot be lowered, so choose a release with a newer plugin.'
      : `First upgrade every member to a version with the formats ${format} and ${min}, and run "hypersync feature-version raise".`;
  return [{ kind: 'format', reason, remedy }];
}
