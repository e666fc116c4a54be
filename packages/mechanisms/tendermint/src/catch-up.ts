import type { NodeId } from '@hypersync/interface';
import { hashKey } from '@hypersync/consensus-kit';
import { report } from './evidence-pool.ts';
import type { Block } from './chain/block.ts';
import { addCertificate } from './rounds/voting.ts';
import { snapshots } from './checkpointing.ts';
import { decide } from './rounds/deciding.ts';
import { encodeMessage, MAX_CERTIFICATES, MAX_DECIDED, MAX_VOTES, type Decided, type Message } from './messages.ts';
import { sendStatus } from './rounds/timers.ts';
import type { State } from './state.ts';
import { timeoutVote } from './rounds/timeouts.ts';
import { signersOf, type Certificate } from './chain/vote.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

/** Limits for one reply, which keep it below the maximum message size and the receiver's verification queue. */
const ANSWER_BYTES = 2.5 * 1024 * 1024;
const ANSWER_SIGNATURES = 1024;
/** Estimated size of an encoded commit: a fixed part, and a part for each vote. */
const COMMIT_BYTES = 128;
const VOTE_BYTES = 80;
/** Approximate number of peers that answer a broadcast status. */
const RESPONDERS = 8;

function reply(s: State, peer: NodeId, message: Message): void {
  s.served.answer(s.fx, peer, s.now, () => encodeMessage(message, s.setup.table));
}

/**
 * Handles a peer's status: sends the votes or blocks it lacks, or our own status if it is ahead. A peer that decided a
 * different block gets our commit for that height, which shows it the fork.
 */
export function onStatus(s: State, from: NodeId, status: Of<'status'>): void {
  const { height, id } = status;
  if (hasDecidedOtherBlock(s, height, id))
    return reply(s, from, { t: 'certificates', certificates: [s.log.at(height)!.commit] });
  if (height > s.chain.height) return replyWithStatus(s, from);
  if (height === s.chain.height) return sendMissingVotes(s, from, status);
  if (!status.asks && !takeTurn(s)) return;
  if (height < s.log.base) return snapshots.offer(s, from, height);
  const blocks = decidedFrom(s, height + 1);
  if (blocks.length > 0) reply(s, from, { t: 'decided', blocks });
}

/**
 * Sends a peer at our height the votes of its round that it lacks, including other validators' votes. This provides the
 * paper's gossip property: what one correct node receives, all receive, even if the voter has since failed.
 */
function sendMissingVotes(s: State, from: NodeId, { round, prevotes, precommits, asks }: Of<'status'>): void {
  const { instance: i } = s;
  if (round > i.round || i.step === 'new-height') return;
  const relays = asks || takeTurn(s);
  const votes = [...i.votes.ofRound(round)].filter(({ voter, vote }) => {
    const known = (vote.type === 'prevote' ? prevotes : precommits).has(voter);
    return !known && voter !== from && (relays || voter === s.setup.self);
  });
  if (votes.length > 0) reply(s, from, { t: 'votes', votes: votes.slice(0, MAX_VOTES) });
}

/**
 * Counts a turn and returns whether it is this node's to answer a broadcast status. Taking turns limits
 * duplicates in a large cluster.
 */
function takeTurn(s: State): boolean {
  const { ids } = s.setup.table;
  s.turn++;
  return (ids.indexOf(s.setup.self) + s.turn) % Math.ceil(ids.length / RESPONDERS) === 0;
}

function hasDecidedOtherBlock(s: State, height: number, id: Uint8Array): boolean {
  const ours = s.log.at(height);
  return ours !== undefined && ours.block.key !== hashKey(id);
}

/** Sends our status to a peer that is ahead, subject to a rate limit. */
function replyWithStatus(s: State, peer: NodeId): void {
  if (s.now - (s.statusRepliedAt.get(peer) ?? -Infinity) < timeoutVote(s.setup.config, 0) / 2) return;
  s.statusRepliedAt.set(peer, s.now);
  sendStatus(s, peer);
}

function decidedFrom(s: State, first: number): Decided[] {
  const blocks: Decided[] = [];
  let [bytes, signatures] = [0, 0];
  for (let height = first; blocks.length < MAX_DECIDED; height++) {
    const entry = s.log.at(height);
    if (entry === undefined) break;
    bytes += entry.block.size + entry.commit.votes.length * VOTE_BYTES + COMMIT_BYTES;
    signatures += entry.commit.votes.length;
    if (blocks.length > 0 && (bytes > ANSWER_BYTES || signatures > ANSWER_SIGNATURES)) break;
    blocks.push({ block: entry.block, commit: entry.commit });
  }
  return blocks;
}

/**
 * Applies decided blocks with verified signatures in order, checking each commit against its height's validator set.
 */
