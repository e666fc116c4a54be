/** @file The checks in the sandbox that a plugin must pass before hosts can get it. */
import { HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { releasedPluginFeatureVersion } from '@hypersync/manifest/builds';
import { checkUpgrade } from '@hypersync/sandbox';
import { checkDigest, runCheck, type PluginModule } from '../build/plugin-module.ts';
import { withSandbox, type OpenWorker } from '../build/plugin-sandbox.ts';
import { pluginModuleIn } from '../build/tarball.ts';
import type { StoredBuild } from '../builds.ts';
import { readLineup, readListed, withWarning, type Draft } from '../releases/draft.ts';
import { requireRelease } from '../releases/history.ts';
import type { PlacedPlugin } from '../releases/lineup.ts';
import type { Placement } from '../releases/placement.ts';
import { compareVersions, isBlocked, type CatalogState } from '../tree/catalog-state.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import { shortId } from './package-names.ts';

/**
 * Checks the plugins among these builds that have not passed with the settings that they are published with.
 * @throws The errors of `checkPlugin`.
 */
export async function checkBuilds(
  builds: readonly StoredBuild[],
  placementOf: (build: StoredBuild) => Placement | null,
): Promise<void> {
  const unchecked = builds.flatMap((build) => {
    if (build.mechanism === null) return [];
    const plugin = { name: shortId(build), version: build.version, bytes: pluginModuleIn(build.tarball) };
    const settings = placementOf(build);
    return build.checked === checkDigest(plugin, settings) ? [] : [{ plugin, settings }];
  });
  if (unchecked.length === 0) return;
  const hint = 'Build it again, which names the source line, and correct it. Or delete its files from builds/.';
  await withSandbox(async (open) => {
    for (const { plugin, settings } of unchecked) {
      await runCheck(open, plugin, settings).catch((thrown: unknown) => {
        throw isHyperSyncError(thrown) ? reworded(thrown, thrown.message, hint) : thrown;
      });
    }
  });
}

/** A version of a plugin that takes the place of an earlier one. */
interface Upgrade {
  readonly from: PlacedPlugin;
  readonly to: PlacedPlugin;
}

/**
 * Checks each plugin that a new release upgrades beside the version in that release's base. A version that is broken
 * itself, or that the vendor has blocked, gives only a warning, so that it can always be replaced.
 * @throws The errors of `checkUpgrade`.
 */
export async function withCheckedUpgrades(start: Draft, before: CatalogState): Promise<Draft> {
  const upgrades = upgradesIn(start, before);
  if (upgrades.length === 0) return start;
  const warnings: (string | null)[] = [];
  await withSandbox(async (open) => {
    for (const upgrade of upgrades) warnings.push(await checkOne(open, start, upgrade));
  });
  return warnings.filter((warning) => warning !== null).reduce(withWarning, start);
}

function upgradesIn(draft: Draft, before: CatalogState): readonly Upgrade[] {
  const upgrades = new Map<string, Upgrade>();
  for (const record of draft.state.releases ?? []) {
    const [parent] = record.parents ?? [];
    if (record.number <= before.release || parent === undefined) continue;
    const base = readLineup(draft, requireRelease(draft.state, parent));
    for (const [name, to] of readLineup(draft, record).plugins) {
      const from = base.plugins.get(name);
      if (from === undefined || compareVersions(to.artifact.entry.version, from.artifact.entry.version) <= 0) continue;
      const [old, next] = [moduleOf(draft, from), moduleOf(draft, to)];
      // The same code under a new number needs no check.
      if (checkDigest(old, null) !== checkDigest(next, null)) upgrades.set(`${old.name} ${next.name}`, { from, to });
    }
  }
  return [...upgrades.values()];
}

/** Returns a warning, or null. */
async function checkOne(open: OpenWorker, draft: Draft, { from, to }: Upgrade): Promise<string | null> {
  const [old, next] = [moduleOf(draft, from), moduleOf(draft, to)];
  const { defaults, overrides, profile, mechanism } = from.placement;
  const featureVersion = releasedPluginFeatureVersion(mechanism.id, from.artifact.entry);
  // A tier's settings get a run of their own only if they have a name that the others lack.
  const configs = new Map([...Object.values(overrides), defaults].map((one) => [Object.keys(one).sort().join(), one]));
  try {
    for (const config of configs.values()) {
      const previous = { module: old.bytes, config };
      const fault = await checkUpgrade(open, {
        name: next.name,
        module: next.bytes,
        nodes: profile.minNodes,
        previous,
        featureVersion,
      });
      if (fault !== null)
        return `${old.name} fails the check itself, so ${next.name} was not tested beside it. ${fault.message.replace(next.name, old.name)}`;
    }
    return null;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const message = `A cluster could not upgrade from ${old.name} to ${next.name} one member at a time. ${thrown.message}`;
    const { name, version } = from.artifact.entry;
    if (isBlocked(draft.state, name, version)) return message;
    const hint = `Use a new message or record only from a new format on, declare renamed settings in the descriptor, and build again. If ${old.name} is at fault, first yank it at the level block.`;
    throw reworded(thrown, message, hint);
  }
}

function moduleOf(draft: Draft, { artifact: { entry } }: PlacedPlugin): PluginModule {
  const tarball = readListed(draft, packagePath(entry.name, entry.version, 'tgz'), entry.tarball.sha512);
  return { name: shortId(entry), version: entry.version, bytes: pluginModuleIn(tarball) };
}

/** The sandbox's own hints address an operator. */
function reworded({ code, details }: HyperSyncError, message: string, hint: string): HyperSyncError {
  return new HyperSyncError(code, message, { details, hint });
}
