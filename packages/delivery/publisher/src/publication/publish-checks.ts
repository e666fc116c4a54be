/** @file The checks in the sandbox that a plugin must pass before hosts can get it. */
import { isDeepStrictEqual } from 'node:util';
import { HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { undoneSteps } from '@hypersync/manifest';
import { releasedPluginFeatureVersion } from '@hypersync/manifest/builds';
import { checkUpgrade } from '@hypersync/sandbox';
import { checkDigest, runCheck, type PluginModule } from '../build/plugin-module.ts';
import { withSandbox, type OpenWorker } from '../build/plugin-sandbox.ts';
import { pluginModuleIn } from '../build/tarball.ts';
import type { StoredBuild } from '../builds.ts';
import { readLineup, readListed, withWarning, type Draft } from '../releases/draft.ts';
import { requireRelease } from '../releases/history.ts';
import { releaseLinesOf } from '../releases/release-lines/ancestry.ts';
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

/** A version of a plugin, with its settings, that takes the place of an earlier one. */
interface Upgrade {
  readonly from: PlacedPlugin;
  readonly to: PlacedPlugin;
}

/**
 * Checks each plugin that a new release upgrades beside the version in that release's base. A version that is broken
 * itself, or that the vendor has blocked, gives only a warning, so that it can always be replaced.
 * @throws The errors of `checkUpgrade`.
 */
export function withCheckedUpgrades(start: Draft, before: CatalogState): Promise<Draft> {
  const releases = (start.state.releases ?? []).filter(({ number }) => number > before.release);
  const moves = releases.flatMap(({ number, parents: [parent] = [] }) =>
    parent === undefined ? [] : [[parent, number] as const],
  );
  return withFindings(start, upgradesIn(start, moves), (open, upgrade) =>
    isSameCode(start, upgrade) ? checkNewSettings(open, start, upgrade) : checkOne(open, start, upgrade),
  );
}

/**
 * Checks the upgrades of a channel that moves past several releases, each of which was checked only beside its base.
 * A failure is only a warning if the hosts must pass a required release in between.
 */
export function withCheckedMove(start: Draft, from: number, to: number): Promise<Draft> {
  const isChecked = requireRelease(start.state, to).parents?.[0] === from;
  const upgrades = isChecked ? [] : upgradesIn(start, [[from, to]]).filter((one) => !isSameCode(start, one));
  const hasStep = undoneSteps(releaseLinesOf(start.state), to, from).length > 0;
  return withFindings(start, upgrades, (open, upgrade) =>
    checkOne(open, start, upgrade).catch((thrown: unknown) => {
      if (!isHyperSyncError(thrown)) throw thrown;
      if (hasStep) return `${thrown.message} Check that the required release in between bridges the two.`;
      throw reworded(
        thrown,
        thrown.message,
        'Make hosts pass a release in between, with hyper-publish release require.',
      );
    }),
  );
}

async function withFindings(
  start: Draft,
  upgrades: readonly Upgrade[],
  check: (open: OpenWorker, upgrade: Upgrade) => Promise<string | null>,
): Promise<Draft> {
  if (upgrades.length === 0) return start;
  const warnings: (string | null)[] = [];
  await withSandbox(async (open) => {
    for (const upgrade of upgrades) warnings.push(await check(open, upgrade));
  });
  return warnings.filter((warning) => warning !== null).reduce(withWarning, start);
}

/** Lists the plugins that get a later version or other settings. The same code under a new number needs no check. */
function upgradesIn(draft: Draft, moves: readonly (readonly [from: number, to: number])[]): readonly Upgrade[] {
  const upgrades = new Map<string, Upgrade>();
  for (const move of moves) {
    const [base, lineup] = move.map((release) => readLineup(draft, requireRelease(draft.state, release)));
    for (const [name, to] of lineup!.plugins) {
      const from = base!.plugins.get(name);
      if (from === undefined) continue;
      const order = compareVersions(to.artifact.entry.version, from.artifact.entry.version);
      if (order < 0 || (order === 0 && isDeepStrictEqual(from.placement, to.placement))) continue;
      const [old, next] = [from, to].map((plugin) => checkDigest(moduleOf(draft, plugin), plugin.placement));
      if (old !== next) upgrades.set(`${old} ${next}`, { from, to });
    }
  }
  return [...upgrades.values()];
}

function isSameCode(draft: Draft, { from, to }: Upgrade): boolean {
  return checkDigest(moduleOf(draft, from), null) === checkDigest(moduleOf(draft, to), null);
}

/**
 * Runs a published plugin with changed settings. If the plugin also fails with its former settings, the result is only
 * a warning.
 */
async function checkNewSettings(open: OpenWorker, draft: Draft, { from, to }: Upgrade): Promise<string | null> {
  const plugin = moduleOf(draft, to);
  try {
    await runCheck(open, plugin, to.placement);
    return null;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const [former] = await Promise.allSettled([runCheck(open, plugin, from.placement)]);
    if (former.status === 'rejected') return `${plugin.name} fails the check with any settings. ${thrown.message}`;
    throw reworded(thrown, thrown.message, 'Correct the plugin, or take back the change of its settings.');
  }
}

/**
 * Runs two versions of a plugin together. Returns a warning if the old version is at fault or is blocked, and null if
 * the upgrade works.
 */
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
    const hint = `Use a new message or record only from a new format on, declare renamed settings in the descriptor, and build again. If ${old.name} is at fault, first recall it at the level block.`;
    throw reworded(thrown, message, hint);
  }
}

function moduleOf(draft: Draft, { artifact: { entry } }: PlacedPlugin): PluginModule {
  const tarball = readListed(draft, packagePath(entry.name, entry.version, 'tgz'), entry.tarball.sha512);
  return { name: shortId(entry), version: entry.version, bytes: pluginModuleIn(tarball) };
}

/** Copies an error of the sandbox with a hint for the vendor. The sandbox's own hints address an operator. */
function reworded({ code, details }: HyperSyncError, message: string, hint: string): HyperSyncError {
  return new HyperSyncError(code, message, { details, hint });
}
