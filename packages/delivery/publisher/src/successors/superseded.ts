/** @file Finds the indexes and shards of successors that leave the tree with a change. */
import { join } from 'node:path';
import { isHyperSyncError } from '@hypersync/base';
import { isSuccessorPath, listSuccessorFiles, successorIndexIn } from '@hypersync/manifest';
import { readListed } from '../releases/draft.ts';
import { namesIn, type TreeFile } from '../tree/tree-transaction.ts';
import { successorDigestIn, type TufHeads } from '../tree/tuf-author.ts';

/** Lists the indexes and shards that a tree holds. */
export function successorPathsIn(tree: string): ReadonlySet<string> {
  const paths = namesIn(join(tree, 'tuf', 'targets')).map((name) => `tuf/targets/${name}`);
  return new Set(paths.filter(isSuccessorPath));
}

/**
 * Returns the files to write and the paths to delete, so that the tree holds only the successors of its next snapshot.
 * @param changed The files of the change. Those of a ceremony may have been superseded since it started.
 * @param options.keepsPrevious Also keeps the files of the present snapshot, for hosts that have just read it. A
 * revocation must not, because the revoked token opens them.
 */
export async function withoutSuperseded(
  tree: string,
  heads: TufHeads,
  changed: readonly TreeFile[],
  { keepsPrevious }: { readonly keepsPrevious: boolean },
): Promise<{ readonly files: readonly TreeFile[]; readonly remove: readonly string[] }> {
  const source = { tree, artifacts: changed };
  const listedBy = async (index: string | undefined): Promise<readonly string[]> => {
    try {
      const listed = await listSuccessorFiles(index, async ({ path, sha512 }) =>
        readListed(source, `tuf/${path}`, sha512),
      );
      return listed.map(({ path }) => `tuf/${path}`);
    } catch (thrown) {
      // No host finds the shards of a damaged index, and the next metadata renewal writes them all again.
      if (isHyperSyncError(thrown)) return [];
      throw thrown;
    }
  };
  const present = successorDigestIn(heads.snapshot)?.sha512;
  const snapshot = changed.find(({ path }) => /^tuf\/metadata\/\d+\.snapshot\.json$/.test(path));
  const next = snapshot === undefined ? present : successorIndexIn(snapshot.bytes);
  if (keepsPrevious && next === present) return { files: changed, remove: [] };
  const kept = new Set([...(await listedBy(next)), ...(keepsPrevious ? await listedBy(present) : [])]);
  return {
    files: changed.filter(({ path }) => !isSuccessorPath(path) || kept.has(path)),
    remove: [...successorPathsIn(tree).difference(kept)],
  };
}
