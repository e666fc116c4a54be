import { hashKey } from '@hypersync/consensus-kit';
import type { Micros, NodeId } from '@hypersync/interface';
import { becomeStable } from '../checkpointing.ts';
import { executeReady, hasBatch, plannedDigest } from '../executing.ts';
import { sendAccount } from '../forensics.ts';
import { admitRequest, retryIncompleteBatches } from '../normal-case.ts';
import { snapshots } from './snapshots.ts';
import type { State } from '../state.ts';
import { considerNewView } from '../views/view-change-handlers.ts';
import { extendChain, NULL_KEY, type Batch } from '../wire/batch.ts';
import { encodeMessage, MAX_DIGESTS, type Message } from '../wire/messages.ts';
import type { Certificate, Commit } from '../wire/statements.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

const MIB = 1024 * 1024;
/** Size limit for the batches in a DATA message. One more batch of maximum size must still fit in a message. */
const ANSWER_BYTES = 1.5 * MIB;
/** Maximum number of batches requested at once. */
const FETCH_AHEAD = 256;
/** Maximum number of signatures in the commit certificates of a META-DATA message. The receiver verifies each. */
const MAX_COMMIT_VOTES = 4096;
/** Maximum fetch timeout, in units of `retransmitMs`. */
const MAX_FETCH_TIMEOUT = 16;

function reply(s: State, peer: NodeId, message: Message): void {
  s.served.answer(s.fx, peer, s.now, () => encodeMessage(message, s.setup.shape));
}

/**
 * Sends a lagging peer a stable checkpoint and the digests after sequence number `executed`. The digests end at a
 * checkpoint if one is within reach, so that the peer can verify them. Otherwise, with `Shape.proves`, it sends commit
 * certificates. If the digests are truncated, the snapshot is offered.
 */
export function sendMetaData(s: State, peer: NodeId, executed: number): void {
  const isTruncated = executed < s.log.floor;
  if (isTruncated) snapshots.offer(s, peer, executed);
  const near = isTruncated ? null : s.log.proofAbove(executed, MAX_DIGESTS);
  const proof = near ?? s.stable;
  if (s.setup.shape.proves && near === null) {
    const commits = commitsAfter(s, executed);
    return reply(s, peer, { t: 'META-DATA', proof, first: executed + 1, digests: [], commits });
  }
  const reach = isTruncated ? executed : (near?.statement.number ?? s.executed);
  const end = Math.min(reach, executed + MAX_DIGESTS);
  const digests: Uint8Array[] = [];
  for (let number = executed + 1; number <= end; number++) digests.push(s.log.at(number)!.batch.digest);
  reply(s, peer, { t: 'META-DATA', proof, first: executed + 1, digests });
}

/** Returns the commit certificates of as many consecutive batches after `executed` as fit in a message. */
function commitsAfter(s: State, executed: number): Certificate<Commit>[] {
  const { table, window } = s.setup.shape;
  const most = Math.min(window, Math.ceil(MAX_COMMIT_VOTES / table.size));
  const commits: Certificate<Commit>[] = [];
  while (commits.length < most) {
    const commit = s.log.at(executed + 1 + commits.length)?.commit;
    if (commit == null) break;
    commits.push(commit);
  }
  return commits;
}

/**
 * Keeps META-DATA that has a newer checkpoint, or batches that this replica needs next. All peers answer a STATUS, so
 * the certificates of only one are verified at a time.
 */
export function filterMetaData(s: State, message: Of<'META-DATA'>): Of<'META-DATA'> | null {
  const { proof, first, digests } = message;
  const isNeeded = plannedDigest(s, s.executed + 1) === null;
  const takesCommits = isNeeded && !s.checkingCommits && first <= s.executed + 1;
  const commits = takesCommits ? (message.commits ?? []).slice(s.executed + 1 - first) : [];
  const hasBatches = commits.length > 0 || (isNeeded && first + digests.length - 1 > s.executed);
  return proof.statement.number > s.slots.low || hasBatches ? { ...message, commits } : null;
}

