import { codes, HyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { changeCatalog, type ChangeOptions, type ChangeResult } from '../publication/change-catalog.ts';
import { keyListDigest, openKeyring } from '../keyring.ts';
import type { TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { Ceremony, CeremonyFile } from './ceremony-file.ts';
import { isOfflineRole, OFFLINE_ROLES } from './deferral.ts';
import { mergeChange } from './merge.ts';
import { isOnlyRenewed, readPending, removePending, roleOf, statesOf } from './pending-change.ts';
import { rebase } from './rebase.ts';
import { completedCeremony, signedBytes } from './signatures.ts';

/**
 * Publishes a ceremony's change. Only signatures are taken from the returned file; the documents are the workspace's.
 * What the online keys have published meanwhile is kept.
 * @throws HS-1742 if that conflicts with the change or it has expired, or HS-1743 if a threshold is not met.
 */
export async function finishCeremony(
  workspace: Workspace,
  passphrase: Secret | null,
  returned: CeremonyFile,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  const pending = readPending(workspace, returned.id);
  if (pending.bundle !== undefined)
    throw new HyperSyncError(codes.invalidUsage, 'This ceremony signs an offline bundle, and changes no tree.');
  const result = await changeCatalog(workspace, passphrase, options, async (before, context) => {
    const ceremony = completedCeremony(pending.ceremony, returned, context.now);
    checkVersionsUnused(ceremony, context.heads);
    const keyring = openKeyring(workspace, passphrase, pending.keys);
    const files = pending.files.map((file) => {
      const role = roleOf(file) ?? '';
      return isOfflineRole(role) ? { ...file, bytes: signedBytes(ceremony, role) } : file;
    });
    const { base, prepared: state } = statesOf(workspace, pending, before);
    const current = isOnlyRenewed(workspace, pending)
      ? { state, files: await rebase(files, { ...context, workspace, state, keyring }) }
      : await mergeChange(workspace, { ceremony, base, state, keyring, files }, context);
    const change = { state: current.state, artifacts: [], signed: current.files, isRoutine: true };
    return keyListDigest(pending.keys) === keyListDigest(context.keyring.records) ? change : { ...change, keyring };
  });
  removePending(workspace, returned.id);
  return result;
}

/**
 * Throws HS-1742 if a proposed version has been published meanwhile, because two documents must never share a version.
 */
function checkVersionsUnused({ proposed }: Ceremony, heads: TufHeads): void {
  const published = { root: heads.root?.document.signed.version ?? 0, targets: heads.targets?.version ?? 0 };
  for (const role of OFFLINE_ROLES) {
    if ((proposed[role]?.signed.version ?? Infinity) > published[role]) continue;
    throw new HyperSyncError(
      codes.ceremonyStale,
      `Version ${published[role]} of the ${role} metadata has been published since the ceremony started.`,
    );
  }
}
