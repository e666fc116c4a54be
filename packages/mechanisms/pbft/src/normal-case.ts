import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { reportContradiction, suspectContradiction } from './evidence.ts';
import { executeReady, keepBody } from './executing.ts';
import { tallyVotes, type Accepted, type Slot, type Vote } from './slots.ts';
import type { State } from './state.ts';
import { makeBatch, NULL_BATCH, type Batch } from './wire/batch.ts';
import { encodeMessage, type Message, type VoteMessage } from './wire/messages.ts';
import type { PrepareCertificate, PrepareVote } from './wire/prepare-certificate.ts';
import { encodeStatement, makeCertificate, NO_SIGNATURE, type Certificate, type Commit } from './wire/statements.ts';

type PrePrepare = Extract<Message, { t: 'PRE-PREPARE' }>;

/** The bytes charged to a voter's inbox quota while one of its votes is verified. */
const VOTE_BYTES = 160;

/**
 * Returns whether the primary has voted for a batch by proposing it. A NEW-VIEW has no signature for a single batch, so
 * with `Shape.proves` the primary votes for those batches with a PREPARE, like a backup.
 */
export function isPrimaryVoteImplied(s: State, { ids }: Accepted): boolean {
  return ids !== null || !s.setup.shape.proves;
}

/** Returns whether this replica is the primary and may assign the next sequence number. */
export function mayPropose(s: State): boolean {
  if (!s.isPrimary || !s.active || !s.maySign || s.ledger.sealed !== null) return false;
  if (s.resignation !== null || s.bootToken > s.fx.durable || !s.slots.isInWindow(s.assigned + 1)) return false;
  return s.assigned - Math.max(s.executed, s.slots.low) < s.flow.depth;
}

/** Primary only: proposes pending requests in as many batches as flow control allows. */
export function propose(s: State): void {
  const { maxBatch, maxBatchBytes, batchDelayMs } = s.setup.config;
  while (mayPropose(s)) {
    const bundles = s.pool.select({ bytes: maxBatchBytes, count: maxBatch }, s.inFlight, s.assigned);
    const mayWait = bundles.length > 0 && bundles.length < s.flow.batchSize && s.assigned > s.executed;
    if (mayWait) s.heldUntil ??= s.now + batchDelayMs * 1000;
    else s.heldUntil = null;
    if (bundles.length === 0 || (s.heldUntil !== null && s.now < s.heldUntil)) return;
    s.heldUntil = null;
    assign(s, bundles);
  }
}

/** Proposes the bundles at the next sequence number, or the null request if that slot's Q has no room for them. */
function assign(s: State, bundles: readonly SignedBatch[]): void {
  const number = ++s.assigned;
  const slot = s.slots.ensure(number)!;
  const candidate = makeBatch(bundles);
  const batch = slot.admits(candidate.key) ? candidate : NULL_BATCH;
  const { digest, key } = batch;
  accept(s, slot, {
    view: s.view,
    digest,
    key,
    ids: batch.bundles.map(({ id }) => id),
    signature: NO_SIGNATURE,
  });
  s.flow.proposed(number, s.now);
  s.outbox.push({ t: 'PRE-PREPARE', view: s.view, number, digest });
}

/**
 * Returns whether a PRE-PREPARE is worth verifying. It must be the primary's first for its sequence number, or conflict
 * with the accepted one and so be evidence.
 */
export function isPrePrepareWanted(s: State, from: NodeId, { view, number, digest, signature }: PrePrepare): boolean {
  // With channel authentication, signatures are not verified, so two bogus ones would be taken as proof of
  // equivocation.
  if (!s.signs && signature.length > 0) return refuse(s, from, 'malformed');
  if (view !== s.view || !s.active) return refuse(s, from, 'view');
  if (!s.slots.isInWindow(number)) return refuse(s, from, 'watermark');
  const accepted = s.slots.peek(number)?.accepted ?? null;
  const differs = accepted !== null && accepted.key !== hashKey(digest);
  if (from !== s.primaryOf(view)) return differs && accepted.signature.length > 0;
  if (number <= s.newViewHigh) return refuse(s, from, 'malformed');
  return accepted === null || differs;
}

