import { join } from 'node:path';
import { bytesEqual, codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { readBucketLocation } from '../bucket/location.ts';
import { readBounded } from '../durable-files.ts';
import type { TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { isTracked } from './git.ts';

const NETWORK = { connectTimeoutMs: 5000, idleTimeoutMs: 5000, retries: 0 };

/**
 * Checks that a workspace which is kept in Git is not older than what its registry serves. A workspace with a bucket is
 * skipped, because opening the bucket makes the same check. Only a timestamp that the vendor has signed counts. An
 * unreachable registry gives only a note, so that it cannot block a recall.
 * @throws HS-1745 if the registry serves a publication that this copy lacks.
 */
export async function checkNotBehindRegistry(workspace: Workspace, { root, timestamp }: TufHeads): Promise<void> {
  if (root === null || readBucketLocation(workspace.directory) !== null || !isTracked(workspace)) return;
  const served = await servedTimestamp(workspace);
  if (served === null) return;

  const { signedVersion } = await import('../bucket/newer-tree.ts');
  const version = signedVersion(root.document, 'timestamp', served);
  if (version === null) return noteUnchecked(workspace, 'Its timestamp is not signed by the current key.');
  const own = readBounded(join(workspace.paths.tree, 'tuf/metadata/timestamp.json'), LIMITS.tufTimestampBytes);
  if (version < (timestamp?.version ?? 0) || (own !== null && bytesEqual(own, served))) return;
  throw new HyperSyncError(
    codes.workspaceOutdated,
    `${workspace.registry} serves a publication that this copy of the workspace lacks (timestamp ${version}).`,
    {
      hint: 'Nothing was changed. Pull the latest commit. If that publication was never committed, run hyper-publish recover --from DIR with the folder that the registry serves.',
    },
  );
}

async function servedTimestamp(workspace: Workspace): Promise<Uint8Array | null> {
  const { registry: address, env: environment = process.env } = workspace;
  const { fetchTimestamp } = await import('@hypersync/registry-client');
  try {
    return await fetchTimestamp({ address, environment, token: null, network: NETWORK });
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    noteUnchecked(workspace, thrown.message);
    return null;
  }
}

function noteUnchecked({ registry, onProgress }: Workspace, reason: string): void {
  onProgress({ step: 'note', detail: `cannot tell whether ${registry} is ahead of this checkout. ${reason}` });
}
