import { errorFrom } from '@hypersync/base';
import type { StoreRequest, StoreResponse } from '@hypersync/network';
import type { AuditedAct, AuditLog } from '../audit/audit-log.ts';
import type { StoreOptions } from '../node/node-store.ts';
import type { Node } from '../node/node.ts';

/**
 * Calls `NodeStore.execute` on behalf of a caller. A restore or a compaction is durable in the audit log before it is
 * proposed, and its outcome is logged afterwards.
 *
 * @throws HS-2027 if the request could not be logged. It is then not carried out.
 * @throws The errors of `NodeStore.execute`.
 */
export async function executeFor<Request extends StoreRequest>(
  { by, audit }: { readonly by: string; readonly audit: AuditLog | null },
  node: Node,
  request: Request,
  options?: StoreOptions,
): Promise<StoreResponse<Request>> {
  const act = actOf(request);
  if (act === null || audit === null) return node.store.execute(request, options);
  const { subject, before, after, facts } = act;
  await audit.record({ by, event: `${subject}.${before}`, facts });
  try {
    const response = await node.store.execute(request, options);
    if (after !== undefined) audit.note({ by, event: `${subject}.${after}`, facts });
    return response;
  } catch (thrown) {
    audit.note({ by, event: `${subject}.failed`, facts: { ...facts, code: errorFrom(thrown).code } });
    throw thrown;
  }
}

/** How a request appears in the audit log: as `<subject>.<before>`, and on success as `<subject>.<after>`. */
interface Act extends Required<Pick<AuditedAct, 'facts'>> {
  readonly subject: string;
  readonly before: string;
  readonly after?: string;
}

function actOf(request: StoreRequest): Act | null {
  if (request.type === 'compact')
    return { subject: 'compaction', before: 'asked', after: 'done', facts: { revision: request.revision } };
  if (request.type === 'restore-begin')
    return { subject: 'restore', before: 'asked', facts: { id: request.id, exact: request.exact } };
  if (request.type === 'restore-commit')
    return { subject: 'restore', before: 'committing', after: 'done', facts: { id: request.id } };
  return null;
}
