/**
 * @file Downloads of a ballot's initial log or of a snapshot (see `Pull`), compaction, and the choice of the log to
 * adopt.
 */
import { ByteWriter, invariant } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { adopt } from './adoption.ts';
import { bytesToRetain, noteChunk } from './backlog.ts';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import { yieldIfBehind } from './behind.ts';
import type { Entry } from './entry.ts';
import { progressOf } from './leader-log.ts';
import type { FetchMessage, Message, SnapshotPart } from './messages.ts';
import type { Pull, ServedSnapshot } from './node-types.ts';
import {
  assertPromised,
  decide,
  declineLeadership,
  isAcceptorDurable,
  replyAccepted,
  send,
  type PaxosNode,
} from './node.ts';
import { resolveCovered } from './proposals.ts';
import { decodePayload, encodePayload, type Snapshot } from './storage.ts';

/**
 * Starts a download.
 * @param known The first entries after `from`, if they have already arrived.
 */
export function startPull(
  node: PaxosNode,
  wanted: Pick<Pull, 'peer' | 'ballot' | 'from' | 'to'>,
  known: readonly Entry[],
): void {
  const entries = known.slice(0, wanted.to - wanted.from);
  const { now } = node;
  node.pull = { ...wanted, snapshot: null, incoming: null, entries, startedAt: now, progressAt: now, askedAt: now };
  proceed(node, node.pull);
}

function lengthOf(pull: Pull): number {
  return (pull.snapshot?.index ?? pull.from) + pull.entries.length;
}

function proceed(node: PaxosNode, pull: Pull): void {
  if (lengthOf(pull) >= pull.to) complete(node, pull);
  else request(node, pull);
}

function request(node: PaxosNode, pull: Pull): void {
  const { peer, ballot, to, incoming } = pull;
  pull.askedAt = node.now;
  const message: FetchMessage = {
    type: 'fetch',
    ballot,
    from: lengthOf(pull),
    to,
    snapshot: incoming?.index ?? 0,
    offset: incoming?.received ?? 0,
  };
  send(node, peer, message, 'none');
}

/**
 * Repeats the last fetch after a timeout that allows for slow links. A leader blocks the whole cluster, so it retries
 * sooner. If its source stays silent, it drops that promise and adopts a log from the remaining ones.
 */
export function retryPull(node: PaxosNode): void {
  const { pull, leading } = node;
  if (pull === null) return;
  const { electionTimeout } = node.settings;
  if (leading !== null && node.now - pull.progressAt >= 2 * electionTimeout) {
    leading.promises.delete(pull.peer);
    node.pull = null;
    tryAdopt(node);
  } else if (node.now - pull.askedAt >= (leading === null ? electionTimeout : electionTimeout / 4)) {
    request(node, pull);
  }
}

/** Number of election timeouts for which an older snapshot is kept after the last request for one of its chunks. */
const PIN_TIMEOUTS = 10;

/** Serves a fetch in the promised ballot only, because within that ballot the local log only grows. */
export function onFetch(node: PaxosNode, from: NodeId, m: FetchMessage): void {
  const { log, settings, promise } = node;
  if (!sameBallot(m.ballot, promise)) return;
  if (m.from >= log.base) {
    if (m.from > log.length) return;
    const entries = log.slice(m.from, m.to, settings.maxAcceptBytes);
    send(node, from, { type: 'fetched', ballot: promise, from: m.from, entries }, 'none', 'bulk');
    return;
  }
  const snapshot = pinSnapshot(node, m);
  const { index, payload } = snapshot;
  const offset = m.snapshot === index && m.offset <= payload.length ? m.offset : 0;
  const progress = progressOf(node, from, promise);
  if (progress !== null) noteChunk(node, progress, snapshot, offset);
  const bytes = payload.slice(offset, offset + settings.snapshotChunkBytes);
  send(node, from, { type: 'snapshot', ballot: promise, index, total: payload.length, offset, bytes }, 'none', 'bulk');
}

/**
 * Chooses the snapshot to serve. It stays the same during a download, which would otherwise restart at every
 * compaction.
 */
function pinSnapshot(node: PaxosNode, asked: FetchMessage): Snapshot {
  const { served, now, settings } = node;
  const until = now + PIN_TIMEOUTS * settings.electionTimeout;
  if (served === null || !isWorthServing(node, served, asked))
    node.served = { snapshot: node.snapshot, until, isUnderWay: false };
  else if (asked.snapshot === served.snapshot.index) node.served = { ...served, until, isUnderWay: true };
  return node.served!.snapshot;
}

/**
 * Whether to answer a fetch from the pinned snapshot. A download that has begun with that snapshot continues with it. A
 * new download shares it only while another one is under way and the log still continues from the snapshot.
 */
function isWorthServing({ log, now }: PaxosNode, served: ServedSnapshot, asked: FetchMessage): boolean {
  const { index } = served.snapshot;
  if (index <= asked.from) return false;
  return asked.snapshot === index || (served.isUnderWay && now < served.until && index >= log.base);
}

export function onFetched(node: PaxosNode, from: NodeId, m: Extract<Message, { type: 'fetched' }>): void {
  const { pull } = node;
  if (pull === null || pull.peer !== from || !sameBallot(pull.ballot, m.ballot)) return;
  if (m.from !== lengthOf(pull) || m.entries.length === 0) return;
  pull.entries.push(...m.entries.slice(0, pull.to - m.from));
  pull.progressAt = node.now;
  proceed(node, pull);
}

