/**
 * @file Loads the notes and manifests of the releases that precede the release to install. A mirror or an offline
 * bundle may lack these files.
 */
import { codes, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import {
  basesAround,
  contentDigest,
  requiredSteps,
  SINGLE_RELEASE_LINE,
  skippedReleases,
  type ReleaseEntry,
} from '@hypersync/manifest';
import type { TierReleases } from './tier-releases.ts';

/**
 * The errors that mean that a source lacks a file. A mirror or an offline bundle either refuses such a request, or
 * answers with the file of another release.
 */
const ABSENT: readonly ErrorCode[] = [
  codes.metadataMissing,
  codes.registryNotFound,
  codes.registryUnauthorized,
  codes.invalidOfflineBundle,
  codes.metadataMismatch,
  codes.metadataTooLarge,
  codes.metadataRollback,
];

const MAX_ROLLOUT_RELEASES = 8;
const MAX_NOTES = 100;
const MAX_TOTAL_BYTES = 256 * 1024;
/** Stands for a host that has passed no release. */
const NO_RELEASE = 0;

/** The release notes of the releases that an upgrade skips. */
export interface SkippedNotes {
  /** Oldest first. */
  readonly notes: readonly { readonly release: number; readonly name: string | null; readonly text: string }[];
  /** The releases whose notes the source lacks. */
  readonly unavailable: readonly number[];
  /** The oldest releases, if there are too many notes to show. */
  readonly omitted: readonly number[];
}

/** Resolves to null if the source does not have the signed file that is being loaded. */
export async function unlessAbsent<T>(loading: Promise<T> | undefined): Promise<T | null> {
  try {
    return (await loading) ?? null;
  } catch (thrown) {
    if (isHyperSyncError(thrown) && ABSENT.includes(thrown.code)) return null;
    throw thrown;
  }
}

/** Returns the content digest of a release, or null if the tier or the source lacks it. */
export async function findContents(releases: TierReleases, release: number): Promise<string | null> {
  const entry = await unlessAbsent(releases.find(release));
  const manifest = entry && (await unlessAbsent(releases.preview?.(entry)));
  return manifest && contentDigest(manifest);
}

/** Loads the notes of the releases between `installed` and `target`, except those that later notes repeat. */
export async function loadSkippedNotes(
  releases: TierReleases,
  installed: number,
  target: ReleaseEntry,
): Promise<SkippedNotes> {
  const skipped = new Set(skippedReleases(releases.lineage ?? SINGLE_RELEASE_LINE, installed, target.number));
  const all = skipped.size === 0 ? null : await unlessAbsent(releases.all());
  if (all === null) return { notes: [], unavailable: [...skipped], omitted: [] };

  const notes: SkippedNotes['notes'][number][] = [];
  const unavailable: number[] = [];
  const omitted: number[] = [];
  const shown = [(await releases.notes(target)) ?? ''];
  let bytes = 0;
  for (const entry of all.toReversed()) {
    // A copy has the notes of its original, which the host has either passed or skips too.
    if (!skipped.has(entry.number) || entry.notes === null || entry.copyOf !== null) continue;
    bytes += entry.notes.size;
    if (bytes > MAX_TOTAL_BYTES || notes.length + unavailable.length >= MAX_NOTES) {
      omitted.unshift(entry.number);
      continue;
    }
    const text = await unlessAbsent(releases.notes(entry));
    if (text === null) unavailable.unshift(entry.number);
    else if (!shown.some((later) => repeats(later, text))) {
      shown.push(text);
      notes.unshift({ release: entry.number, name: entry.name, text });
    }
  }
  return { notes, unavailable, omitted };
}

/**
 * Whether later notes contain `text`. The replacement of a recalled release inherits its notes, and puts a paragraph of
 * its own before them.
 */
function repeats(later: string, text: string): boolean {
  return later === text || later.endsWith(`\n\n${text}`);
}

/**
 * Fetches the files about earlier releases that any host may need in order to install `target`: the notes, the
 * manifests of the required steps, and the manifests of the rollout. The caller records the fetched files and puts them
 * into an offline bundle.
 * @returns The releases to install for those steps, in order.
 */
export async function fetchEarlierReleases(releases: TierReleases, target: number): Promise<readonly number[]> {
  const entry = await releases.find(target);
  if (entry !== null) await loadSkippedNotes(releases, NO_RELEASE, entry);
  for (const number of rolloutHistory(releases, target)) await findContents(releases, number);
  const steps: number[] = [];
  for (const { release, install } of requiredSteps(releases.lineage ?? SINGLE_RELEASE_LINE, NO_RELEASE, target)) {
    if ((await releases.find(install)) === null) continue;
    for (const number of new Set([release, install])) await findContents(releases, number);
    steps.push(install);
  }
  return steps;
}

/**
 * Lists the releases that a host compares to find out whether it has already declined the change that the rollout of
 * `target` makes.
 */
function rolloutHistory(
  { index, lineage: releaseLines = SINGLE_RELEASE_LINE }: TierReleases,
  target: number,
): ReadonlySet<number> {
  const numbers = Object.values(index.channels).flatMap(({ release: base, rollout }) => {
    const earlier = rollout?.release === target ? rollout.earlier.slice(-MAX_ROLLOUT_RELEASES) : [];
    return earlier.flatMap((number) => [base, number, ...basesAround(releaseLines, base, number)]);
  });
  return new Set(numbers);
}