function refuse(s: State, from: NodeId, reason: 'view' | 'watermark' | 'malformed'): false {
  s.drop(reason, from);
  return false;
}

/** Handles an authenticated PRE-PREPARE. Only the first one for a sequence number is accepted in each view. */
export function onPrePrepare(s: State, message: PrePrepare): void {
  const { view, number, digest, ids, signature } = message;
  const slot = s.slots.ensure(number);
  if (slot === null || view !== s.view || !s.active) return;
  const key = hashKey(digest);
  if (slot.accepted !== null) {
    if (slot.accepted.key !== key && slot.accepted.signature.length > 0)
      reportContradiction(s, s.primaryOf(view), { t: 'PRE-PREPARE', view, number }, slot.accepted, {
        digest,
        signature,
      });
    return;
  }
  if (!slot.admits(key)) return;
  accept(s, slot, { view, digest, key, ids, signature });
}

/** Accepts a PRE-PREPARE for this view. The slot becomes pre-prepared once all its requests are available. */
export function accept(s: State, slot: Slot, accepted: Accepted): void {
  slot.accepted = accepted;
  s.assigned = Math.max(s.assigned, slot.number);
  const batch = bodyOf(s, accepted);
  if (batch === null) s.awaiting.set(slot.number, s.now);
  else prePrepare(s, slot, batch);
}

/** Returns the batch if all its requests are available, otherwise null. */
function bodyOf(s: State, { key, ids }: Accepted): Batch | null {
  const known = s.batches.get(key) ?? s.fetched.get(key);
  if (known !== undefined) return known;
  if (ids === null) return null;
  const bundles: SignedBatch[] = [];
  for (const id of ids) {
    const bundle = s.pool.get(hashKey(id));
    if (bundle === undefined) return null;
    bundles.push(bundle);
  }
  return makeBatch(bundles);
}

/** Retries the accepted PRE-PREPAREs that were missing requests. Called when requests or batches arrive. */
export function retryIncompleteBatches(s: State): void {
  for (const number of s.awaiting.keys()) {
    const slot = s.slots.peek(number);
    const batch = slot?.accepted == null ? null : bodyOf(s, slot.accepted);
    if (slot !== undefined && batch !== null) prePrepare(s, slot, batch);
  }
}

/**
 * Marks a slot pre-prepared: persists its Q entry and batch, and on a backup sends PREPARE. An oversized batch is
 * ignored. A PRE-PREPARE lists only IDs, so the size is not known before all requests have arrived.
 */
function prePrepare(s: State, slot: Slot, batch: Batch): void {
  s.awaiting.delete(slot.number);
  if (batch.size > s.setup.config.maxBatchBytes) return;
  slot.batch = batch;
  keepBody(s, slot, batch);
  for (const { key } of batch.bundles) if (slot.number > s.executed) s.inFlight.add(key);
  slot.claimPrePrepared();
  s.writes.push(s.setup.journal.slot(slot));
  if (!(s.isPrimary && isPrimaryVoteImplied(s, slot.accepted!)) && s.maySign) {
    const { view, digest, key } = slot.accepted!;
    s.outbox.push({ t: 'PREPARE', view, number: slot.number, digest });
    // Our PREPARE counts at once, because the COMMIT that it leads to waits for the same write or a later one.
    slot.prepares.set(s.setup.self, { view, digest, key, signature: NO_SIGNATURE, state: 'good' });
  }
  progress(s, slot);
  // The COMMITs may have arrived before the batch did.
  if (slot.committed !== null) executeReady(s);
}

/** Adds a request with a verified signature to the pool. */
export function admitRequest(s: State, bundle: SignedBatch): void {
  if (s.pool.add(bundle, s.ledger)) s.primaryMonitor.arrived(s.now, bundle);
}

