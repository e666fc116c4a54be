/** @file Replaces the releases of the channels after a version was yanked or restored. */
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { MAX_NOTES_BYTES, releaseLabel, STABLE } from '@hypersync/manifest';
import {
  bestVersion,
  isInChannel,
  yankLevel,
  type CatalogState,
  type PublishedArtifact,
} from '../tree/catalog-state.ts';
import { readLineup, readNotes, withChannel, withCopy, withRelease, type Draft } from './draft.ts';
import { requireRelease } from './history.ts';
import { isSameLineup, type Lineup } from './lineup.ts';
import type { ReleaseRecord } from './records.ts';

/** A place in a channel that points to a release. */
interface Pointer {
  readonly channel: string;
  readonly release: number;
  /** For a rollout, the release that it started with. */
  readonly first?: number;
}

/** Gives every channel and rollout that the yank of `recalled` affects a new release with the best other version. */
export function withRecall(start: Draft, recalled: PublishedArtifact): Draft {
  let draft = start;
  const successors = new Map<string, number>();
  const successorOf = (pointer: Pointer): number => {
    const replacement = replacementFor(draft.state, pointer, recalled);
    if (replacement === null) return pointer.release;
    const key = `${pointer.release} ${replacement.entry.version}`;
    if (!successors.has(key)) {
      draft = withSuccessor(draft, requireRelease(draft.state, pointer.release), replacement);
      successors.set(key, draft.state.release);
    }
    return successors.get(key) ?? pointer.release;
  };
  // Stable goes first. The other successors then have higher numbers, and can be promoted without a copy.
  const channels = Object.entries(start.state.channels ?? {}).sort(
    ([a], [b]) => Number(b === STABLE) - Number(a === STABLE),
  );
  for (const [channel, old] of channels) {
    const release = successorOf({ channel, release: old.release });
    let { rollout } = old;
    if (rollout !== null) {
      const next = successorOf({ channel, release: rollout.release, first: rollout.earlier[0] ?? rollout.release });
      if (next !== rollout.release)
        rollout = { ...rollout, release: next, earlier: [...rollout.earlier, rollout.release] };
    }
    draft = withChannel(draft, channel, { release, rollout });
  }
  return draft;
}

/**
 * Adds a release that differs from `old` by one version. If an earlier release has those contents, the new one is its
 * copy, so that a host that has rolled it back is not offered it again.
 */
function withSuccessor(draft: Draft, old: ReleaseRecord, replacement: PublishedArtifact): Draft {
  const { name, version } = replacement.entry;
  const lineup = withVersion(readLineup(draft, old), replacement);
  const versions = (packages: ReleaseRecord['packages']): string[] =>
    Object.entries(packages)
      .map(([id, [listed]]) => `${id}@${listed}`)
      .sort();
  const wanted = versions({ ...old.packages, [name]: [version, 'core'] });
  const same = draft.state.releases?.findLast(
    (record) => record.packages[name]?.[0] === version && isDeepStrictEqual(versions(record.packages), wanted),
  );
  if (same !== undefined && same.ownTiers === lineup.ownTiers && isSameLineup(readLineup(draft, same), lineup))
    return withCopy(draft, same);
  const heading = `This release replaces release ${releaseLabel(old)}. It has ${name} ${version} instead of ${old.packages[name]?.[0]}.`;
  const inherited = readNotes(draft, old);
  const text = inherited === null ? heading : `${heading}\n\n${JSON.parse(fromUtf8(inherited)) as string}`;
  return withRelease(draft, lineup, {
    notes: toUtf8(JSON.stringify(toUtf8(text).length > MAX_NOTES_BYTES ? heading : text)),
  });
}

/** Returns the version that a pointer's release should have instead, or null if it keeps its own. */
function replacementFor(
  state: CatalogState,
  { channel, release, first }: Pointer,
  recalled: PublishedArtifact,
): PublishedArtifact | null {
  const { name, version } = recalled.entry;
  const [current] = requireRelease(state, release).packages[name] ?? [];
  if (current === undefined) return null;
  const [original] = first === undefined ? [] : (requireRelease(state, first).packages[name] ?? []);
  const needsIndex = channel !== STABLE || first !== undefined;
  const best = bestVersion(state, name, (artifact) => {
    if (artifact.entry.version === current) return true;
    const isUsable =
      artifact.facts.kind === 'runtime'
        ? !needsIndex || artifact.stableOnly !== true
        : artifact.placement !== undefined;
    return isUsable && (isInChannel(artifact, channel) || artifact.entry.version === original);
  });
  if (best === null || best.entry.version === current) return null;
  const isWithdrawn = current === version && yankLevel(state, name, version) > 0;
  return isWithdrawn || best.entry.version === version ? best : null;
}

function withVersion(lineup: Lineup, artifact: PublishedArtifact): Lineup {
  const { name } = artifact.entry;
  const replaced = lineup.plugins.get(name);
  if (replaced === undefined || artifact.placement === undefined) return { ...lineup, runtime: artifact };
  // The vendor's own tiers say where a mechanism belongs, whichever version of it is released.
  const {
    tiers,
    mechanism: { firstTier },
  } = lineup.ownTiers ? replaced.placement : artifact.placement;
  const placement = { ...artifact.placement, tiers, mechanism: { ...artifact.placement.mechanism, firstTier } };
  return { ...lineup, plugins: new Map([...lineup.plugins, [name, { artifact, placement }]]) };
}
