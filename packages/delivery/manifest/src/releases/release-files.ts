/** @file Walks the files of a tier's releases for programs that copy or check a tree. It verifies no signature. */
import { LIMITS, parseJson, type JsonObject } from '@hypersync/base';
import { TIERS, type TierId } from '../tier.ts';
import { isReleaseLines, RELEASE_LINES_FIELD, SINGLE_RELEASE_LINE, type ReleaseLines } from './release-lines.ts';
import {
  checkReleaseIndex,
  parseReleasePage,
  RELEASE_PATHS,
  type FileDigest,
  type ReleaseEntry,
} from './release-index.ts';

/** A file in the TUF repository. */
export interface ReleaseFile {
  readonly path: string;
  readonly sha512: string;
}

/** Reads a file and checks its digest. */
export type ReadReleaseFile = (file: ReleaseFile) => Promise<Uint8Array>;

/** The releases of one tier, and the files that list them. */
export interface ReleaseListing {
  /** The index and its pages. */
  readonly lists: readonly ReleaseFile[];
  /** All releases, oldest first. */
  readonly releases: readonly ReleaseEntry[];
  /** What an npm mirror carries: the releases of the channels and the required steps, and the newest available. */
  readonly mirrored: readonly ReleaseEntry[];
}

/**
 * How many of the newest releases an npm mirror carries. The number is limited because hosts download a mirror's whole
 * metadata package.
 */
export const MIRRORED_RELEASES = 20;

/** Returns the digest of each index that a snapshot lists. */
export function indexesIn(snapshot: Uint8Array): ReadonlyMap<TierId, string> {
  const { signed } = parseJson(snapshot, limitsOf('snapshot.json')) as {
    readonly signed?: { readonly releases?: Partial<Record<TierId, Partial<FileDigest>>> };
  };
  return new Map(
    TIERS.flatMap((tier) => {
      const sha512 = signed?.releases?.[tier]?.sha512;
      return sha512 === undefined ? [] : [[tier, sha512] as const];
    }),
  );
}

/** Returns the release lines in the signed part of a tier's role. */
export function releaseLinesOfRole(signed: Readonly<Record<string, unknown>> | undefined): ReleaseLines {
  const releaseLines = signed?.[RELEASE_LINES_FIELD];
  return isReleaseLines(releaseLines) ? releaseLines : SINGLE_RELEASE_LINE;
}

/** Reads a tier's index and its pages. */
export async function listReleases(
  tier: TierId,
  sha512: string,
  read: ReadReleaseFile,
  { steps }: ReleaseLines = SINGLE_RELEASE_LINE,
): Promise<ReleaseListing> {
  const head = { path: RELEASE_PATHS.index(tier, sha512), sha512 };
  const { signed } = parseJson(await read(head), limitsOf(head.path)) as JsonObject;
  const index = checkReleaseIndex(signed, head.path);
  const pages = index.pages.map((page) => ({
    path: RELEASE_PATHS.page(tier, page.sha512, page.page),
    sha512: page.sha512,
  }));
  const releases: ReleaseEntry[] = [];
  for (const page of pages) releases.push(...parseReleasePage(await read(page), page.path).releases);
  const newest = releases.filter(({ state }) => state === 'available').slice(-MIRRORED_RELEASES);
  const numbers = new Set([...index.current, ...newest].map(({ number }) => number));
  for (const { install } of steps) numbers.add(install);
  return { lists: [head, ...pages], releases, mirrored: releases.filter(({ number }) => numbers.has(number)) };
}

/** Lists a release's manifest, and then its notes if it has any. */
export function filesOfRelease(
  tier: TierId,
  { manifest, notes }: ReleaseEntry,
): readonly [ReleaseFile, ...ReleaseFile[]] {
  const ofNotes = notes === null ? [] : [{ path: RELEASE_PATHS.notes(tier, notes.sha512), sha512: notes.sha512 }];
  return [{ path: RELEASE_PATHS.manifest(tier, manifest.sha512), sha512: manifest.sha512 }, ...ofNotes];
}

function limitsOf(source: string): Parameters<typeof parseJson>[1] {
  return { maxBytes: LIMITS.tufSnapshotBytes, maxDepth: LIMITS.manifestDepth, source };
}
