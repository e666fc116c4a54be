/** @file The leader's side of log replication: appends, heartbeats and the commit index. */
import { withOneMore } from '@hypersync/consensus-kit';
import type { Micros, NodeId } from '@hypersync/interface';
import { idleHeartbeatInterval } from './config.ts';
import { quorumValue } from './configuration.ts';
import { newEntry, sizeOfEntry, type Entry, type EntryFields } from './entry.ts';
import { release, releaseDeadline, withFastest } from './fanout.ts';
import { stamp } from './lease.ts';
import { encodeMessage, type AppendMessage, type AppendReply } from './messages.ts';
import { enqueueMessage, send, type RaftNode } from './node.ts';
import { acknowledge, probeFrom, type Progress } from './progress.ts';
import { onSnapshotInstalled, resendChunk, startTransfer } from './snapshots.ts';

/**
 * How long a commit notice waits for an append to carry it. This exceeds a busy client's time between proposals, yet
 * adds little delay for watchers.
 */
const NOTICE_DELAY: Micros = 5_000;

/** Appends an entry of the current term to the leader's log. */
export function appendOwn(node: RaftNode, fields: EntryFields): void {
  const { earliest, latest } = stamp(node);
  const entry = newEntry(node.term, fields, earliest, latest);
  node.log.append([entry]);
  node.uncommittedBytes += sizeOfEntry(entry);
  if (entry.kind === 'stop') node.stopInLog = true;
  node.heartbeatAt = Math.min(node.heartbeatAt, node.now + node.settings.heartbeatInterval);
  const proposer = node.progress.get(entry.proposer);
  if (proposer !== undefined) proposer.proposed = node.log.lastIndex;
  node.unreleasedBytes += sizeOfEntry(entry);
  if (entry.kind !== 'append' || node.unreleasedBytes >= node.settings.maxAppendBytes) releaseEntries(node);
}

/** Lets every follower have the whole log in this step. */
export function releaseEntries(node: RaftNode): void {
  node.entryFanout = release(node, node.entryFanout, node.log.lastIndex);
  node.unreleasedBytes = 0;
}

/**
 * Sends periodic heartbeats, and probes stalled followers with an empty append. Entries are resent only if the follower
 * rejects the probe, which avoids adding load to a slow link.
 */
export function heartbeat(node: RaftNode): void {
  let isIdle = node.leaderReads.size === 0;
  for (const p of node.progress.values()) {
    sendHeartbeat(node, p);
    if (p.mode === 'snapshot') resendChunk(node, p);
    else if (p.match === p.matchAtTick && (p.probed || p.inflight.length > 0)) sendAppend(node, p, [], null);
    isIdle &&= p.matchAtTick === node.log.lastIndex;
    p.matchAtTick = p.match;
  }
  node.heartbeatAt = node.now + (isIdle ? idleHeartbeatInterval(node.settings) : node.settings.heartbeatInterval);
}

/** Sends a heartbeat. The commit index is capped at the follower's `match`, because its log may diverge after that. */
export function sendHeartbeat(node: RaftNode, p: Progress): void {
  p.told = Math.min(p.match, node.commit);
  p.roundSent = node.round;
  send(node, p.peer, { type: 'heartbeat', term: node.term, commit: p.told, round: node.round }, 'none');
}

/**
 * Sends missing entries, within the in-flight limits, to the fastest followers and to those that wait for them. The
 * others get them when they are released. The commit index normally travels with the next append. A separate commit
 * notice is sent only if the follower is waiting for it or after `NOTICE_DELAY`.
 */
export function replicate(node: RaftNode): void {
  const { lastIndex } = node.log;
  if (node.now >= releaseDeadline(node.entryFanout, lastIndex)) releaseEntries(node);
  const { fastest, released } = node.entryFanout;
  let last: Sent | null = null;
  const isDue = node.now >= node.noticeAt;
  let allKnow = true;
  for (const p of node.progress.values()) {
    const isHeld =
      p.next <= lastIndex && p.next > Math.max(released, p.awaits, p.proposed) && !fastest.includes(p.peer);
    if (p.next <= lastIndex && !isHeld) last = sendMissingEntries(node, p, last);
    const known = Math.min(p.match, node.commit);
    const isAwaited = p.told < p.awaits;
    if (known <= p.told || (isHeld && !isAwaited)) continue;
    if (isDue || isAwaited) {
      p.told = known;
      send(node, p.peer, { type: 'commit', term: node.term, commit: known }, 'none');
    } else allKnow = false;
  }
  if (allKnow) node.noticeAt = Number.POSITIVE_INFINITY;
  else if (node.noticeAt === Number.POSITIVE_INFINITY) node.noticeAt = node.now + NOTICE_DELAY;
}

