/**
 * @file The files that carry the sealed successors of replaced licenses: one index, which the TUF snapshot lists, and
 * up to 256 shards. `@hypersync/entitlement` seals and opens their entries.
 */
import { LIMITS, parseJson } from '@hypersync/base';
import { readInstallationDocument } from './read-installation-document.ts';
import type { ReadReleaseFile, ReleaseFile } from './releases/release-files.ts';
import type { FileDigest } from './releases/release-index.ts';

/** The custom field of the snapshot that holds the digest of the index. Released installers ignore it. */
export const SUCCESSORS_FIELD = 'successors';

/** The contents of `successors.json`. A shard without entries is not listed. */
export interface SuccessorIndex {
  readonly schemaVersion: 1;
  readonly kind: 'successor-index';
  readonly shards: Readonly<Record<string, FileDigest>>;
}

/** The contents of a shard. Each entry begins with the name of a replaced license. */
export interface SuccessorShard {
  readonly schemaVersion: 1;
  readonly kind: 'successor-shard';
  readonly entries: readonly string[];
}

/**
 * Returns the shard of a name or an entry: its first two hex digits, written with the letters a to p. Registries of
 * every release serve a public target whose name has only letters.
 */
export function shardOf(name: string): string {
  return String.fromCharCode(...[0, 1].map((at) => 97 + Number.parseInt(name.charAt(at), 16)));
}

/** Returns the file name of a shard, or of the index, without the digest. */
export function successorFileName(shard?: string): string {
  return shard === undefined ? 'successors.json' : `successors-${shard}.json`;
}

/** Returns the path of a shard, or of the index, in the TUF repository. */
export function successorPath(sha512: string, shard?: string): string {
  return `targets/${sha512}.${successorFileName(shard)}`;
}

/** Checks whether a path is that of an index or a shard. */
export function isSuccessorPath(path: string): boolean {
  return /\.successors(-[a-p]{2})?\.json$/.test(path);
}

/** Parses and validates the index. The caller checks its digest against the snapshot. */
export function parseSuccessorIndex(bytes: Uint8Array, source: string): SuccessorIndex {
  return readInstallationDocument('successor-index', bytes, source) as SuccessorIndex;
}

/** Parses and validates a shard. The caller checks its digest against the index. */
export function parseSuccessorShard(bytes: Uint8Array, source: string): SuccessorShard {
  return readInstallationDocument('successor-shard', bytes, source) as SuccessorShard;
}

/** Returns the digest of the index that a snapshot lists, if any. It verifies no signature. */
export function successorIndexIn(snapshot: Uint8Array): string | undefined {
  const limits = { maxBytes: LIMITS.tufSnapshotBytes, maxDepth: LIMITS.manifestDepth, source: 'snapshot.json' };
  const { signed } = parseJson(snapshot, limits) as { signed?: { [SUCCESSORS_FIELD]?: Partial<FileDigest> } };
  return signed?.[SUCCESSORS_FIELD]?.sha512;
}

/** Lists the index with this digest and its shards, for programs that copy or prune a tree. */
export async function listSuccessorFiles(
  sha512: string | undefined,
  read: ReadReleaseFile,
): Promise<readonly ReleaseFile[]> {
  if (sha512 === undefined) return [];
  const index = { path: successorPath(sha512), sha512 };
  const shards = Object.entries(parseSuccessorIndex(await read(index), index.path).shards);
  return [index, ...shards.map(([shard, file]) => ({ path: successorPath(file.sha512, shard), sha512: file.sha512 }))];
}
