import type { Block } from '../chain/block.ts';
import { castVote } from './voting.ts';
import { decide } from './deciding.ts';
import { assemble } from './proposal-handling.ts';
import type { State } from '../state.ts';
import { timeoutPropose, timeoutVote } from './timeouts.ts';
import { NIL, NO_ROUND } from '../chain/vote.ts';
import { isTimely } from '../wall-clock.ts';

/**
 * The rules of Algorithm 1 in Buchman, Kwon and Milosevic (2018). Each fires if its condition holds and returns whether
 * it did. Line numbers refer to the paper. Proposing (lines 14 to 19) is in `proposing.ts`, and idling between heights
 * is in `timers.ts`.
 */
const RULES: readonly ((s: State) => boolean)[] = [
  decideCommitted,
  skipRound,
  prevoteProposal,
  prevoteWithoutProposer,
  lockOrFollow,
  precommitNil,
  scheduleTimeouts,
  endUndecidableRound,
];

/** Maximum number of rounds skipped at one instant, which bounds the work that a claimed round number can cause. */
const MAX_ROUND_SKIP = 10_000;

/** Fires rules until none applies. */
export function progress(s: State): void {
  while (s.ledger.sealed === null && !s.broken && RULES.some((rule) => rule(s)));
}

/**
 * StartRound, lines 11 to 21. The proposer starts the timeout too, because its last sign state may forbid proposing
 * after a restart.
 */
export function startRound(s: State, round: number): void {
  const { instance: i } = s;
  i.enter(round, s.now);
  i.timeoutPropose = s.now + timeoutPropose(s.setup.config, round);
  s.guard.expect(s.now, i.proposer(round));
  i.resendAt ??= s.now + 2 * timeoutVote(s.setup.config, 0);
}

/** Lines 49 to 54: decides a value that has a commit in any round. */
function decideCommitted(s: State): boolean {
  const { instance: i, chain } = s;
  const { commit } = i.votes;
  const block = commit === null ? undefined : i.values.get(commit.key);
  if (commit === null || block === undefined) return false;
  if (chain.blockProblem(block) !== null) {
    s.stopSigning(); // Over 2/3 of the weight committed an invalid block.
    return false;
  }
  decide(s, { block, commit });
  return true;
}

/** Lines 55 and 56: skips to a later round that over 1/3 of the weight has reached. */
function skipRound(s: State): boolean {
  const { instance: i } = s;
  const round = i.votes.skipTo(i.round);
  if (round === null || (round > i.round + MAX_ROUND_SKIP && i.startedAt === s.now)) return false;
  s.skips++;
  startRound(s, Math.min(round, i.round + MAX_ROUND_SKIP));
  return true;
}

/**
 * Lines 22 to 33: prevotes on the round's proposal. A proof of lock (POL) from this round can replace the proposal,
 * because correct nodes prevoted for its value.
 *
 * A value other than the locked one needs a POL from the lock's round or later. Unlike in the paper, the locked value
 * also needs a POL that is no older than our last lock on a different value. Otherwise the prevote would be evidence of
 * amnesia. Correct proposers eventually have such a POL, because every POL that causes a lock is broadcast.
 */
function prevoteProposal(s: State): boolean {
  const { instance: i } = s;
  assemble(s);
  const head = i.headOf(i.round);
  if (i.step !== 'propose' || head === null) return false;
  const value = i.values.get(head.key);
  if (value === undefined) return false;
  const { polRound } = head;
  if (polRound !== NO_ROUND && i.votes.pol(polRound)?.key !== head.key) return false; // line 28 waits for the POL
  const oldestAllowedPol = i.locked.key === head.key ? i.leftRound : i.locked.round;
  const accepts = polRound >= oldestAllowedPol && isAcceptable(s, value, polRound);
  if (accepts) castVote(s, 'prevote', value.id, polRound);
  else castVote(s, 'prevote', NIL, NO_ROUND);
  return true;
}

/**
 * Prevotes nil without waiting for the timeout of line 57, if the proposer is unreachable and we lack its value.
 */
