/** @file Reads the release indexes of a tree, and the files that they list. */
import { codes, fromUtf8, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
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

/**
 * Returns the paths of the successors that may be served: those of the snapshot, and for a host that has just read the
 * previous one, those of that snapshot too. A tree that was copied over an older one also holds files in which a
 * revoked token can open its successor. Every revocation signs the targets role again.
 */
export async function servedSuccessors(tree: Tree): Promise<ReadonlySet<string>> {
  const versionOf = (name: string): number => tree.roles.find(({ role }) => role === name)?.version ?? 0;
  const previous = async (): Promise<readonly ReleaseFile[]> => {
    const path = `tuf/metadata/${versionOf('snapshot') - 1}.snapshot.json`;
    const bytes = await readFileOf(tree.directory, path, LIMITS.tufSnapshotBytes);
    if (bytes === null) return [];
    const { signed } = JSON.parse(fromUtf8(bytes)) as { signed: { meta: Record<string, { version: number }> } };
    if (signed.meta['targets.json']?.version !== versionOf('targets')) return [];
    return listSuccessorFiles(successorIndexIn(bytes), (file) => readReleaseFile(tree, file));
  };
  // The publisher may have deleted the previous files, and no fault in them must affect the present ones.
  const files = [...(await successorFilesOf(tree)), ...(await previous().catch(() => []))];
  return new Set(files.map(({ path }) => path));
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