export function onSnapshotPart(node: PaxosNode, from: NodeId, m: SnapshotPart): void {
  const { pull } = node;
  if (pull === null || pull.peer !== from || !sameBallot(pull.ballot, m.ballot)) return;
  if (m.index <= lengthOf(pull)) return;
  node.stateTooLarge = m.total > node.settings.maxSnapshotBytes;
  if (node.stateTooLarge) {
    node.dropped++;
    if (node.leading !== null) declineLeadership(node);
    return;
  }
  if (pull.incoming === null || pull.incoming.index !== m.index || pull.incoming.total !== m.total)
    pull.incoming = { index: m.index, total: m.total, received: 0, chunks: [] };
  const { incoming } = pull;
  if (m.offset !== incoming.received) return;
  incoming.chunks.push(m.bytes);
  incoming.received += m.bytes.length;
  pull.progressAt = node.now;
  if (incoming.received === m.total)
    onSnapshotComplete(node, pull, { index: m.index, payload: joined(incoming.chunks, m.total) });
  proceed(node, pull);
}

function onSnapshotComplete(node: PaxosNode, pull: Pull, snapshot: Snapshot): void {
  pull.incoming = null;
  if (decodePayload(snapshot.payload) === null) {
    node.dropped++;
    return;
  }
  pull.snapshot = snapshot;
  pull.entries.length = 0;
}

function complete(node: PaxosNode, pull: Pull): void {
  node.pull = null;
  node.election.fit = true;
  node.election.ahead = [];
  if (sameBallot(node.accepted, pull.ballot)) catchUp(node, pull);
  else replace(node, pull);
  const { leading } = node;
  if (leading !== null) adopt(node, leading);
  else replyAccepted(node, pull.peer);
}

/** Installs the initial log of a new ballot, replacing the local entries after `from`. */
function replace(node: PaxosNode, pull: Pull): void {
  assertPromised(node, pull.ballot);
  invariant(pull.from >= node.decided, 'a decided entry is never replaced', { kept: pull.from, decided: node.decided });
  if (pull.snapshot === null) node.log.truncate(pull.from);
  else install(node, pull.snapshot);
  node.log.append(pull.entries);
  node.accepted = pull.ballot;
  node.acceptorDirty = true;
}

/** Extends a log of the same ballot. Entries that arrived during the download are kept. */
function catchUp(node: PaxosNode, pull: Pull): void {
  if (pull.snapshot !== null && pull.snapshot.index > node.log.length) install(node, pull.snapshot);
  const start = pull.snapshot?.index ?? pull.from;
  node.log.append(pull.entries.slice(node.log.length - start));
}

function install(node: PaxosNode, snapshot: Snapshot): void {
  node.log.reset(snapshot.index);
  node.snapshot = snapshot;
  node.snapshotDirty = true;
  decide(node, snapshot.index);
  node.installWanted = snapshot.index > Math.max(node.applied, node.delivered);
  node.delivered = snapshot.index;
  node.sessions = decodePayload(snapshot.payload)!.sessions;
  resolveCovered(node);
}

/**
 * Snapshots `state`, the application state at decision `index`, and trims the log. If the snapshot exceeds
 * `maxSnapshotBytes`, the log is kept: peers would reject the snapshot and could never catch up or lead.
 */
export function compact(node: PaxosNode, index: number, state: Uint8Array): void {
  if (index <= node.snapshot.index || index > node.delivered || node.log.at(index)?.kind !== 'append') return;
  const payload = encodePayload(node.sessions, index, state);
  node.sessions.forgetBefore(index);
  node.stateTooLarge = payload.length > node.settings.maxSnapshotBytes;
  if (node.stateTooLarge) return;
  node.snapshot = { index, payload };
  node.snapshotDirty = true;
  if (node.served !== null && node.now >= node.served.until) node.served = null;
  node.log.trim(index, bytesToRetain(node));
}

function joined(chunks: readonly Uint8Array[], total: number): Uint8Array {
  const writer = new ByteWriter(total);
  for (const chunk of chunks) writer.raw(chunk);
  return writer.finish();
}

/**
 * Adopts a log once a read quorum has promised. Among the promises, the longest log of the highest accepted ballot
 * contains every decided entry (section 4.2 of the paper).
 */
export function tryAdopt(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'prepare' || node.pull !== null || !isAcceptorDurable(node)) return;
  if (leading.promises.size + 1 < node.settings.readQuorum) return;
  let best: { readonly pid: NodeId; readonly accepted: Ballot; readonly length: number } = {
    pid: node.self,
    accepted: node.accepted,
    length: node.log.length,
  };
  for (const [pid, { accepted, length }] of leading.promises) {
    const order = compareBallots(accepted, best.accepted);
    if (order > 0 || (order === 0 && length > best.length)) best = { pid, accepted, length };
  }
  leading.adopted = { from: best.accepted, length: best.length };
  if (best.pid === node.self) adopt(node, leading);
  else {
    // Undecided local entries can be kept only if both logs were accepted in the same ballot.
    const from = sameBallot(best.accepted, node.accepted) ? node.log.length : node.decided;
    startPull(node, { peer: best.pid, ballot: leading.ballot, from, to: best.length }, []);
    yieldIfBehind(node);
  }
}
