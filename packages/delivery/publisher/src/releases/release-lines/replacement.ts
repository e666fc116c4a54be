/** @file Chooses the version that replaces a recalled one. It stays within the release line of the release. */
import { STABLE } from '@hypersync/manifest';
import {
  bestVersion,
  compareVersions,
  isInChannel,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from '../../tree/catalog-state.ts';
import { readLineup, type Draft } from '../draft.ts';
import { findChannel, requireRelease } from '../history.ts';
import type { Lineup } from '../lineup.ts';
import type { ReleaseRecord } from '../records.ts';
import { ancestryOf, commonVersionParts, isReleased, versionIn } from './ancestry.ts';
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
  const advised = state.yanked.find((yank) => yank.package === name && yank.version === current)?.replacement;
  const isInReleaseLine = (other: string): boolean => {
    if (pointer.channel === STABLE || line.has(other)) return true;
    if (other === advised) return commonVersionParts(other, current) === 2;
    // The history of a tree that release 0.1.0 or 0.2.0 began does not list its early versions.
    return !isReleased(state, name, other) && compareVersions(other, current) < 0;
  };
  const best = bestVersion(state, name, (artifact) => {
    const other = artifact.entry.version;
    if (other === current) return true;
    const isUsable =
      artifact.facts.kind === 'runtime'
        ? isAllOfStable(pointer) || artifact.stableOnly !== true
        : artifact.placement !== undefined || line.has(other);
    return isUsable && (own.has(other) || (isInChannel(artifact, pointer.channel ?? STABLE) && isInReleaseLine(other)));
  });
  if (best === null || best.entry.version === current) return null;
  const isWithdrawn = current === version && isYanked(state, name, version);
  return isWithdrawn || best.entry.version === version ? best : null;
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