/** Records a peer's PREPARE or COMMIT. Its signature is verified later, and only if the vote is needed. */
export function onVote(s: State, from: NodeId, message: VoteMessage): void {
  const { view, number } = message;
  if (!s.slots.isInWindow(number)) return s.drop('watermark', from);
  const mayPrepare = s.setup.shape.proves || from !== s.primaryOf(view);
  if (message.t === 'PREPARE' && (view !== s.view || !mayPrepare)) return s.drop('view', from);
  const slot = s.slots.ensure(number)!;
  const votes = votesOf(slot, message);
  const earlier = votes.get(from);
  if (earlier !== undefined && earlier.view >= view) {
    if (earlier.view === view && earlier.key !== hashKey(message.digest))
      suspectContradiction(s, from, message, earlier, message);
    return;
  }
  if (message.t === 'PREPARE') shareConflictingPrePrepare(s, from, slot, message);
  countVote(s, from, message, s.signs ? 'held' : 'good');
}

/**
 * If a peer prepares a different digest, the primary may have equivocated. Sends it our signed PRE-PREPARE as evidence.
 */
function shareConflictingPrePrepare(s: State, to: NodeId, slot: Slot, { digest }: VoteMessage): void {
  const { accepted, number } = slot;
  if (accepted?.ids == null || accepted.signature.length === 0 || accepted.key === hashKey(digest)) return;
  const { view, ids, signature } = accepted;
  const message: PrePrepare = { t: 'PRE-PREPARE', view, number, ids, digest: accepted.digest, signature };
  s.fx.send(to, encodeMessage(message, s.setup.shape));
}

function votesOf(slot: Slot, { t }: Pick<VoteMessage, 't'>): Map<NodeId, Vote> {
  return t === 'PREPARE' ? slot.prepares : slot.commits;
}

/** Records a vote and advances its slot. */
export function countVote(s: State, voter: NodeId, message: VoteMessage, state: Vote['state']): void {
  const slot = s.slots.ensure(message.number);
  if (slot === null) return;
  const { view, digest, signature } = message;
  votesOf(slot, message).set(voter, { view, digest, key: hashKey(digest), signature, state });
  progress(s, slot, message);
}

/** Handles the result of verifying a vote's signature. */
export function voteVerified(s: State, voter: NodeId, message: VoteMessage, valid: boolean): void {
  const slot = s.slots.peek(message.number);
  if (slot === undefined) return;
  const vote = votesOf(slot, message).get(voter);
  if (vote?.view !== message.view || vote.key !== hashKey(message.digest) || vote.state !== 'asked') return;
  if (valid) vote.state = 'good';
  else votesOf(slot, message).delete(voter);
  progress(s, slot, message);
}

/**
 * Advances a slot to prepared, committed and executed, as far as its votes allow.
 * @param hint The vote that triggered the check, if any. A COMMIT selects the view and digest whose COMMITs are
 * counted, which may differ from those of the accepted PRE-PREPARE.
 */
export function progress(s: State, slot: Slot, hint?: VoteMessage): void {
  if (!slot.prepared && slot.accepted !== null && s.active) becomePrepared(s, slot, slot.accepted);
  if (slot.committed !== null) return;
  const candidate = hint?.t === 'COMMIT' ? hint : slot.accepted;
  if (candidate === null) return;
  const { view, digest } = candidate;
  becomeCommitted(s, slot, { view, digest, key: hashKey(digest) });
}

/** Sends COMMIT once the PRE-PREPARE and the matching PREPAREs represent over 2/3 of the weight. */
function becomePrepared(s: State, slot: Slot, accepted: Accepted): void {
  const { table } = s.setup;
  const isImplied = isPrimaryVoteImplied(s, accepted);
  // A faulty primary must not count twice.
  if (isImplied) slot.prepares.delete(s.primaryOf(accepted.view));
  const primary = isImplied ? table.weightOf(s.primaryOf(accepted.view)) : 0;
  const tally = tallyVotes(slot.prepares, accepted, table);
  if (!table.isByzantineQuorum(primary + tally.good))
    return verifyHeldVotes(s, slot.number, 'PREPARE', primary + tally.good + tally.asked, tally.held);
  if (slot.batch === null || !s.maySign) return;
  slot.prepared = true;
  s.highestPrepared = Math.max(s.highestPrepared, slot.number);
  if (s.setup.shape.proves) slot.prepareCertificate = prepareCertificate(s, slot, accepted);
  slot.claimPrepared();
  s.writes.push(s.setup.journal.slot(slot));
  const { view, digest } = accepted;
  s.outbox.push({ t: 'COMMIT', view, number: slot.number, digest });
}

