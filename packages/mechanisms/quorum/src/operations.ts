/** @file Reads and writes of single registers: the coordinator's two phases, and the replica's answers to them. */
import { invariant, validateKey, type Authored, type Rejection } from '@hypersync/consensus-kit';
import { NO_SESSION_ID, type Input, type NodeId, type RejectReason, type Token } from '@hypersync/interface';
import { answerFailure, answerRead, answerWrite, positionOf } from './answers.ts';
import type { Message } from './messages.ts';
import type { Operation } from './node-types.ts';
import {
  adopt,
  durableOf,
  gateOf,
  hasCapacity,
  isDurable,
  registerOf,
  send,
  valueOf,
  writeGate,
  type QuorumNode,
} from './node.ts';
import { notePresence } from './presence.ts';
import {
  compareRegisters,
  compareTags,
  EMPTY,
  isEarlier,
  isWritten,
  MAX_TS,
  MAX_VALUE,
  UNWRITTEN,
  type Register,
} from './register.ts';
import { leaveHint, onRepaired } from './repair.ts';
import { statementOf, type OwnWrite } from './signed-values.ts';

/** The number of timestamps that one disk write reserves. */
const RESERVED_TIMESTAMPS = 4096;
/** A larger value travels on the bulk lane. */
const MAX_CONTROL_VALUE = 1024;

export function onPropose(node: QuorumNode, input: Extract<Input<'register'>, { t: 'propose' }>): void {
  const { ticket, op, session, sequence } = input;
  node.fx.open(ticket);
  if (op.kind !== 'write') return node.fx.reject(ticket, 'unsupported');
  if (op.value.length > MAX_VALUE) return node.fx.reject(ticket, 'too-large');
  begin(node, { ticket, kind: 'write', answer: 'plain', key: op.key, value: op.value, session, sequence });
}

export function onRead(node: QuorumNode, input: Extract<Input<'register'>, { t: 'read' }>): void {
  const { ticket, level, key } = input;
  node.fx.open(ticket);
  const read = {
    ticket,
    kind: 'read',
    answer: 'plain',
    key,
    value: EMPTY,
    session: NO_SESSION_ID,
    sequence: 0,
  } as const;
  if (level === 'eventual') return answerRead(node, read, durableOf(node, key));
  if (level !== 'linearizable') return node.fx.reject(ticket, 'unsupported');
  begin(node, read);
}

type OperationRequest = Pick<Operation, 'ticket' | 'kind' | 'answer' | 'key' | 'value' | 'session' | 'sequence'>;

/** Starts an operation. The writes of an import have been admitted together. */
export function begin(node: QuorumNode, request: OperationRequest): void {
  const refusal = request.answer === 'import' ? null : refusalOf(node, request);
  if (refusal !== null) return node.fx.reject(request.ticket, refusal);
  const operation: Operation = {
    ...request,
    id: node.nextOperation++,
    deadline: node.now + node.settings.operationTimeout,
    sentAt: node.now,
    phase: 'query',
    replies: new Map(),
    room: request.kind === 'read' || hasCapacity(node, request.key, request.value.length),
    chosen: null,
    sent: false,
    stored: new Set(),
  };
  if (node.operations.size === 0) node.resendAt = node.now + node.settings.retransmit;
  node.operations.set(operation.id, operation);
  transmit(node, operation);
  if (isDurable(node, request.key)) operation.replies.set(node.self, registerOf(node, request.key));
  advance(node, operation);
}

function refusalOf(node: QuorumNode, { key }: OperationRequest): RejectReason | null {
  if (node.frozen !== null) return 'sealed';
  return validateKey(key) ?? (node.operations.size >= node.settings.maxPending ? 'overloaded' : null);
}

/** Sends the request of the current phase to all members that have not answered it. */
function transmit(node: QuorumNode, operation: Operation): void {
  const { id, key, chosen } = operation;
  operation.sentAt = node.now;
  if (operation.phase === 'sign') return;
  operation.sent = chosen !== null;
  const message: Message =
    chosen === null
      ? { type: 'query', boot: node.boot, id, key, size: operation.value.length }
      : { type: 'store', boot: node.boot, id, key, register: chosen };
  const gate = chosen === null || operation.kind === 'read' ? 'boot' : writeGate(node);
  const lane = chosen !== null && chosen.value.length > MAX_CONTROL_VALUE ? 'bulk' : 'control';
  const answered = chosen === null ? operation.replies : operation.stored;
  if (answered.size === 0) send(node, 'all', message, gate, lane);
  else for (const peer of node.peers) if (!answered.has(peer)) send(node, peer, message, gate, lane);
}