export function onDecided(s: State, from: NodeId, { blocks }: Of<'decided'>): void {
  for (const { block, commit } of blocks) {
    const { instance: i } = s;
    const fits = block.header.height === i.height && commit.height === i.height && commit.key === block.key;
    if (!fits || commit.type !== 'precommit' || !i.votes.isCertified(commit)) continue;
    if (s.ledger.sealed !== null || s.broken || s.chain.blockProblem(block) !== null) return;
    addCertificate(s, commit);
    decide(s, { block, commit });
  }
  // The peer may have more blocks than fit in one reply.
  if (blocks.length > 1 && s.chain.height === blocks.at(-1)!.block.header.height) sendStatus(s, from);
}

/**
 * Fetches a missing block that a proposal or certificate of this height refers to, trying its proposer or signers in
 * turn.
 */
export function fetchMissing(s: State): void {
  const wanted = missingBlock(s);
  if (wanted === null) {
    s.fetch = null;
    return;
  }
  if (s.fetch !== null && s.fetch.key === wanted.key && s.now < s.fetch.until) return;
  const attempt = s.fetch?.key === wanted.key ? s.fetch.attempt + 1 : 0;
  s.fetch = { key: wanted.key, attempt, until: s.now + timeoutVote(s.setup.config, 0) };
  const holders = wanted.holders.filter((id) => id !== s.setup.self);
  const penalty = new Map(holders.map((id) => [id, s.guard.penaltyOf(s.now, id)]));
  holders.sort((a, b) => penalty.get(a)! - penalty.get(b)!);
  const peer = holders[attempt % holders.length];
  if (peer === undefined) return;
  s.fx.send(peer, encodeMessage({ t: 'fetch', height: s.instance.height, id: wanted.id }, s.setup.table));
}

interface Missing {
  readonly key: string;
  readonly id: Uint8Array;
  readonly holders: NodeId[];
}

function missingBlock(s: State): Missing | null {
  if (s.ledger.sealed !== null || s.broken) return null;
  const { instance: i } = s;
  for (const certificate of [i.votes.commit, i.votes.pol(i.round)]) {
    if (certificate === null || i.values.has(certificate.key)) continue;
    return { key: certificate.key, id: certificate.id, holders: signersOf(certificate) };
  }
  const proposal = i.proposals.get(i.round);
  if (proposal === undefined || i.step !== 'propose' || i.values.has(proposal.key) || s.now < proposal.fetchAt)
    return null;
  return { key: proposal.key, id: proposal.id, holders: [proposal.proposer] };
}

/** Replies with the decided blocks from `height` on, or else with the requested block of the current height. */
export function onFetch(s: State, from: NodeId, { height, id }: Of<'fetch'>): void {
  const key = hashKey(id);
  const decided = s.log.at(height);
  if (decided !== undefined) return reply(s, from, { t: 'decided', blocks: decidedFrom(s, height) });
  const block: Block | undefined = height === s.instance.height ? s.instance.values.get(key) : undefined;
  if (block !== undefined) reply(s, from, { t: 'block', block });
}

/** Handles a verified certificate for the current height, or one that conflicts with a decided height. */
export function onCertificate(s: State, certificate: Certificate): void {
  if (certificate.height === s.instance.height) return addCertificate(s, certificate);
  const votes = s.past.get(certificate.height);
  for (const found of votes?.learn(certificate, certificate.round) ?? []) report(s, found);
  const decided = s.log.at(certificate.height);
  if (decided === undefined || certificate.type !== 'precommit' || decided.commit.key === certificate.key) return;
  // Old validator sets are not kept, so all members are weighed instead. Over 2/3 of them need not be a quorum of that
  // height, but they share a correct validator with each of its quorums, as only proven offenders leave the set.
  const table = votes?.validators.table ?? s.setup.table;
  if (table.hasByzantineQuorum(signersOf(certificate))) onFork(s, decided, certificate);
}

/**
 * Handles two conflicting commits at one height, which require at least 1/3 of the weight to be faulty. Stops signing
 * and broadcasts that height's certificates and votes, so that nodes on both sides can identify the offenders.
 */
function onFork(s: State, decided: Decided, rival: Certificate): void {
  s.stopSigning();
  if (s.forkShown) return;
  s.forkShown = true;
  const { table } = s.setup;
  const certificates = [decided.commit, rival];
  const votes = s.past.get(rival.height);
  if (votes !== undefined) certificates.push(...[...votes.certificates()].slice(0, MAX_CERTIFICATES - 2));
  s.fx.send('all', encodeMessage({ t: 'certificates', certificates }, table), { lane: 'bulk' });
  const heard = [...(votes?.all() ?? [])].slice(-MAX_VOTES);
  if (heard.length > 0) s.fx.send('all', encodeMessage({ t: 'votes', votes: heard }, table), { lane: 'bulk' });
}
