/**
 * @file The rules by which members that have sealed an epoch in different ways agree on one outcome. They use no I/O
 * and no clock.
 *
 * In each round, a member proposes an outcome. It endorses one that a quorum proposes, locks one that a quorum
 * endorses, and decides one that a quorum has locked. Any two quorums share an honest member, so the honest members
 * endorse at most one outcome in a round. A member proposes what it has locked until it learns of a later endorsement
 * by an honest member. After a decision, no other outcome can therefore be endorsed.
 *
 * These are the locks of Tendermint, with a third step in place of signatures, as in Information Theoretic HotStuff
 * (Abraham and Stern 2020). There is no leader: members that are free to choose take the smallest proposal.
 */
import { count, list, nullable, record } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import { FUTILE_ROUND_MS, ROUND_MS } from './timeouts.ts';

/** A stop sign's metadata in base64, a period, and the digest of a final state unless each member keeps its own. */
export type Outcome = string;

/** Builds an outcome from a stop sign's metadata and the digest of a final state, which may be empty. */
export const toOutcome = (metadata: Uint8Array, digest: string): Outcome =>
  `${Buffer.from(metadata).toString('base64')}.${digest}`;

/** Returns the stop sign's metadata in an outcome. */
export const metadataOf = (outcome: Outcome): Uint8Array =>
  new Uint8Array(Buffer.from(withoutState(outcome).slice(0, -1), 'base64'));

/** Returns the digest of the final state in an outcome; empty if each member keeps its own state. */
export const digestOf = (outcome: Outcome): string => outcome.slice(outcome.indexOf('.') + 1);

const withoutState = (outcome: Outcome): Outcome => outcome.slice(0, outcome.indexOf('.') + 1);

/** An outcome that a member has endorsed or locked, and the round in which it did so. */
interface Claim {
  readonly round: number;
  readonly outcome: Outcome;
}

/** All that a member has said about the end of an epoch. The member stores its vote before it tells a peer. */
export interface SealVote {
  readonly round: number;
  readonly proposal: Outcome;
  /** The last endorsement of each outcome. */
  readonly endorsed: readonly Claim[];
  readonly lock: Claim | null;
  readonly decided: Outcome | null;
}

const isOutcome = (value: unknown): value is Outcome =>
  typeof value === 'string' && /^[\w+/=]*\.([0-9a-f]{128})?$/.test(value);

const isClaim = record<Claim>({ round: count, outcome: isOutcome });

export const isSealVote = record<SealVote>({
  round: count,
  proposal: isOutcome,
  endorsed: list(isClaim),
  lock: nullable(isClaim),
  decided: nullable(isOutcome),
});

/** Returns the vote with which a member proposes its own outcome in round 0. */
export function firstVote(proposal: Outcome): SealVote {
  return { round: 0, proposal, endorsed: [], lock: null, decided: null };
}

/** Returns every outcome that a vote names. */
export function outcomesIn({ proposal, endorsed, lock, decided }: SealVote): readonly Outcome[] {
  return [proposal, ...endorsed.map(({ outcome }) => outcome), lock?.outcome ?? proposal, decided ?? proposal];
}

/** The fault model of an epoch. */
export interface Electorate {
  /** Any two quorums must share an honest member. */
  readonly isQuorum: (members: readonly NodeId[]) => boolean;
  /** Whether at least one of these members must be honest. */
  readonly isCredible: (members: readonly NodeId[]) => boolean;
}

/** What a member knows of the others. */
export interface Poll extends Electorate {
  readonly self: NodeId;
  /** The votes of the peers that answer. */
  readonly peers: ReadonlyMap<NodeId, SealVote>;
  /** The reachable peers that have not voted yet. */
  readonly pending: readonly NodeId[];
}

/**
 * A Byzantine store can show each member other writes, so that their states never match. From this round on, members
 * that do not trust each other propose the stop sign alone.
 */
const ROUNDS_WITH_STATE = 4;

/** Precedes every round. */
const NO_ROUND = -1;

/**
 * Returns a member's vote after all the steps that it can take. If there is no such step, the result is the same object
 * as `own`.
 *
 * @param roundMs How long the member's round has been under way. This time affects liveness, but not safety.
 */
export function advance(own: SealVote, poll: Poll, roundMs: number): SealVote {
  let vote = own;
  while (vote.decided === null) {
    const tally = new Tally(vote, poll);
    const next =
      tally.decide() ?? tally.lock() ?? tally.endorse() ?? tally.changeRound(vote.round === own.round ? roundMs : 0);
    if (next === null) break;
    vote = next;
  }
  return vote;
}

/** Whether a quorum has reached the member's round. */
export function isUnderWay(own: SealVote, poll: Poll): boolean {
  return new Tally(own, poll).isUnderWay;
}

/** Counts the votes as one member sees them. Each step returns that member's next vote, or null if it is not due. */
class Tally {
  readonly #own: SealVote;
  readonly #poll: Poll;
  readonly #votes = new Map<NodeId, SealVote>();

  constructor(own: SealVote, poll: Poll) {
    this.#own = own;
    this.#poll = poll;
    for (const [id, vote] of poll.peers) this.#votes.set(id, asOfRound(vote, own.round));
    this.#votes.set(poll.self, own);
  }

  get isUnderWay(): boolean {
    return this.#poll.isQuorum(this.#voters(({ round }) => round >= this.#own.round));
  }