/** Resends unanswered requests, so that operations survive message loss. Requests and replies are idempotent. */
export function retransmit(node: QuorumNode): void {
  if (node.operations.size === 0 || node.now < node.resendAt) return;
  node.resendAt = node.now + node.settings.retransmit;
  for (const operation of node.operations.values())
    if (node.now - operation.sentAt >= node.settings.retransmit) transmit(node, operation);
}

export function onQueryReply(node: QuorumNode, from: NodeId, m: Extract<Message, { type: 'query-reply' }>): void {
  const operation = m.boot === node.boot ? node.operations.get(m.id) : undefined;
  if (operation === undefined || operation.phase !== 'query') return;
  operation.replies.set(from, m.register);
  operation.room &&= m.room;
  advance(node, operation);
}

export function onStoreReply(node: QuorumNode, from: NodeId, m: Extract<Message, { type: 'store-reply' }>): void {
  const operation = m.boot === node.boot ? node.operations.get(m.id) : undefined;
  if (operation === undefined && m.boot === node.boot) onRepaired(node, from, m.id);
  if (operation === undefined || operation.phase !== 'store') return;
  operation.stored.add(from);
  advance(node, operation);
}

/** Counts the local replica's reply for each operation whose register is now durable. */
export function onOwnDurable(node: QuorumNode): void {
  for (const operation of node.operations.values()) {
    if (!isDurable(node, operation.key)) continue;
    if (operation.phase === 'query') operation.replies.set(node.self, registerOf(node, operation.key));
    if (operation.phase === 'store') operation.stored.add(node.self);
    advance(node, operation);
  }
}

/** Ends each phase that has reached its quorum. A delete that finds no value continues as a read. */
function advance(node: QuorumNode, operation: Operation): void {
  if (operation.phase === 'query' && node.quorums.isRead(operation.replies.keys())) {
    if (
      operation.answer === 'delete' &&
      valueOf(node, operation.key, largest(operation.replies.values())) === undefined
    )
      operation.kind = 'read';
    if (operation.kind === 'write') chooseWrite(node, operation);
    else chooseRead(node, operation);
  }
  if (operation.phase === 'store' && node.quorums.isWrite(operation.stored)) complete(node, operation);
}

/** Ends the query phase of a write by choosing a tag above all those of the read quorum and the local replica. */
function chooseWrite(node: QuorumNode, operation: Operation): void {
  const found = largest([registerOf(node, operation.key), ...operation.replies.values()]);
  if (found.tag.ts >= MAX_TS) return abort(node, operation, 'overloaded');
  const deletes = operation.answer === 'delete';
  if (!operation.room && !deletes) return abort(node, operation, 'full');
  const above = Math.max(found.tag.ts, beingSigned(node, operation.key));
  const written = { tag: { ts: issue(node, above), writer: node.self }, value: operation.value, signature: EMPTY };
  const register: Register = deletes ? { ...written, isDeleted: true } : written;
  assertUnused(node, operation.key, register.tag.ts);
  operation.chosen = register;
  operation.phase = 'sign';
  const { id, key } = operation;
  storeSigned(node, node.signed.make(node.fx, { id, key, register }, statementOf));
}

/** Starts the store phase of the signed writes that are still open. */
function storeSigned(node: QuorumNode, made: readonly Authored<OwnWrite>[]): readonly Operation[] {
  return made.flatMap(({ item, signature }) => {
    const operation = node.operations.get(item.id);
    if (operation === undefined) return [];
    store(node, operation, { ...item.register, signature });
    return [operation];
  });
}

function store(node: QuorumNode, operation: Operation, register: Register): void {
  operation.phase = 'store';
  operation.chosen = register;
  adopt(node, operation.key, register);
  transmit(node, operation);
}

/** Returns the largest `ts` of this node's writes to the key that are still waiting for a signature. */
function beingSigned(node: QuorumNode, key: string): number {
  let largestTs = 0;
  if (node.settings.faultyStores === 0) return largestTs;
  for (const { phase, chosen, ...operation } of node.operations.values())
    if (phase === 'sign' && operation.key === key) largestTs = Math.max(largestTs, chosen!.tag.ts);
  return largestTs;
}

/** Starts the store phase of a write when its signature arrives. */
export function onSigned(node: QuorumNode, token: Token, signature: Uint8Array): void {
  for (const operation of storeSigned(node, node.signed.signed(token, signature))) advance(node, operation);
}

/** Ends the query phase of a read. Takes the newest register and writes it back, so that no later read is older. */
function chooseRead(node: QuorumNode, operation: Operation): void {
  const found = largest(operation.replies.values());
  operation.phase = 'store';
  operation.chosen = found;
  for (const [member, register] of operation.replies)
    if (compareRegisters(register, found) >= 0) operation.stored.add(member);
  adopt(node, operation.key, found);
  // Skip the write-back only if a whole write quorum has the register. Otherwise a later read could miss it.
  if (node.quorums.isWrite(operation.stored)) return;
  transmit(node, operation);
}

