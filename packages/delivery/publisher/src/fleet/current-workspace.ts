import { readBucketLocation } from '../bucket/location.ts';
import { checkTreeIntact } from '../clone/intact-tree.ts';
import { checkNotBehindRegistry } from '../clone/served-tree.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { recoverTree } from '../tree/tree-transaction.ts';
import { readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Recovers the tree from an interrupted change, and checks that the workspace is not behind the published tree.
 * `fleet advance` needs this check even when it publishes nothing, because an outdated workspace could miss a rollout.
 * A dry run recovers nothing. Nor does it open the bucket, because opening may complete an interrupted commit.
 * @throws HS-1710 if the tree is incomplete, or HS-1745 or HS-1824 if the registry or the bucket is ahead.
 */
export async function recoverAndCheckWorkspace(workspace: Workspace, dryRun: boolean): Promise<void> {
  const { tree } = workspace.paths;
  const unlock = dryRun ? null : await lockTree(tree);
  try {
    if (!dryRun) recoverTree(tree);
    checkTreeIntact(workspace);
    const location = dryRun ? null : readBucketLocation(workspace.directory);
    if (location === null) await checkNotBehindRegistry(workspace, readHeads(tree));
    else await (await import('../bucket/working-copy.ts')).openBucket(workspace, location, undefined);
  } finally {
    unlock?.();
  }
}
