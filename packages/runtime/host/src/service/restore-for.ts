import type { RestoreSummary, SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import { permissionsFor, type AccessGuard } from '@hypersync/access';
import type { AuditLog } from '../audit/audit-log.ts';
import { isSecuritySettings } from '../epoch/security-settings.ts';
import { requireImports } from '../mechanism-state/backup.ts';
import type { UploadedState } from '../mechanism-state/snapshot-upload.ts';
import type { Node } from '../node/node.ts';
import { securityToSave } from './backup.ts';
import { audited } from './execute-for.ts';

const MAX_AUDITED_ID = 64;

/**
 * Takes a part of a snapshot file from a client, and restores the file after the last one. An empty part between the
 * complete file and the last part only checks the keys, so that the client can bring back the security settings next.
 */
export async function restoreFor(
  { by, guard, audit }: { readonly by: string; readonly guard: AccessGuard; readonly audit: AuditLog | null },
  node: Node,
  part: SnapshotPart,
): Promise<SnapshotReceipt> {
  requireImports(node.member.deps.plugin);
  const reauthorize = (): void => guard.require(permissionsFor('backup:restore'));
  reauthorize();
  const state = node.mechanism.uploads.receive(by, part);
  const offset = part.offset + part.data.length;
  if (state === null) return { offset };

  const { exact, allowWeaker = false } = part;
  if (part.more) {
    await node.mechanism.prepareRestore(state, { exact, allowWeaker, losses: leaseLosses(state) });
    return { offset };
  }

  const losses = [...leaseLosses(state), ...securityLosses(state, node)];
  const options = { exact, allowWeaker, losses, readmit: reauthorize };
  const restore = (): Promise<RestoreSummary> => node.mechanism.restore(state, options);
  const facts = { id: part.id.slice(0, MAX_AUDITED_ID).toWellFormed(), exact };
  const act = { before: 'restore.asked', after: 'restore.done', failed: 'restore.failed', facts } as const;
  return { offset, summary: await (audit === null ? restore() : audited(act, by, audit, restore)) };
}

const leaseLosses = ({ leasedKeys }: UploadedState): readonly string[] =>
  leasedKeys > 0 ? [`leases, without which keys never expire (keys: ${leasedKeys})`] : [];

/** Describes the security settings of a file that this cluster would not have after the restore. */
function securityLosses({ security }: UploadedState, node: Node): readonly string[] {
  const saved = isSecuritySettings(security) ? security : undefined;
  const own = securityToSave(node);
  const isRevoked = ({ sha256 }: { readonly sha256: string }): boolean =>
    own?.revoked?.some((key) => key.sha256 === sha256) === true;
  return [
    saved?.policy != null && saved.policy !== own?.policy && 'the access policy, which only the command line restores',
    saved?.revoked?.every(isRevoked) === false && 'the revocations, which only the command line restores',
  ].filter((loss) => loss !== false);
}
