import type { RestoreSummary, SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import { permissionsFor, type AccessGuard } from '@hypersync/network/access';
import type { AuditLog } from '../audit/audit-log.ts';
import { requireImports } from '../mechanism-state/backup.ts';
import type { Node } from '../node/node.ts';
import { audited } from './execute-for.ts';

const MAX_AUDITED_ID = 64;

/** Takes a part of a snapshot file from a client, and restores the file after the last one. */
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

  const { exact } = part;
  const restore = (): Promise<RestoreSummary> => node.mechanism.restore(state, { exact, readmit: reauthorize });
  const facts = { id: part.id.slice(0, MAX_AUDITED_ID).toWellFormed(), exact };
  const act = { before: 'restore.asked', after: 'restore.done', failed: 'restore.failed', facts } as const;
  return { offset, summary: await (audit === null ? restore() : audited(act, by, audit, restore)) };
}
