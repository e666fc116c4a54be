import type { Micros, NodeId } from '@hypersync/interface';
import { MAX_BUNDLES, MAX_EVIDENCE } from '../chain/block.ts';
import { expireTimeouts, progress, startRound } from './algorithm.ts';
import { sendVotes } from './voting.ts';
import { encodeMessage } from '../messages.ts';
import { emptyAt, mayPropose, propose, sendProposal } from './proposing.ts';
import type { State } from '../state.ts';
import { timeoutPropose, timeoutVote } from './timeouts.ts';

/**
 * Runs the rules and timers of the current height. An idle replica sends only heartbeats. Round 0 starts when there is
 * an undecided bundle, pending evidence or a message for this height.
 *
 * A proposer with nothing to propose waits for half of timeoutPropose. After a quarter of it, the other validators
 * forward their pending bundles to the proposer. So an operation is decided even if a faulty origin sent it to only a
 * few validators.
 */
export function runTimers(s: State): void {
  begin(s);
  progress(s);
  expireTimeouts(s);
  if (mayPropose(s)) propose(s);
  progress(s);
  forwardToProposer(s);
  relayPol(s);
  resend(s);
  catchUp(s);
}

function catchUp(s: State): void {
  if (s.lag === null || s.now < s.lag.at) return;
  if (s.lag.height === s.instance.height) sendStatus(s, s.lag.from);
  s.lag = null;
}

function hasWork(s: State): boolean {
  return s.pool.size > 0 || s.evidence.size > 0 || s.instance.hasMessages;
}

function begin(s: State): void {
  if (s.instance.step !== 'new-height' || s.now < s.restUntil || !mayBegin(s)) return;
  startRound(s, 0);
}

function mayBegin(s: State): boolean {
  return s.ledger.sealed === null && !s.broken && hasWork(s);
}

function forwardAt(s: State): Micros | null {
  const { instance: i } = s;
  if (i.step !== 'propose' || i.forwarded || i.proposer(i.round) === s.setup.self || i.proposals.has(i.round))
    return null;
  return i.startedAt + timeoutPropose(s.setup.config, i.round) / 4;
}

function forwardToProposer(s: State): void {
  const at = forwardAt(s);
  if (at === null || s.now < at) return;
  s.instance.forwarded = true;
  const proposer = s.instance.proposer(s.instance.round);
  const limits = { bytes: s.setup.config.maxBlockBytes, count: MAX_BUNDLES };
  const bundles = s.pool.select(limits, new Set(), s.instance.height);
  const { table } = s.setup;
  if (bundles.length > 0) s.fx.send(proposer, encodeMessage({ t: 'bundles', bundles }, table), { lane: 'bulk' });
  if (s.evidence.size === 0) return;
  s.fx.send(proposer, encodeMessage({ t: 'evidence', proofs: [...s.evidence.values()].slice(0, MAX_EVIDENCE) }, table));
}

/**
 * Broadcasts this round's proof of lock, which a faulty voter may have completed for us alone. The paper's gossip
 * property requires all validators to have it before the next round ends. It is delayed briefly, because it is
 * unnecessary if this round decides.
 */
function relayPol(s: State): void {
  const { instance: i } = s;
  if (i.relayPolAt === null || s.now < i.relayPolAt) return;
  i.relayPolAt = null;
  sendPol(s, i.round);
}

function sendPol(s: State, round: number): void {
  const pol = s.instance.votes.pol(round);
  if (pol === null) return;
  s.fx.send('all', encodeMessage({ t: 'certificates', certificates: [pol] }, s.setup.table));
}

/** Retransmits our votes and proposal for this round, and the proof of lock of our valid value. */
function resend(s: State): void {
  const { instance: i } = s;
  if (i.resendAt === null || s.now < i.resendAt) return;
  i.resendAt = s.now + 2 * timeoutVote(s.setup.config, i.round);
  const { self, table } = s.setup;
  const own = (['prevote', 'precommit'] as const).map((type) => i.votes.cast(type, i.round, self));
  const votes = own.filter((cast) => cast !== undefined);
  if (votes.length > 0) sendVotes(s, votes, 0); // Counted votes are already durable.
  if (i.valid.round >= 0) sendPol(s, i.valid.round);
  const proposal = i.proposals.get(i.round);
  if (proposal !== undefined && i.proposer(i.round) === self) {
    const silent = table.ids.filter((id) => id !== self && i.votes.cast('prevote', i.round, id) === undefined);
    for (const id of silent) sendProposal(s, i.round, proposal, i.proposalToken, id);
  }
  sendStatus(s);
}

/** Tells one peer, or all of them, which blocks and votes we have. A broadcast postpones the next heartbeat. */
export function sendStatus(s: State, to: NodeId = 'all'): void {
  const { height, id } = s.chain;
  const { round, votes } = s.instance;
  const [prevotes, precommits] = [votes.voters('prevote', round), votes.voters('precommit', round)];
  const status = { t: 'status', height, id, round, prevotes, precommits, asks: to !== 'all' } as const;
  s.fx.send(to, encodeMessage(status, s.setup.table));
  if (to === 'all') s.heartbeatAt = s.now + s.setup.config.heartbeatMs * 1000;
}

/** Returns the earliest time at which `runTimers` has work to do, or null. */
export function nextTimerDeadline(s: State): Micros | null {
  const { instance: i } = s;
  if (s.ledger.sealed !== null || s.broken) return s.lag?.at ?? null;
  const times = i.step === 'new-height' ? [mayBegin(s) ? Math.max(s.now, s.restUntil) : null] : roundTimes(s);
  const wanted = [...times, s.lag?.at ?? null].filter((time) => time !== null);
  return wanted.length === 0 ? null : Math.min(...wanted);
}

/** Returns when to fetch this round's proposed block if it is still incomplete, or null. */
function fetchTime(s: State): Micros | null {
  const { instance: i } = s;
  const proposal = i.proposals.get(i.round);
  if (proposal === undefined || i.step !== 'propose' || i.values.has(proposal.key)) return null;
  return proposal.fetchAt > s.now ? proposal.fetchAt : null;
}

function roundTimes(s: State): (Micros | null)[] {
  const { instance: i } = s;
  return [
    i.step === 'propose' ? i.timeoutPropose : null,
    i.step === 'prevote' ? i.timeoutPrevote : null,
    i.timeoutPrecommit,
    i.relayPolAt,
    i.resendAt,
    forwardAt(s),
    mayPropose(s) && s.now < emptyAt(s) ? emptyAt(s) : null,
    fetchTime(s),
  ];
}
