import { codes, HyperSyncError } from '@hypersync/base';
import type { RestoreSummary, SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import { permissionsFor, type AccessGuard } from '@hypersync/access';
import type { Application, SnapshotHead } from '@hypersync/state';
import type { AuditLog } from '../audit/audit-log.ts';
import { isSecuritySettings } from '../epoch/security-settings.ts';
import { requireImports } from '../mechanism-state/backup.ts';
import { noApplicationError, type UploadedState } from '../mechanism-state/snapshot-upload.ts';
import { requiredAuthorizers } from '../migration/compatibility.ts';
import type { Node } from '../node/node.ts';
import { runningApplication } from './application-backup.ts';
import { checkBackup, doubtAbout, receiveBackup, restoreBackup } from './application-restore.ts';
import { securityToSave } from './backup.ts';
import { audited } from './execute-for.ts';

const MAX_AUDITED_ID = 64;
/** The backup of an application begins with this. */
const APPLICATION_START = Buffer.from('{"schemaVersion":1,"kind":"snapshot","application":');

interface Restorer {
  readonly by: string;
  readonly guard: AccessGuard;
  readonly audit: AuditLog | null;
}

/** Returns how many members must each receive the restore of an application's backup; undefined without one. */
export function restoreAskersOf(node: Node): number | undefined {
  return runningApplication(node) === null ? undefined : requiredAuthorizers(node.descriptor, node.epoch);
}

/**
 * Takes a part of a snapshot file from a client, and restores the file after the last one. An empty part between the
 * complete file and the last part only checks the keys, so that the client can bring back the security settings next.
 */
export async function restoreFor(restorer: Restorer, node: Node, part: SnapshotPart): Promise<SnapshotReceipt> {
  const { by, guard } = restorer;
  const machine = runningApplication(node);
  if (machine !== null) return restoreApplicationFor(restorer, node, machine, part);
  if (part.offset === 0 && APPLICATION_START.equals(part.data.subarray(0, APPLICATION_START.length)))
    throw noApplicationError();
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
  return { offset, summary: await withAudit(restorer, part, restore) };
}

async function restoreApplicationFor(
  restorer: Restorer,
  node: Node,
  machine: Application,
  part: SnapshotPart,
): Promise<SnapshotReceipt> {
  restorer.guard.require(permissionsFor('backup:restore'));
  const backup = await receiveBackup(node, machine, restorer.by, part);
  const offset = part.offset + part.data.length;
  if (backup === null) return { offset };

  const losses = part.more ? [] : securityLosses(backup.head, node);
  const doubt = losses.length > 0 ? `The restore would lose ${losses.join('; and ')}.` : doubtAbout(backup.head, node);
  if (doubt !== null && part.allowWeaker !== true)
    throw new HyperSyncError(codes.restoreNeedsConsent, `${doubt} Nothing was restored.`, {
      hint: 'To restore it nevertheless, pass --allow-weaker, or set allowWeaker in a program.',
    });
  if (part.more) return checkBackup(node, backup).then(() => ({ offset }));
  return { offset, ...(await withAudit(restorer, { ...part, exact: true }, () => restoreBackup(node, backup))) };
}

function withAudit<T>({ by, audit }: Restorer, { id, exact }: SnapshotPart, restore: () => Promise<T>): Promise<T> {
  const facts = { id: id.slice(0, MAX_AUDITED_ID).toWellFormed(), exact };
  const act = { before: 'restore.asked', after: 'restore.done', failed: 'restore.failed', facts } as const;
  return audit === null ? restore() : audited(act, by, audit, restore);
}

const leaseLosses = ({ leasedKeys }: UploadedState): readonly string[] =>
  leasedKeys > 0 ? [`leases, without which keys never expire (keys: ${leasedKeys})`] : [];

/** Describes the security settings of a file that this cluster would not have after the restore. */
function securityLosses({ security }: Pick<SnapshotHead, 'security'>, node: Node): readonly string[] {
  const saved = isSecuritySettings(security) ? security : undefined;
  const own = securityToSave(node);
  const isRevoked = ({ sha256 }: { readonly sha256: string }): boolean =>
    own?.revoked?.some((key) => key.sha256 === sha256) === true;
  return [
    saved?.policy != null && saved.policy !== own?.policy && 'the access policy, which only the command line restores',
    saved?.revoked?.every(isRevoked) === false && 'the revocations, which only the command line restores',
  ].filter((loss) => loss !== false);
}