/**
 * Handles META-DATA with verified certificates. Its digests are accepted if they extend our hash chain to that of the
 * checkpoint. Without `Shape.proves`, they may also extend it to one that over 1/3 of the weight reports. Such reports
 * are not signed, so they can cause a fork that leaves no proof.
 */
export function onMetaData(s: State, from: NodeId, { proof, first, digests, commits = [] }: Of<'META-DATA'>): void {
  becomeStable(s, proof);
  if (commits[0] !== undefined) {
    s.plan = { first: commits[0].statement.number, digests: commits.map(({ statement }) => statement.digest), commits };
    return executeReady(s);
  }
  const end = first + digests.length - 1;
  const start = s.log.chainAt(first - 1);
  if (end <= s.executed || start === undefined) return;
  const chain = hashKey(digests.reduce(extendChain, start));
  const { number, digest } = proof.statement;
  if (end === number && chain !== hashKey(digest)) return sendAccount(s, from);
  if (end !== number && (s.setup.shape.proves || !isExecutedByHonestPeer(s, end, chain))) return;
  s.plan = { first, digests, commits };
  executeReady(s);
}

/**
 * Returns whether over 1/3 of the weight, and therefore an honest replica, reports having executed exactly this log.
 */
function isExecutedByHonestPeer(s: State, number: number, chain: string): boolean {
  const matching = [...s.peerProgress].filter(([, peer]) => peer.executed === number && hashKey(peer.chain) === chain);
  return s.setup.table.hasOneThird(matching.map(([id]) => id));
}

/** Returns the keys of the batches that this replica needs, most urgent first. */
function missingBatchKeys(s: State): string[] {
  const keys: string[] = [];
  const need = (key: string): void => {
    if (!hasBatch(s, key)) keys.push(key);
  };
  for (const key of s.chosen) need(key);
  for (let number = s.executed + 1; keys.length < FETCH_AHEAD; number++) {
    const committed = s.slots.peek(number)?.committed;
    const planned = plannedDigest(s, number);
    if (committed != null) need(committed.key);
    else if (planned !== null) need(hashKey(planned));
    else if (number > s.slots.high) break;
  }
  for (const [number, since] of s.awaiting) {
    const accepted = s.slots.peek(number)?.accepted;
    const mayStillArrive = accepted?.ids != null && s.now < since + fetchDelay(s);
    if (accepted != null && !mayStillArrive && keys.length < FETCH_AHEAD) need(accepted.key);
  }
  return keys;
}

/** Returns how long to wait before fetching a batch, because a PRE-PREPARE can overtake the requests that it lists. */
function fetchDelay(s: State): number {
  const retransmit = s.setup.config.retransmitMs * 1000;
  return Math.max(retransmit / 2, Math.min(s.primaryMonitor.typical, 4 * retransmit));
}

/** Returns when the next incomplete batch should be fetched, or null if there is none. */
export function bodyDeadline(s: State): number | null {
  const times = [...s.awaiting.values()].map((since) => since + fetchDelay(s)).filter((time) => time > s.now);
  return times.length === 0 ? null : Math.min(...times);
}

/** Fetches missing batches, trying one peer at a time. */
export function fetchMissing(s: State): void {
  if (s.plan !== null && s.plan.first + s.plan.digests.length <= s.executed + 1) s.plan = null;
  const isSettled = s.plan === null && s.awaiting.size === 0 && s.chosen.length === 0;
  if (isSettled && s.fetched.size > 0 && s.executed >= s.slots.low) s.fetched.clear();
  if (isSettled && s.slots.peek(s.executed + 1)?.committed == null) {
    s.fetch = null;
    return;
  }
  const keys = missingBatchKeys(s);
  const [key] = keys;
  if (key === undefined) {
    s.fetch = null;
    return;
  }
  const isRepeated = s.fetch?.key === key;
  if (s.checking || (isRepeated && s.now < fetchDeadline(s)!)) return;
  let { attempt, patience } = s.fetch ?? { attempt: 0, patience: minFetchTimeout(s) };
  if (isRepeated) [attempt, patience] = [attempt + 1, Math.min(2 * patience, maxFetchTimeout(s))];
  const peer = sourceOf(s, attempt);
  if (peer === null) return;
  s.fetch = { key, peer, asked: s.now, attempt, patience };
  const digests = keys.map(digestOfKey);
  s.fx.send(peer, encodeMessage({ t: 'FETCH', digests }, s.setup.shape));
}

