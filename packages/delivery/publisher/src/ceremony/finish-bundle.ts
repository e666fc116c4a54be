import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import { OFFLINE_PATHS, OFFLINE_PERMIT } from '@hypersync/trust';
import { writeBundle, type SignedBundle } from '../offline-bundle.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { readHeads, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { Ceremony, CeremonyFile } from './ceremony-file.ts';
import { readPending, removePending } from './pending-change.ts';
import { completedCeremony, signedBytes } from './signatures.ts';

/**
 * Writes the offline bundle whose permit a ceremony has signed. The bundle holds the release as it was when the
 * ceremony started. This step needs no key. Returns null if the ceremony is about a change to the tree.
 * @throws HS-1742 if the permit has expired or the bundle would lack a recall, or HS-1743 if a signature is missing.
 */
export async function finishBundleCeremony(workspace: Workspace, returned: CeremonyFile): Promise<SignedBundle | null> {
  const pending = readPending(workspace, returned.id);
  if (pending.bundle === undefined) return null;
  const ceremony = completedCeremony(pending.ceremony, returned, workspace.clock.now());
  const unlock = await lockTree(workspace.paths.tree);
  try {
    checkCurrent(ceremony, readHeads(workspace.paths.tree));
    const files = new Map(pending.files.map(({ path, bytes }) => [path, bytes]));
    files.set(OFFLINE_PATHS.metadata(OFFLINE_PERMIT), signedBytes(ceremony, 'targets'));
    const bundle = await writeBundle(pending.bundle, files);
    removePending(workspace, returned.id);
    return bundle;
  } finally {
    unlock();
  }
}

/**
 * Throws HS-1742 if the root's keys or the signed targets have changed since the ceremony started. A metadata renewal
 * changes neither, so it passes.
 */
function checkCurrent({ current }: Ceremony, { root, targets }: TufHeads): void {
  const isSame =
    isDeepStrictEqual(current.root.signed.toJSON()['roles'], root?.document.signed.toJSON()['roles']) &&
    isDeepStrictEqual(current.targets?.signed.toJSON()['targets'], targets?.toJSON()['targets']) &&
    isDeepStrictEqual(current.targets?.signed.delegations?.toJSON(), targets?.delegations?.toJSON());
  if (isSame) return;
  throw new HyperSyncError(
    codes.ceremonyStale,
    'The keys, recalls, revoked licenses or policies have changed since the ceremony started. The bundle would lack that.',
  );
}