  decide(): SealVote | null {
    const { isQuorum, isCredible } = this.#poll;
    const isDecided = ({ round, outcome }: Claim): boolean =>
      isQuorum(this.#voters(({ lock }) => lock?.round === round && lock.outcome === outcome)) ||
      isCredible(this.#voters(({ decided }) => decided === outcome));
    const found = [...this.#votes.values()].flatMap(({ lock }) => lock ?? []).find(isDecided);
    return found === undefined ? null : { ...this.#own, decided: found.outcome };
  }

  lock(): SealVote | null {
    const { round, lock } = this.#own;
    if (lock?.round === round) return null;
    const outcome = this.#smallest(this.#poll.isQuorum, (vote) => endorsementIn(vote, round));
    return outcome === undefined ? null : { ...this.#own, lock: { round, outcome } };
  }

  endorse(): SealVote | null {
    const { round, endorsed } = this.#own;
    if (endorsementIn(this.#own, round) !== undefined) return null;
    const outcome = this.#smallest(this.#poll.isQuorum, (vote) => (vote.round === round ? vote.proposal : undefined));
    if (outcome === undefined) return null;
    return { ...this.#own, endorsed: [...endorsed.filter((claim) => claim.outcome !== outcome), { round, outcome }] };
  }

  /** Follows an honest member into a later round, or gives up a round that cannot succeed or takes too long. */
  changeRound(roundMs: number): SealVote | null {
    const reached = this.#credibleRound((vote) => vote.round);
    const limitMs = this.#maySucceed() ? ROUND_MS * (this.#own.round + 1) : FUTILE_ROUND_MS;
    const hasFailed = this.isUnderWay && roundMs >= limitMs;
    const round = Math.max(reached, this.#own.round + Number(hasFailed));
    if (round === this.#own.round) return null;
    return { ...this.#own, round, proposal: this.#boundProposal() ?? this.#freeProposal(round) };
  }

  /** Whether a quorum could still propose one outcome in this round, with the members that have yet to reach it. */
  #maySucceed(): boolean {
    const { round } = this.#own;
    const mayPropose = (outcome: Outcome): readonly NodeId[] =>
      this.#voters((vote) => vote.round < round || (vote.round === round && vote.proposal === outcome));
    return this.#votes
      .values()
      .some(({ proposal }) => this.#poll.isQuorum([...mayPropose(proposal), ...this.#poll.pending]));
  }

  /** Returns the outcome of the member's lock or, if that is later, of the last endorsement by an honest member. */
  #boundProposal(): Outcome | undefined {
    const rounds = new Map<SealVote, ReadonlyMap<Outcome, number>>();
    for (const vote of this.#votes.values())
      rounds.set(vote, new Map(vote.endorsed.map(({ outcome, round }) => [outcome, round])));
    let latest = this.#own.lock;
    for (const outcome of [...new Set(rounds.values().flatMap((byOutcome) => byOutcome.keys()))].sort()) {
      const round = this.#credibleRound((vote) => rounds.get(vote)!.get(outcome) ?? NO_ROUND);
      if (round > (latest?.round ?? NO_ROUND)) latest = { round, outcome };
    }
    return latest?.outcome;
  }

  /** Returns the smallest outcome that an honest member proposes, so that a faulty member cannot invent an outcome. */
  #freeProposal(round: number): Outcome {
    const { self, isCredible } = this.#poll;
    const keepsState = round < ROUNDS_WITH_STATE || isCredible([self]);
    return (
      (keepsState ? this.#smallest(isCredible, ({ proposal }) => proposal) : undefined) ??
      this.#smallest(isCredible, ({ proposal }) => withoutState(proposal)) ??
      this.#own.proposal
    );
  }

  /** Returns the smallest outcome that enough members name. */
  #smallest(isEnough: Electorate['isQuorum'], named: (vote: SealVote) => Outcome | undefined): Outcome | undefined {
    const byOutcome = Map.groupBy(this.#votes.keys(), (id) => named(this.#votes.get(id)!));
    return [...byOutcome]
      .flatMap(([outcome, ids]) => (outcome !== undefined && isEnough(ids) ? outcome : []))
      .sort()[0];
  }

  /** Returns the greatest number that `roundOf` must have reached for an honest member, or `NO_ROUND`. */
  #credibleRound(roundOf: (vote: SealVote) => number): number {
    const rounds = [...this.#votes.values()].map(roundOf).sort((a, b) => b - a);
    return rounds.find((round) => this.#poll.isCredible(this.#voters((vote) => roundOf(vote) >= round))) ?? NO_ROUND;
  }

  #voters(predicate: (vote: SealVote) => boolean): readonly NodeId[] {
    return [...this.#votes].flatMap(([id, vote]) => (predicate(vote) ? id : []));
  }
}

function endorsementIn({ endorsed }: SealVote, round: number): Outcome | undefined {
  return endorsed.find((claim) => claim.round === round)?.outcome;
}

/** A member that has decided takes no more steps, and counts as backing its decision in every round. */
function asOfRound(vote: SealVote, round: number): SealVote {
  if (vote.decided === null) return vote;
  const claim = { round, outcome: vote.decided };
  return { round, proposal: vote.decided, endorsed: [claim], lock: claim, decided: vote.decided };
}
