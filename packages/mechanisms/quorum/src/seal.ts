/**
 * @file Ends an epoch. Each replica freezes, and then merges the registers of enough frozen replicas. See `Sealing`.
 */
import type { Input, Micros, NodeId, Position, StopSign } from '@hypersync/interface';
import {
  MAX_METADATA,
  MAX_RANGES,
  PAGE_BYTES,
  sizeOfRegister,
  type Frontier,
  type FrontierPage,
  type KeyedRegister,
} from './messages.ts';
import type { Sealing } from './node-types.ts';
import { send, type Gate, type QuorumNode } from './node.ts';
import { abort } from './operations.ts';
import { sendHello } from './presence.ts';
import { describeRanges, isSameRange } from './range-digests.ts';
import { compareRegisters, compareTags, isWritten, UNWRITTEN, type Register } from './register.ts';
import { forgetHints } from './repair.ts';
import { abortScan } from './scans.ts';
import { SIGNED_PAGE } from './signed-values.ts';
import { encodeSealedState } from './state-transfer.ts';
import { compareSigns, IDLE_BACKOFF, recordStopVote } from './stop-votes.ts';

/** Handles the host's request to end the epoch, which counts as this member's vote. */
export function onStop(node: QuorumNode, input: Extract<Input<'register'>, { t: 'stop' }>): void {
  const { ticket, sign } = input;
  node.fx.open(ticket);
  if (!Number.isSafeInteger(sign.nextEpoch) || sign.nextEpoch <= node.epoch) return node.fx.reject(ticket, 'invalid');
  if (sign.metadata.length > MAX_METADATA) return node.fx.reject(ticket, 'too-large');
  node.stops.push({ ticket, sign, deadline: node.now + node.settings.operationTimeout });
  onStopVote(node, node.self, sign);
  if (node.sealed) answerStops(node, sealedPosition(node.sealing!.joined, node.epoch));
}

function onStopVote(node: QuorumNode, from: NodeId, vote: StopSign): void {
  const sign = node.sealed ? null : recordStopVote(node, from, vote);
  if (sign !== null) freeze(node, sign);
}

/** Freezes the replica. It no longer stores values or answers queries. Until it seals, a smaller stop sign wins. */
function freeze(node: QuorumNode, sign: StopSign): void {
  if (node.frozen === null) {
    for (const operation of node.operations.values()) abort(node, operation, 'sealed');
    for (const scan of node.scans.values()) abortScan(node, scan, 'sealed');
    forgetHints(node);
    setSign(node, sign);
    beginSealing(node);
  } else if (!node.sealed && compareSigns(sign, node.frozen) < 0) {
    setSign(node, sign);
  }
}

function setSign(node: QuorumNode, sign: StopSign): void {
  node.frozen = sign;
  node.frozenDirty = true;
}

/** Starts collecting registers, after a freeze or after the restart of a frozen replica. */
export function beginSealing(node: QuorumNode): void {
  const joined = new Map(node.registers);
  node.sealing = {
    resendAt: node.now,
    enoughSince: null,
    cursors: new Map(node.peers.map((peer) => [peer, { after: null, done: false }])),
    joined,
    keys: [...joined].flatMap(([key, register]) => (isWritten(register) ? [key] : [])).sort(),
  };
}

/** Counts a peer's vote to end the epoch. A frozen replica answers with the next page of its registers. */
export function onFrontier(node: QuorumNode, from: NodeId, m: Frontier): void {
  if (m.sign.nextEpoch <= node.epoch) {
    node.dropped++;
    return;
  }
  onStopVote(node, from, m.sign);
  if (node.frozen === null) return sendHello(node, from, { asks: false });
  send(node, from, pageFor(node, m), frontierGate(node), 'bulk');
}

/** Returns the gate for a frontier page. The freeze and all registers must be durable, so that the page is final. */
function frontierGate(node: QuorumNode): Gate {
  if (node.frozenDirty || node.dirty.size > 0) return 'step';
  let gate = node.frozenToken;
  for (const token of node.volatile.values()) gate = Math.max(gate, token);
  return gate;
}

/** Returns the next page of this replica's written registers, without the ranges that the requester has too. */
function pageFor(node: QuorumNode, { boot, after, ranges = [] }: Frontier): FrontierPage {
  const { keys } = node.sealing!;
  const most = node.settings.faultyStores === 0 ? Infinity : SIGNED_PAGE;
  const first = firstAfter(keys, after);
  const registers: KeyedRegister[] = [];
  let bytes = 0;
  let next = first;
  const add = (key: string): void => {
    const register = node.registers.get(key)!;
    bytes += sizeOfRegister(key, register);
    registers.push({ key, register });
  };
  const isFull = (): boolean => bytes >= PAGE_BYTES || registers.length >= most;
  const addUpTo = (end: number): void => {
    for (; next < end && !isFull(); next++) add(keys[next]!);
  };

  for (const range of ranges) {
    if (isFull()) break;
    const end = Math.max(next, firstAfter(keys, range.last));
    if (isSameRange(node, keys.slice(next, end), range)) next = end;
    else addUpTo(end);
  }
  // After a full list of ranges, the next request may describe more, so go beyond them only to make progress.
  if (ranges.length < MAX_RANGES || next === first) addUpTo(keys.length);
  const last = next === keys.length;
  // The next request continues after the page's last register.
  if (!last && registers.at(-1)?.key !== keys[next - 1]) add(keys[next - 1]!);
  return { type: 'frontier-page', boot, sign: node.frozen!, after, registers, last };
}