/** Records which followers need a prompt commit notice: the proposer for a value, and all for any other entry. */
export function markCommitWaiters(node: RaftNode, { kind, proposer }: Entry, index: number): void {
  if (kind !== 'append') for (const p of node.progress.values()) p.awaits = index;
  else if (proposer !== node.self) awaitCommit(node, proposer, index);
}

/** Records that a follower waits for `index` to commit, so that it gets a commit notice without delay. */
export function awaitCommit(node: RaftNode, peer: NodeId, index: number): void {
  const p = node.progress.get(peer);
  if (p !== undefined) p.awaits = Math.max(p.awaits, index);
}

/** The append last sent in this step. The next follower usually needs the same entries, so its encoding is reused. */
interface Sent {
  readonly message: AppendMessage;
  readonly bytes: Uint8Array;
}

function sendMissingEntries(node: RaftNode, p: Progress, before: Sent | null): Sent | null {
  let last = before;
  const { maxAppendBytes, maxInflightAppends, maxInflightBytes } = node.settings;
  while (p.mode !== 'snapshot' && p.next <= node.log.lastIndex) {
    if (p.mode === 'probe' && p.probed) return last;
    if (p.inflight.length >= maxInflightAppends || p.inflightBytes >= maxInflightBytes) return last;
    if (p.next <= node.log.base.index) {
      startTransfer(node, p);
      return last;
    }
    const isNext = last !== null && last.message.prevIndex === p.next - 1;
    const entries = isNext ? last!.message.entries : node.log.slice(p.next, maxAppendBytes);
    last = sendAppend(node, p, entries, last);
    if (p.mode === 'probe') {
      p.probed = true;
      return last;
    }
    const bytes = entries.reduce((sum, entry) => sum + sizeOfEntry(entry), 0);
    p.next += entries.length;
    p.inflight = withOneMore(p.inflight, { last: p.next - 1, bytes });
    p.inflightBytes += bytes;
  }
  return last;
}

/** Sends AppendEntries in parallel with the leader's own disk write. Only acknowledgements wait (thesis 10.2.1). */
function sendAppend(node: RaftNode, p: Progress, entries: readonly Entry[], last: Sent | null): Sent | null {
  const prevIndex = p.next - 1;
  const prevTerm = node.log.termAt(prevIndex);
  if (prevTerm === undefined) {
    startTransfer(node, p);
    return last;
  }
  const commit = Math.min(node.commit, prevIndex + entries.length);
  p.told = Math.max(p.told, Math.min(p.match, commit));
  const message = { type: 'append', term: node.term, prevIndex, prevTerm, commit, entries } as const;
  const bytes = last !== null && isSame(last.message, message) ? last.bytes : encodeMessage(node.epoch, message);
  // Empty appends use the bulk lane too. On the control lane they would overtake earlier entries and be rejected.
  enqueueMessage(node, { to: p.peer, bytes, lane: 'bulk', gate: 'hard' });
  return { message, bytes };
}

function isSame(a: AppendMessage, b: AppendMessage): boolean {
  return a.entries === b.entries && a.commit === b.commit;
}

export function onAppendReply(node: RaftNode, from: NodeId, m: AppendReply): void {
  const p = node.progress.get(from);
  if (p === undefined) return;
  p.contactAt = node.now;
  if (m.index > node.log.lastIndex) {
    node.dropped++;
    return;
  }
  if (m.ok) {
    if (p.mode === 'snapshot' && m.index > p.match) onSnapshotInstalled(node, p);
    acknowledge(p, m.index);
    return;
  }
  // A rejection at or below `match` is stale.
  if (m.index <= p.match || p.mode === 'snapshot') return;
  if (p.mode === 'probe' && m.index !== p.next - 1) return;
  const agree = node.log.lastNotAfter(Math.min(m.hint, m.index - 1), m.hintTerm);
  probeFrom(p, agree + 1);
}

/**
 * Commits the highest index that is durable on a quorum, provided that its entry is from the current term. An earlier
 * term's entry can still be overwritten (section 5.4.2, figure 8), so it is only committed indirectly.
 */
export function advanceCommit(node: RaftNode): void {
  const before = node.commit;
  if (before === node.log.lastIndex) return;
  const onDisk = (id: NodeId): number =>
    id === node.self ? node.log.durableIndex : (node.progress.get(id)?.match ?? 0);
  const index = quorumValue(node.log.configuration, onDisk);
  if (index > node.commit && node.log.termAt(index) === node.term) node.commit = index;
  if (node.commit > before) node.entryFanout = withFastest(node, node.entryFanout, (p) => p.match >= index);
}
