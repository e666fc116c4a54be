/** @file Chooses the version that replaces a recalled one. It is from the release line, or a fix of a version in it. */
import { interfaceAccepts, STABLE } from '@hypersync/manifest';
import {
  artifactOf,
  bestVersion,
  compareVersions,
  isInChannel,
  isPreRelease,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from '../../tree/catalog-state.ts';
import { RUNTIME } from '../../tree/tier-contents.ts';
import { readLineup, type Draft } from '../draft.ts';
import { findChannel, requireRelease } from '../history.ts';
import type { Lineup } from '../lineup.ts';
import type { ReleaseRecord } from '../records.ts';
import { ancestryOf, commonVersionParts, versionIn } from './ancestry.ts';
import { entryInReleaseLine, NOTHING_OPEN } from './line-entry.ts';

/** Something that points to a release: a channel, its rollout or a required step. */
export interface Pointer {
  /** Null for a step. */
  readonly channel: string | null;
  readonly release: number;
  /** For a rollout or a step, the releases that it has pointed to before. */
  readonly earlier?: readonly number[];
}

/** Returns the version that a pointer's release should have instead, or null if it keeps its own. */
export function replacementFor(
  state: CatalogState,
  pointer: Pointer,
  recalled: PublishedArtifact,
): PublishedArtifact | null {
  const { name, version } = recalled.entry;
  const current = versionIn(requireRelease(state, pointer.release), name);
  if (current === undefined) return null;
  const line = new Set(releasesInReleaseLine(state, pointer).map((record) => versionIn(record, name)));
  const own = new Set(pointer.earlier?.map((number) => versionIn(requireRelease(state, number), name)));
  const isRecalled = current === version && isYanked(state, name, version);
  const isFix = isRecalled ? fixTest(state, pointer, recalled, line) : () => false;
  const released = new Set(state.releases?.map((record) => versionIn(record, name)));
  const isInReleaseLine = (other: string): boolean => {
    if (pointer.channel === STABLE || line.has(other)) return true;
    // The history of a tree that release 0.1.0 or 0.2.0 began does not list its early versions.
    return !released.has(other) && compareVersions(other, current) < 0;
  };
  const best = bestVersion(state, name, (artifact) => {
    const other = artifact.entry.version;
    if (other === current) return true;
    const isOffered = isInChannel(artifact, pointer.channel ?? STABLE) && isInReleaseLine(other);
    if (!own.has(other) && !isOffered && !isFix(artifact)) return false;
    return artifact.facts.kind === 'runtime'
      ? isAllOfStable(pointer) || artifact.stableOnly !== true
      : line.has(other) || artifact.placement !== undefined;
  });
  if (best === null || best.entry.version === current) return null;
  return isRecalled || best.entry.version === version ? best : null;
}

/**
 * Returns a test for the fixes that a pointer may take from outside its release line, so that a recall never goes back
 * past one. Such a fix was published to the channel or to `stable`, to all hosts or in an open rollout. It is a later
 * patch of a version in the line, or it is the version that the recall recommends.
 */
function fixTest(
  state: CatalogState,
  pointer: Pointer,
  { entry: { name, version: current } }: PublishedArtifact,
  line: ReadonlySet<string | undefined>,
): (artifact: PublishedArtifact) => boolean {
  const advised = state.yanked.find((yank) => yank.package === name && yank.version === current)?.replacement;
  const channel = pointer.channel ?? STABLE;
  const rolling = [STABLE, channel].flatMap((one) => rollingVersions(state, one, name, advised));
  const isOwnRollout = pointer.channel !== null && rollingVersions(state, channel, name, advised).includes(advised);
  // The lowest version of the line, by its major and minor number.
  const lowest = new Map<string, string>();
  const minorOf = (version: string): string => version.split('.', 2).join('.');
  const versions = [...line].filter((one) => one !== undefined).sort(compareVersions);
  for (const version of versions.toReversed()) lowest.set(minorOf(version), version);
  return (artifact) => {
    const { version } = artifact.entry;
    if (!isInChannel(artifact, channel) && !rolling.includes(version)) return false;
    const isLaterPatch =
      !isPreRelease(version) && compareVersions(version, lowest.get(minorOf(version)) ?? version) > 0;
    const isAdvised = version === advised && (isOwnRollout || commonVersionParts(version, current) === 2);
    return (isLaterPatch || isAdvised) && fitsRelease(state, requireRelease(state, pointer.release), artifact);
  };
}

/**
 * Lists a package's versions in a channel's open rollout. The version with which a paused rollout began may be the
 * reason for the pause, so it counts only if the vendor recommends it. Its hotfixes always count.
 */
function rollingVersions(
  state: CatalogState,
  channel: string,
  name: string,
  advised: string | null | undefined,
): readonly (string | null | undefined)[] {
  const rollout = findChannel(state, channel)?.rollout;
  if (rollout == null) return [];
  const versions = [...rollout.earlier, rollout.release].map((one) => versionIn(requireRelease(state, one), name));
  return versions.filter((one) => one !== undefined && (!rollout.paused || one !== versions[0] || one === advised));
}

/** Whether the runtime of a release could still load its plugins if the release had this version. */
function fitsRelease(state: CatalogState, { packages }: ReleaseRecord, artifact: PublishedArtifact): boolean {
  const factsOf = (name: string) => artifactOf(state, name, packages[name]?.[0] ?? '').facts;
  const { facts } = artifact;
  const [runtime, plugins] =
    facts.kind === 'runtime' ? [facts, Object.keys(packages).map(factsOf)] : [factsOf(RUNTIME), [facts]];
  return plugins.every(
    (plugin) =>
      runtime.kind !== 'runtime' ||
      plugin.kind !== 'plugin' ||
      interfaceAccepts(runtime.interfaceRange, plugin.interfaceVersion),
  );
}

/**
 * Returns the contents of a pointer's release with another version of one package. That version gets the catalog entry
 * that it last had in this release line.
 */
export function lineupWith(draft: Draft, pointer: Pointer, artifact: PublishedArtifact): Lineup {
  const { name, version } = artifact.entry;
  const lineup = readLineup(draft, requireRelease(draft.state, pointer.release));
  const replaced = lineup.plugins.get(name)?.placement;
  if (replaced === undefined) return { ...lineup, runtime: artifact };
  const last = releasesInReleaseLine(draft.state, pointer).findLast((record) => versionIn(record, name) === version);
  const inReleaseLine = last && readLineup(draft, last).plugins.get(name)?.placement;
  const bound = artifact.placement ?? replaced;
  const known = isAllOfStable(pointer) ? (artifact.placement ?? inReleaseLine) : inReleaseLine;
  const entry = known ?? (lineup.ownTiers ? entryInReleaseLine(replaced, bound, NOTHING_OPEN) : bound);
  // The vendor's own tiers say where a mechanism belongs, whichever version of it is released.
  const { tiers, mechanism } = lineup.ownTiers ? replaced : entry;
  const placement = { ...entry, tiers, mechanism: { ...entry.mechanism, firstTier: mechanism.firstTier } };
  return { ...lineup, plugins: new Map([...lineup.plugins, [name, { artifact, placement }]]) };
}

function isAllOfStable({ channel, earlier }: Pointer): boolean {
  return channel === STABLE && earlier === undefined;
}

/**
 * Lists the releases to which a pointer can fall back: its own release line, and for a rollout also the release line of
 * the channel's other hosts.
 */
function releasesInReleaseLine(state: CatalogState, { channel, release, earlier }: Pointer): readonly ReleaseRecord[] {
  const other = channel === null || earlier === undefined ? undefined : findChannel(state, channel)?.release;
  return [...(other === undefined ? [] : ancestryOf(state, other)), ...ancestryOf(state, release)];
}
