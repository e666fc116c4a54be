/**
 * @file Lists a range of registers from a read quorum, one round for each page. The result has every write that was
 * acknowledged before the scan began. Nothing is written back, so a concurrent write may appear before a read finds it.
 */
import { compareKeys, scanKeys, type Rejection } from '@hypersync/consensus-kit';
import type { Micros, NodeId, ScanRequest, Ticket } from '@hypersync/interface';
import { positionOf } from './answers.ts';
import { PAGE_BYTES, sizeOfRegister, type KeyedRegister, type RangePage, type RangeQuery } from './messages.ts';
import type { Scan } from './node-types.ts';
import { durableOf, gateOfAll, registerOf, send, valueOf, type QuorumNode } from './node.ts';
import { compareRegisters, isWritten, UNWRITTEN, type Register } from './register.ts';
import { SIGNED_PAGE } from './signed-values.ts';

/** A page has at least this many registers, so that a short scan does not cross tombstones one round at a time. */
const MIN_PAGE_KEYS = 32;
const MAX_PAGE_KEYS = 4096;

type Page = Pick<RangePage, 'registers' | 'next'>;

/** Answers from this replica alone, or from the final state once the epoch is sealed. */
export function scanLocally(node: QuorumNode, ticket: Ticket, request: ScanRequest): void {
  const final = node.sealed ? node.sealing!.joined : null;
  const read = (key: string): Uint8Array | undefined => valueOf(node, key, final?.get(key) ?? durableOf(node, key));
  function* from(first: string): Generator<string> {
    const keys = final === null ? node.keys.from(first) : [...final.keys()].sort(compareKeys);
    for (const key of keys) if (compareKeys(key, first) >= 0 && read(key) !== undefined) yield key;
  }
  const result = scanKeys({ from }, request, (key) => [{ value: read(key)! }]);
  node.fx.resolve(ticket, { kind: 'result', position: positionOf(node), result });
}

/** Starts a scan that reads from a quorum. */
export function beginScan(node: QuorumNode, ticket: Ticket, request: ScanRequest): void {
  if (node.frozen !== null) return node.fx.reject(ticket, 'sealed');
  if (node.scans.size >= node.settings.maxPending) return node.fx.reject(ticket, 'overloaded');
  advance(node, beginRound(node, { ticket, request, entries: [], bytes: 0 }, request.from));
}

function beginRound(
  node: QuorumNode,
  earlier: Pick<Scan, 'ticket' | 'request' | 'entries' | 'bytes'>,
  from: string,
): Scan {
  const { to, limit } = earlier.request;
  const keys = Math.min(MAX_PAGE_KEYS, Math.max(MIN_PAGE_KEYS, limit - earlier.entries.length + 1));
  const query = { type: 'range', boot: node.boot, id: node.nextOperation++, from, to, keys } as const;
  const deadline = node.now + node.settings.operationTimeout;
  // A peer's page waits until it is durable. This member's page does not wait, so it has only the durable registers.
  const pages = new Map([[node.self, pageOf(node, query, durableOf)]]);
  const scan = { ...earlier, query, deadline, resendAt: node.now, pages };
  node.scans.set(query.id, scan);
  return scan;
}

export function onRange(node: QuorumNode, from: NodeId, query: RangeQuery): void {
  const { boot, id } = query;
  send(node, from, { type: 'range-page', boot, id, ...pageOf(node, query, registerOf) }, gateOfAll(node), 'bulk');
}

export function onRangePage(node: QuorumNode, from: NodeId, page: RangePage): void {
  const scan = page.boot === node.boot ? node.scans.get(page.id) : undefined;
  if (scan === undefined) return;
  if (page.next !== null && compareKeys(page.next, scan.query.from) <= 0) {
    node.dropped++;
    return;
  }
  scan.pages.set(from, page);
  advance(node, scan);
}

/** Returns the first registers of a range, with tombstones. It omits the transferred values, which all members have. */
function pageOf(node: QuorumNode, { from, to, keys }: RangeQuery, read: typeof registerOf): Page {
  const most = Math.min(keys, node.settings.faultyStores === 0 ? MAX_PAGE_KEYS : SIGNED_PAGE);
  const registers: KeyedRegister[] = [];
  let bytes = 0;
  for (const key of node.keys.from(from)) {
    if (!isBelow(key, to)) break;
    if (registers.length >= most || bytes >= PAGE_BYTES) return { registers, next: key };
    const held = read(node, key);
    bytes += sizeOfRegister(key, held);
    registers.push({ key, register: isWritten(held) ? held : UNWRITTEN });
  }
  return { registers, next: null };
}

function advance(node: QuorumNode, first: Scan): void {
  for (let scan = first; node.quorums.isRead(scan.pages.keys());) {
    node.scans.delete(scan.query.id);
    const { registers, next } = merge(scan);
    const isFull = !registers.every(({ key, register }) => addEntry(scan, key, valueOf(node, key, register)));
    if (isFull || next === null) {
      const result = { type: 'scan', entries: scan.entries, more: isFull } as const;
      return node.fx.resolve(scan.ticket, { kind: 'result', position: positionOf(node), result });
    }
    scan = beginRound(node, scan, next);
  }
}

/** Returns the newest register of each key, up to where the shortest page ends. */
function merge({ pages, query: { from, to } }: Scan): Page {
  const [next = null] = [...pages.values()].flatMap((page) => page.next ?? []).sort(compareKeys);
  const newest = new Map<string, Register>();
  for (const { key, register } of [...pages.values()].flatMap((page) => page.registers)) {
    const isCovered = compareKeys(key, from) >= 0 && isBelow(key, next) && isBelow(key, to);
    if (isCovered && compareRegisters(register, newest.get(key) ?? UNWRITTEN) >= 0) newest.set(key, register);
  }
  return { registers: [...newest.keys()].sort(compareKeys).map((key) => ({ key, register: newest.get(key)! })), next };
}

/** Adds a key to the result if it has a value. Returns false if the result has no room for it. */
function addEntry(scan: Scan, key: string, value: Uint8Array | undefined): boolean {
  if (value === undefined) return true;
  const { limit, maxBytes, form } = scan.request;
  scan.bytes += key.length + (form === 'keys' ? 0 : value.length);
  if (scan.entries.length > 0 && (scan.entries.length >= limit || scan.bytes > maxBytes)) return false;
  scan.entries.push({ key, values: form === 'keys' ? [] : [{ value }] });
  return true;
}

const isBelow = (key: string, bound: string | null): boolean => bound === null || compareKeys(key, bound) < 0;

/** Sends the queries that are new or unanswered, and fails the scans whose round has timed out. */
export function driveScans(node: QuorumNode): void {
  for (const scan of node.scans.values()) {
    if (scan.deadline <= node.now) {
      abortScan(node, scan, 'no-quorum');
    } else if (scan.resendAt <= node.now) {
      scan.resendAt = node.now + node.settings.retransmit;
      for (const peer of node.peers) if (!scan.pages.has(peer)) send(node, peer, scan.query, 'boot');
    }
  }
}

export function abortScan(node: QuorumNode, { ticket, query }: Scan, reason: Rejection): void {
  node.scans.delete(query.id);
  node.fx.reject(ticket, reason);
}

export function scanDeadline({ scans }: QuorumNode): Micros {
  let due = Infinity;
  for (const { resendAt, deadline } of scans.values()) due = Math.min(due, resendAt, deadline);
  return due;
}