/** Collects the verified votes for the accepted batch. Ours may not be signed yet, and our Q entry stands in for it. */
function prepareCertificate(s: State, slot: Slot, { view, digest, key, signature }: Accepted): PrepareCertificate {
  const votes: PrepareVote[] = signature.length > 0 ? [{ t: 'PRE-PREPARE', signer: s.primaryOf(view), signature }] : [];
  for (const [signer, vote] of slot.prepares) {
    if (signer !== s.setup.self && vote.state === 'good' && vote.view === view && vote.key === key)
      votes.push({ t: 'PREPARE', signer, signature: vote.signature });
  }
  return { claim: { number: slot.number, view, digest, key }, votes };
}

/** Commits a slot once over 2/3 of the weight sent matching COMMITs in one view, even if it is not prepared locally. */
function becomeCommitted(s: State, slot: Slot, what: { view: number; digest: Uint8Array; key: string }): void {
  const { table } = s.setup;
  const tally = tallyVotes(slot.commits, what, table);
  if (!table.isByzantineQuorum(tally.good)) {
    const held = tally.held.reduce((sum, [id]) => sum + table.weightOf(id), 0);
    const own = isOwnCommitPending(s, slot, what) ? table.weightOf(s.setup.self) : 0;
    const known = tally.good + tally.asked + own;
    if (table.isByzantineQuorum(known + held)) verifyHeldVotes(s, slot.number, 'COMMIT', known, tally.held);
    return;
  }
  const { view, key } = what;
  slot.committed = { view, key, commit: s.signs ? commitCertificate(slot, what) : null };
  executeReady(s);
}

function commitCertificate(
  slot: Slot,
  { view, digest, key }: { view: number; digest: Uint8Array; key: string },
): Certificate<Commit> {
  const good = [...slot.commits].filter(([, vote]) => vote.state === 'good' && vote.view === view && vote.key === key);
  const signatures = new Map(good.map(([id, vote]) => [id, vote.signature]));
  return makeCertificate({ t: 'COMMIT', view, number: slot.number, digest }, signatures);
}

/**
 * Returns whether our COMMIT is still being signed or fsynced. It will count, so no other vote is verified in its
 * place.
 */
function isOwnCommitPending(s: State, slot: Slot, { view, key }: { view: number; key: string }): boolean {
  return slot.prepared && slot.accepted?.view === view && slot.accepted.key === key && !slot.commits.has(s.setup.self);
}

/**
 * Verifies as many held votes as are still needed for a quorum.
 * @param weight The weight of the votes that are verified or being verified.
 */
function verifyHeldVotes(
  s: State,
  number: number,
  t: VoteMessage['t'],
  weight: number,
  held: readonly (readonly [NodeId, Vote])[],
): void {
  const { table } = s.setup;
  let sum = weight;
  for (const [voter, vote] of held) {
    if (table.isByzantineQuorum(sum)) return;
    const { view, digest, signature } = vote;
    const message: VoteMessage = { t, view, number, digest, signature };
    const tag = s.inbox.enter(voter, message, VOTE_BYTES);
    if (tag === null) continue;
    vote.state = 'asked';
    sum += table.weightOf(voter);
    const statement = { signer: voter, payload: encodeStatement(message), signature };
    const verdict = s.authenticator.verifyGroup(s.fx, voter, tag, [statement]);
    // A verdict that is not known at once arrives later as a `verified` input.
    if (verdict?.kind !== 'group') continue;
    s.inbox.leave(tag);
    if (!verdict.valid) s.drop('signature', voter);
    voteVerified(s, voter, message, verdict.valid);
  }
}