function firstAfter(keys: readonly string[], after: string | null): number {
  if (after === null) return 0;
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! <= after) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Merges a page of a frozen peer's registers, and asks for the next page. */
export function onFrontierPage(node: QuorumNode, from: NodeId, m: FrontierPage): void {
  const { sealing } = node;
  const cursor = sealing?.cursors.get(from);
  if (sealing == null || cursor === undefined || m.boot !== node.boot || cursor.done || cursor.after !== m.after)
    return;
  if (!m.last && m.registers.length === 0) {
    node.dropped++;
    return;
  }
  onStopVote(node, from, m.sign);
  for (const { key, register } of m.registers) {
    const known = sealing.joined.get(key) ?? UNWRITTEN;
    if (!node.sealed && compareRegisters(register, known) > 0) sealing.joined.set(key, register);
  }
  sealing.cursors.set(from, { after: m.registers.at(-1)?.key ?? m.after, done: m.last });
  if (!m.last) request(node, from);
}

function request(node: QuorumNode, peer: NodeId): void {
  const { cursors, keys } = node.sealing!;
  const { after } = cursors.get(peer)!;
  const ranges = node.sendsRanges ? { ranges: describeRanges(node, keys, firstAfter(keys, after)) } : {};
  const gate = node.frozenDirty ? 'step' : Math.max(node.frozenToken, node.bootToken);
  send(node, peer, { type: 'frontier', boot: node.boot, sign: node.frozen!, after, ...ranges }, gate);
}

/** Requests the missing pages, and seals once enough members have sent all of theirs. */
export function driveSealing(node: QuorumNode): void {
  const { sealing, settings } = node;
  if (sealing === null) return;
  const silent = node.peers.filter((peer) => !sealing.cursors.get(peer)!.done);
  if (!node.sealed) trySeal(node, sealing, silent);
  if (silent.length === 0 || node.now < sealing.resendAt) return;
  sealing.resendAt = node.now + settings.retransmit * (node.sealed ? IDLE_BACKOFF : 1);
  for (const peer of silent) request(node, peer);
}

function trySeal(node: QuorumNode, sealing: Sealing, silent: readonly NodeId[]): void {
  if (node.frozenDirty || node.frozenToken > node.fx.durable) return;
  const heard = [node.self, ...node.peers.filter((peer) => !silent.includes(peer))];
  if (!node.quorums.isSeal(heard)) return;
  sealing.enoughSince ??= node.now;
  // Writes are paused meanwhile, so the grace period is only for members that can be expected to answer.
  if (silent.some((peer) => node.present.has(peer)) && node.now < sealing.enoughSince + node.settings.sealGrace) return;
  node.sealed = true;
  const position = sealedPosition(sealing.joined, node.epoch);
  node.fx.seal({ sign: node.frozen!, position, state: encodeSealedState(sealing.joined) });
  answerStops(node, position);
}

function answerStops(node: QuorumNode, position: Position<'register'>): void {
  for (const { ticket, sign } of node.stops) {
    if (compareSigns(sign, node.frozen!) === 0) node.fx.resolve(ticket, { kind: 'committed', position });
    else node.fx.reject(ticket, 'superseded');
  }
  node.stops = [];
}

/** Returns the final position of the epoch: the largest tag of any key. */
function sealedPosition(joined: ReadonlyMap<string, Register>, epoch: number): Position<'register'> {
  let last = { key: '', tag: UNWRITTEN.tag };
  for (const [key, { tag }] of joined) {
    const order = compareTags(tag, last.tag);
    if (order > 0 || (order === 0 && key < last.key)) last = { key, tag };
  }
  return { class: 'register', epoch, key: last.key, ts: last.tag.ts, writer: last.tag.writer };
}

export function sealingDeadline(node: QuorumNode): Micros | null {
  const { sealing } = node;
  if (sealing === null || node.peers.every((peer) => sealing.cursors.get(peer)!.done)) return null;
  const graceEnds =
    node.sealed || sealing.enoughSince === null ? Infinity : sealing.enoughSince + node.settings.sealGrace;
  return Math.min(sealing.resendAt, graceEnds);
}
