/** @file Reads the release indexes of a tree, and the files that they list. */
import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { indexesIn, listSuccessorFiles, successorIndexIn, type ReleaseFile, type TierId } from '@hypersync/manifest';
import { readFileOf } from './tree-files.ts';
import type { Tree } from './tree.ts';

/** Returns the digest of each tier's index. It is empty for a tree that release 0.1.0 or 0.2.0 wrote. */
export function indexesOf({ roles }: Tree): ReadonlyMap<TierId, string> {
  const snapshot = roles.find(({ role }) => role === 'snapshot');
  return snapshot === undefined ? new Map() : indexesIn(snapshot.bytes);
}

/** Lists the index and the shards of the successors of licenses. */
export function successorFilesOf(tree: Tree): Promise<readonly ReleaseFile[]> {
  const snapshot = tree.roles.find(({ role }) => role === 'snapshot');
  return listSuccessorFiles(snapshot && successorIndexIn(snapshot.bytes), (file) => readReleaseFile(tree, file));
}

/** Reads a file of a release, and throws if it is missing or does not have the signed digest. */
export async function readReleaseFile({ directory }: Tree, file: ReleaseFile): Promise<Uint8Array> {
  const path = `tuf/${file.path}`;
  const bytes = await readFileOf(directory, path, LIMITS.manifestBytes);
  if (bytes !== null && sha512Hex(bytes) === file.sha512) return bytes;
  throw new HyperSyncError(codes.treeFileDamaged, `${path} is missing or does not match its signed digest.`, {
    details: { path },
  });
}
