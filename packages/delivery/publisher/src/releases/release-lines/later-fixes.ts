/** @file Finds the fixes that one release has and another lacks, and merges them. */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '@hypersync/base/shape';
import { TIERS } from '@hypersync/manifest';
import { compareVersions, isYanked, type CatalogState } from '../../tree/catalog-state.ts';
import { readLineup, type Draft } from '../draft.ts';
import type { Lineup } from '../lineup.ts';
import { settingsIn, type Placement } from '../placement.ts';
import type { ReleaseRecord } from '../records.ts';
import { commonAncestor, firstReleaseOf, ancestryOf, versionIn } from './ancestry.ts';
import { entryInReleaseLine, NOTHING_OPEN } from './line-entry.ts';

/** A version that a channel has, and that the release which is to follow may lack. */
export interface LaterFix {
  readonly name: string;
  readonly version: string;
  /** The version that the channel would get instead. */
  readonly instead: string | undefined;
  /** False if `instead` is higher but was released earlier. Only the vendor knows whether it needs the fix. */
  readonly isMergeable: boolean;
  /** The recalled version that the fix replaced. */
  readonly recalled: string | undefined;
}

/** Lists the versions in `current` whose fixes `next` may lack. */
export function laterFixes(state: CatalogState, current: ReleaseRecord, next: ReleaseRecord): readonly LaterFix[] {
  const [ours, theirs] = [ancestryOf(state, current.number), ancestryOf(state, next.number)];
  return Object.entries(current.packages).flatMap(([name, [version]]): LaterFix[] => {
    const instead = versionIn(next, name);
    if (instead === version || isYanked(state, name, version)) return [];
    // A release line that has had a package and no longer has it has removed it on purpose.
    if (instead === undefined && theirs.some((record) => versionIn(record, name) !== undefined)) return [];
    const replaced = recalledSinceFork(state, name, ours, theirs);
    const recommending = state.yanked.find((yank) => yank.package === name && yank.replacement === version);
    const fix = { name, version, instead, isMergeable: true, recalled: replaced.at(-1) ?? recommending?.version };
    if (instead !== undefined && isYanked(state, name, instead)) return [{ ...fix, recalled: instead }];
    if (instead === undefined || compareVersions(instead, version) < 0) return [fix];
    if (firstReleaseOf(state, name, instead) > firstReleaseOf(state, name, version)) return [];
    // If the higher version has replaced a recalled one of its own, the fix is most likely a backport of it.
    const isBackport = recalledSinceFork(state, name, theirs, ours).some((one) => !replaced.includes(one));
    return [{ ...fix, isMergeable: false, recalled: isBackport ? undefined : fix.recalled }];
  });
}

/** Lists the recalled versions that a release line has had since the last release that it shares with another. */
function recalledSinceFork(
  state: CatalogState,
  name: string,
  line: readonly ReleaseRecord[],
  other: readonly ReleaseRecord[],
): readonly string[] {
  const shared = new Set(other);
  const fork = line.findLast((record) => shared.has(record));
  return line
    .filter((record) => record === fork || !shared.has(record))
    .flatMap((record) => versionIn(record, name) ?? [])
    .filter((version) => isYanked(state, name, version));
}

/**
 * Returns the contents of `next` with the later versions of `current`, and with the settings and limits that only
 * `current` has changed since their common ancestor.
 */
export function mergeFixes(draft: Draft, current: ReleaseRecord, next: ReleaseRecord): Lineup {
  const ancestor = commonAncestor(draft.state, current.number, next.number);
  const [own, fixed] = [readLineup(draft, next), readLineup(draft, current)];
  const base = ancestor && readLineup(draft, ancestor);
  const taken = new Set(
    laterFixes(draft.state, current, next)
      .filter((fix) => fix.isMergeable)
      .map(({ name }) => name),
  );
  const plugins = new Map(own.plugins);
  for (const [name, theirs] of fixed.plugins) {
    const [ours, original] = [own.plugins.get(name), base?.plugins.get(name)];
    if (ours !== undefined && original !== undefined) {
      const { artifact, placement: ofVersion } = taken.has(name) ? theirs : ours;
      const merged = merge(perTier(original.placement), perTier(ours.placement), perTier(theirs.placement));
      plugins.set(name, { artifact, placement: entryInReleaseLine(merged, ofVersion, NOTHING_OPEN) });
    } else if (taken.has(name)) {
      const keepsEntry = ours !== undefined && own.ownTiers;
      plugins.set(
        name,
        keepsEntry
          ? { ...theirs, placement: entryInReleaseLine(ours.placement, theirs.placement, NOTHING_OPEN) }
          : theirs,
      );
    }
  }
  const tiers = own.tiers.map((ours) => {
    const [original, theirs] = [base, fixed].map((lineup) => lineup?.tiers.find(({ tier }) => tier === ours.tier));
    return original === undefined || theirs === undefined ? ours : merge(original, ours, theirs);
  });
  const runtime = taken.has(fixed.runtime.entry.name) ? fixed.runtime : own.runtime;
  return { tiers, runtime, plugins, ownTiers: own.ownTiers || fixed.ownTiers };
}

/** Spells out the settings of every tier, so that two entries can be compared field by field. */
function perTier(placement: Placement): Placement {
  return { ...placement, overrides: Object.fromEntries(TIERS.map((tier) => [tier, settingsIn(placement, tier)])) };
}

/** Merges three ways, field by field. Where both sides have changed a field, ours stays. */
function merge<T>(base: T, ours: T, theirs: T): T {
  if (isDeepStrictEqual(ours, base)) return theirs;
  if (!isObject(base) || !isObject(ours) || !isObject(theirs)) return ours;
  const fields = Object.keys({ ...ours, ...theirs }).map((key) => [key, merge(base[key], ours[key], theirs[key])]);
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined)) as T;
}