function largest(registers: Iterable<Register>): Register {
  let best = UNWRITTEN;
  for (const register of registers) if (compareRegisters(register, best) > 0) best = register;
  return best;
}

/**
 * Issues a timestamp greater than `above`. A node must never use one tag for two writes, even across a crash, so it
 * reserves timestamps on disk in blocks, and each run starts above all earlier blocks.
 */
function issue(node: QuorumNode, above: number): number {
  const ts = Math.max(above, node.floor) + 1;
  if (ts > node.ceiling) {
    node.ceiling = ts + RESERVED_TIMESTAMPS;
    node.ceilingDirty = true;
  }
  return ts;
}

/** Asserts that this node has not used `ts` for the key, and cannot use it again after a restart. */
function assertUnused(node: QuorumNode, key: string, ts: number): void {
  const { floor, ceiling } = node;
  const held = registerOf(node, key).tag.ts;
  invariant(ts > held, 'a write is newer than the local register', { ts, held });
  invariant(ts > floor && ts <= ceiling, 'a write uses a reserved timestamp', { ts, floor, ceiling });
}

function complete(node: QuorumNode, operation: Operation): void {
  const { key, session, sequence, chosen } = operation;
  node.operations.delete(operation.id);
  if (isWritten(chosen!)) leaveHint(node, operation);
  if (operation.kind === 'read') return answerRead(node, operation, chosen!);
  const position = positionOf(node, key, chosen!);
  answerWrite(node, operation, position);
  // Decisions for a key have increasing tags, so do not deliver a write that a later one has overtaken.
  const shown = node.shown.get(key);
  if (shown !== undefined && compareTags(chosen!.tag, shown) < 0) return;
  node.shown.set(key, chosen!.tag);
  if (node.shown.size > 2 * Math.max(node.settings.maxPending, node.operations.size)) pruneShown(node);
  const decision = { position, proposer: node.self, session, sequence, key, value: chosen!.value, certificate: EMPTY };
  node.fx.deliver(chosen!.isDeleted === true ? { ...decision, change: 'delete' } : decision);
}

/** Forgets the delivered tags of the keys without an open operation, because only an open write can be overtaken. */
function pruneShown(node: QuorumNode): void {
  const open = new Set(node.operations.values().map(({ key }) => key));
  for (const key of node.shown.keys()) if (!open.has(key)) node.shown.delete(key);
}

/** Ends an operation without a result. */
export function abort(node: QuorumNode, operation: Operation, reason: Rejection): void {
  node.operations.delete(operation.id);
  answerFailure(node, operation, reason);
}

/** Fails the operations that have reached no quorum in time. They are stored in deadline order. */
export function expire(node: QuorumNode): void {
  for (const operation of node.operations.values()) {
    if (operation.deadline > node.now) return;
    const { replies, stored } = operation;
    for (const peer of node.peers)
      if (!replies.has(peer) && !stored.has(peer)) notePresence(node, peer, { isReachable: false });
    abort(node, operation, 'no-quorum');
  }
}

/** Answers a coordinator's query with the local register, once that register is durable. */
export function onQuery(node: QuorumNode, from: NodeId, m: Extract<Message, { type: 'query' }>): void {
  const { boot, id, key } = m;
  const held = registerOf(node, key);
  const register = isWritten(held) ? held : UNWRITTEN; // all members have the transferred values
  const lane = register.value.length > MAX_CONTROL_VALUE ? 'bulk' : 'control';
  const room = hasCapacity(node, key, m.size);
  send(node, from, { type: 'query-reply', boot, id, register, room }, gateOf(node, key), lane);
}

/** Stores a coordinator's register if it is newer than the local one, and acknowledges it once it is durable. */
export function onStore(node: QuorumNode, from: NodeId, m: Extract<Message, { type: 'store' }>): void {
  const { boot, id, key, register } = m;
  if (isEarlier(m, node.fences.get(from))) return;
  if (node.settings.faultyStores > 0 && isFlooded(node, key)) {
    node.dropped++;
    return;
  }
  adopt(node, key, register);
  send(node, from, { type: 'store-reply', boot, id }, gateOf(node, key));
}

/** Whether a new key exceeds the hard limit. Only a Byzantine writer, which can skip the capacity check, reaches it. */
function isFlooded(node: QuorumNode, key: string): boolean {
  return !node.registers.has(key) && node.registers.size >= (node.peers.length + 1) * node.settings.maxKeys;
}
