import { errorFrom } from '@hypersync/base';
import type { StoreRequest, StoreResponse } from '@hypersync/kv-model';
import type { AuditedAct, AuditLog } from '../audit/audit-log.ts';
import type { AuditEventId } from '../audit/catalogue.ts';
import type { StoreOptions } from '../node/node-store.ts';
import type { Node } from '../node/node.ts';

/**
 * Calls `NodeStore.execute` on behalf of a caller. A restore or a compaction is durable in the audit log before it is
 * proposed, and its outcome is logged afterwards.
 *
 * @throws HS-2027 if the request could not be logged. It is then not carried out.
 * @throws The errors of `NodeStore.execute`.
 */
export function executeFor<Request extends StoreRequest>(
  { by, audit }: { readonly by: string; readonly audit: AuditLog | null },
  node: Node,
  request: Request,
  options?: StoreOptions,
): Promise<StoreResponse<Request>> {
  const act = actOf(request);
  if (act === null || audit === null) return node.store.execute(request, options);
  return audited(act, by, audit, () => node.store.execute(request, options));
}

/** Records an act in the audit log, carries it out, and records its outcome. */
export async function audited<T>(act: Act, by: string, audit: AuditLog, execute: () => Promise<T>): Promise<T> {
  const { before, after, failed, facts } = act;
  await audit.record({ by, event: before, facts });
  try {
    const response = await execute();
    if (after !== undefined) audit.note({ by, event: after, facts });
    return response;
  } catch (thrown) {
    audit.note({ by, event: failed, facts: { ...facts, code: errorFrom(thrown).code } });
    throw thrown;
  }
}

/** How a request appears in the audit log: before it is proposed, after its success, and after its failure. */
interface Act extends Required<Pick<AuditedAct, 'facts'>> {
  readonly before: AuditEventId;
  readonly after?: AuditEventId;
  readonly failed: AuditEventId;
}

/** Returns the audit events of an administrative request, or null for any other request. */
function actOf(request: StoreRequest): Act | null {
  if (request.type === 'compact')
    return {
      before: 'compaction.asked',
      after: 'compaction.done',
      failed: 'compaction.failed',
      facts: { revision: request.revision },
    };
  if (request.type === 'skip-revisions')
    return { before: 'revision-skip.asked', failed: 'revision-skip.failed', facts: { revision: request.revision } };
  if (request.type === 'restore-begin')
    return { before: 'restore.asked', failed: 'restore.failed', facts: { id: request.id, exact: request.exact } };
  if (request.type === 'restore-commit')
    return { before: 'restore.committing', after: 'restore.done', failed: 'restore.failed', facts: { id: request.id } };
  return null;
}