function prevoteWithoutProposer(s: State): boolean {
  const { instance: i } = s;
  if (i.step !== 'propose' || !s.unreachable.has(i.proposer(i.round))) return false;
  castVote(s, 'prevote', NIL, NO_ROUND);
  return true;
}

/** The paper's valid(v). The timestamp is checked only when the value is first proposed. */
function isAcceptable(s: State, value: Block, polRound: number): boolean {
  const { instance: i, setup } = s;
  if (s.chain.blockProblem(value) !== null || value.size > setup.config.maxBlockBytes) return false;
  const arrival = i.proposals.get(i.round)?.arrival ?? null;
  const limits = {
    precision: setup.config.precisionMs * 1000,
    messageDelay: setup.config.messageDelayMs * 1000,
  };
  return polRound !== NO_ROUND || isTimely(value.header.time, i.round, arrival, limits);
}

/**
 * Lines 36 to 43: on a POL in this round, updates the valid value, and locks and precommits it if in the prevote step.
 */
function lockOrFollow(s: State): boolean {
  const { instance: i, setup } = s;
  const pol = i.votes.pol(i.round);
  if (pol === null || i.valid.round === i.round || (i.step !== 'prevote' && i.step !== 'precommit')) return false;
  const value = i.values.get(pol.key);
  if (value === undefined || s.chain.blockProblem(value) !== null) return false;
  const chosen = { round: i.round, key: pol.key };
  const writes = [setup.journal.pol(pol), ...(i.stored.has(value.key) ? [] : [setup.journal.block(value)])];
  i.stored.add(value.key);
  i.valid = chosen;
  i.relayPolAt = s.now + timeoutVote(setup.config, i.round) / 4;
  if (i.step === 'prevote') {
    i.lock(chosen);
    castVote(s, 'precommit', pol.id, NO_ROUND, writes);
  } else s.fx.persist(writes, false);
  return true;
}

/** Lines 44 to 46: precommits nil. Also fires as soon as no value can get a POL in this round (CometBFT issue 1430). */
function precommitNil(s: State): boolean {
  const { instance: i } = s;
  if (i.step !== 'prevote') return false;
  if (!i.votes.hasNil('prevote', i.round) && i.votes.isOpen('prevote', i.round)) return false;
  castVote(s, 'precommit', NIL, NO_ROUND);
  return true;
}

/** Lines 34, 35, 47 and 48: schedules the prevote and precommit timeouts. */
function scheduleTimeouts(s: State): boolean {
  const { instance: i } = s;
  if (i.step === 'new-height') return false;
  const at = s.now + timeoutVote(s.setup.config, i.round);
  const prevote = i.step === 'prevote' && i.timeoutPrevote === null && i.votes.hasAny('prevote', i.round);
  if (prevote) i.timeoutPrevote = at;
  const precommit = i.timeoutPrecommit === null && i.votes.hasAny('precommit', i.round);
  if (precommit) i.timeoutPrecommit = at;
  return prevote || precommit;
}

/**
 * Starts the next round without waiting for the timeout of line 65, if this round can no longer decide. If any
 * validator precommitted a value, its POL must reach us first, as Lemma 7 of the paper requires.
 */
function endUndecidableRound(s: State): boolean {
  const { instance: i } = s;
  if (i.step === 'new-height' || i.votes.isOpen('precommit', i.round)) return false;
  const pol = i.votes.pol(i.round);
  if (!i.votes.precommitted(i.round).every((key) => pol?.key === key && i.valid.round === i.round)) return false;
  startRound(s, i.round + 1);
  return true;
}

/** Lines 57 to 67: handles expired timeouts. */
export function expireTimeouts(s: State): void {
  const { instance: i } = s;
  if (s.ledger.sealed !== null || s.broken) return;
  if (i.step === 'propose' && due(s, i.timeoutPropose)) castVote(s, 'prevote', NIL, NO_ROUND);
  if (i.step === 'prevote' && due(s, i.timeoutPrevote)) castVote(s, 'precommit', NIL, NO_ROUND);
  if (i.step !== 'new-height' && due(s, i.timeoutPrecommit)) startRound(s, i.round + 1);
}

function due(s: State, at: number | null): boolean {
  return at !== null && s.now >= at;
}
