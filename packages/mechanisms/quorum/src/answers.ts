/** @file Gives the result of a register operation the form that its request expects. */
import type { Rejection } from '@hypersync/consensus-kit';
import type { Position, StateResult, Ticket } from '@hypersync/interface';
import type { Operation } from './node-types.ts';
import { valueOf, type QuorumNode } from './node.ts';
import { UNWRITTEN, type Register } from './register.ts';

type Asked = Pick<Operation, 'ticket' | 'key' | 'answer'>;

/** Returns the position of a register. Without a key, it is the position of a request that spans several keys. */
export function positionOf(node: QuorumNode, key = '', { tag }: Register = UNWRITTEN): Position<'register'> {
  return { class: 'register', epoch: node.epoch, key, ts: tag.ts, writer: tag.writer };
}

/** Answers a read. A delete that finds no value is answered here too, because it ends as a read. */
export function answerRead(node: QuorumNode, { ticket, key, answer }: Asked, register: Register): void {
  const found = valueOf(node, key, register);
  const values = found === undefined ? [] : [found];
  const position = positionOf(node, key, register);
  if (answer === 'plain') return node.fx.resolve(ticket, { kind: 'values', position, values });
  const result: StateResult =
    answer === 'delete'
      ? { type: 'delete', deleted: false }
      : { type: 'get', values: values.map((value) => ({ value })) };
  node.fx.resolve(ticket, { kind: 'result', position, result });
}

/** Answers a write that a write quorum has stored. */
export function answerWrite(node: QuorumNode, { ticket, answer }: Asked, position: Position<'register'>): void {
  if (answer === 'import') countImported(node, ticket, 'stored');
  else if (answer === 'plain') node.fx.resolve(ticket, { kind: 'committed', position });
  else node.fx.resolve(ticket, { kind: 'result', position, result: { type: 'delete', deleted: true } });
}

/** Answers a failed operation. A write in its store phase may still take effect, so its outcome is `unknown`. */
export function answerFailure(node: QuorumNode, operation: Operation, reason: Rejection): void {
  if (operation.answer === 'import') return countImported(node, operation.ticket, 'failed');
  if (operation.kind === 'write' && operation.phase === 'store') node.fx.resolve(operation.ticket, { kind: 'unknown' });
  else node.fx.reject(operation.ticket, reason);
}

/**
 * Counts one finished write of an import, and answers the import after its last write. If any write has failed, the
 * outcome is `unknown`, because the other writes may have taken effect.
 */
function countImported(node: QuorumNode, ticket: Ticket, result: 'stored' | 'failed'): void {
  const before = node.imports.get(ticket)!;
  const hasFailed = before.hasFailed || result === 'failed';
  if (before.left > 1) return void node.imports.set(ticket, { left: before.left - 1, hasFailed });

  node.imports.delete(ticket);
  if (hasFailed) node.fx.resolve(ticket, { kind: 'unknown' });
  else node.fx.resolve(ticket, { kind: 'result', position: positionOf(node), result: { type: 'import' } });
}