const minFetchTimeout = (s: State): Micros => s.setup.config.retransmitMs * 1000;
const maxFetchTimeout = (s: State): Micros => MAX_FETCH_TIMEOUT * minFetchTimeout(s);

/** Returns when the outstanding fetch times out, or null if there is none. */
export function fetchDeadline({ fetch }: State): Micros | null {
  return fetch === null ? null : fetch.asked + fetch.patience;
}

/** Chooses the peer for a fetch attempt: the primary first, then the others, with suspected peers last. */
function sourceOf(s: State, attempt: number): NodeId | null {
  const primary = s.primaryOf(s.view);
  const peers = s.setup.table.ids.filter((id) => id !== s.setup.self);
  const rank = (id: NodeId): number => (s.guard.standingOf(s.now, id) === 'trusted' ? 0 : 2) + (id === primary ? 0 : 1);
  peers.sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
  return peers[attempt % Math.max(1, peers.length)] ?? null;
}

function digestOfKey(key: string): Uint8Array {
  return Uint8Array.from({ length: 32 }, (_, i) => Number.parseInt(key.slice(2 * i, 2 * i + 2), 16));
}

/** Replies with as many of the requested batches as are available and fit in a message. */
export function onFetch(s: State, from: NodeId, { digests }: Of<'FETCH'>): void {
  if (s.served.isSpent(from, s.now)) return;
  const batches: Batch[] = [];
  let bytes = 0;
  for (const digest of digests) {
    const batch = s.batches.get(hashKey(digest));
    if (batch === undefined || batch.key === NULL_KEY) continue;
    if (bytes > 0 && bytes + batch.size > ANSWER_BYTES) break;
    bytes += batch.size;
    batches.push(batch);
  }
  if (batches.length > 0) reply(s, from, { t: 'DATA', batches });
}

/** Keeps only the batches that we requested from this peer, so that no peer can make us verify or store others. */
export function filterData(s: State, from: NodeId, { batches }: Of<'DATA'>): Of<'DATA'> | null {
  if (s.checking || s.fetch?.peer !== from) return null;
  const wanted = new Set(missingBatchKeys(s));
  const useful = batches.filter(({ key }) => wanted.has(key));
  return useful.length === 0 ? null : { t: 'DATA', batches: useful };
}

/**
 * Adapts the fetch timeout. Only a reply with the most urgent batch counts, or a Byzantine peer could prolong the fetch
 * forever.
 */
function adaptFetchTimeout(s: State, answer: readonly Batch[]): void {
  const { fetch } = s;
  if (fetch === null || !answer.some(({ key }) => key === fetch.key)) return;
  const took = s.now - fetch.asked;
  const patience = Math.min(Math.max(minFetchTimeout(s), 2 * took), maxFetchTimeout(s));
  // Move on from a slow peer, which may be slow on purpose.
  s.fetch = { ...fetch, patience, attempt: fetch.attempt + (took > minFetchTimeout(s) ? 1 : 0) };
}

/** Stores the fetched batches that are still missing, and continues with whatever waited for them. */
export function onData(s: State, { batches }: Of<'DATA'>): void {
  adaptFetchTimeout(s, batches);
  const wanted = new Set(missingBatchKeys(s));
  for (const batch of batches) {
    if (!wanted.has(batch.key)) continue;
    s.fetched.set(batch.key, batch);
    for (const bundle of batch.bundles) admitRequest(s, bundle);
  }
  retryIncompleteBatches(s);
  considerNewView(s);
  executeReady(s);
}
