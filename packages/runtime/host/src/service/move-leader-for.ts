import type { NodeId } from '@hypersync/interface';
import type { AuditLog } from '../audit/audit-log.ts';
import type { LeaderMove } from '../leadership/leadership.ts';
import type { Node } from '../node/node.ts';
import { audited } from './execute-for.ts';

/**
 * Calls `Leadership.move` on behalf of an administrator, once the request is durable in the audit log.
 *
 * @throws HS-2027 if the request could not be logged, and the errors of `Leadership.move`.
 */
export function moveLeaderFor(
  { by, audit }: { readonly by: string; readonly audit: AuditLog | null },
  { leadership }: Node,
  target?: NodeId,
): Promise<LeaderMove> {
  const { leader, successor } = leadership.status;
  const facts = { from: leader, to: target ?? successor };
  const move = (): Promise<LeaderMove> => leadership.move(facts.to ?? undefined);
  const act = { before: 'leader.move-asked', after: 'leader.moved', failed: 'leader.move-failed', facts } as const;
  return audit === null ? move() : audited(act, by, audit, move);
}
