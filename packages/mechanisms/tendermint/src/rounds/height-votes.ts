import type { Misbehaviour, NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';
import { cloneFields } from '@hypersync/consensus-kit/replica';
import { contradiction, type SignedPayload } from '../evidence.ts';
import type { ValidatorSet } from '../chain/validators.ts';
import {
  choiceOf,
  makeCertificate,
  NIL_KEY,
  signersOf,
  voteStatement,
  type Certificate,
  type Vote,
  type VoteType,
} from '../chain/vote.ts';

export interface StoredVote {
  readonly vote: Vote;
  readonly signature: Uint8Array;
}

/** The votes of one type in one round: each validator's first vote, and the weight totals. */
class Tally {
  readonly casts = new Map<NodeId, StoredVote>();
  /** Total weight by `choiceOf` the vote. */
  readonly weights = new Map<string, number>();
  /** Total weight of all votes, including those for nil. */
  any = 0;

  clone(): Tally {
    return cloneFields(this);
  }
}

type Round = Readonly<Record<VoteType, Tally>>;

/** Number of future rounds kept per voter. The highest are kept, so a correct voter's latest vote always counts. */
const ROUNDS_AHEAD = 2;
/** Number of past rounds kept. Locks and decisions in older rounds survive as certificates. */
const ROUNDS_BEHIND = 64;

/**
 * The verified votes of one height, like CometBFT's HeightVoteSet. Only the first of each kind counts, and a
 * conflicting one is evidence.
 */
export class HeightVotes {
  readonly height: number;
  readonly validators: ValidatorSet;
  readonly #rounds = new Map<number, Round>();
  /** Proofs of lock by round. */
  readonly #pols = new Map<number, Certificate>();
  /** The first commit seen, from any round. */
  commit: Certificate | null = null;
  /** The highest round in which each validator has voted or proposed. */
  readonly #latest = new Map<NodeId, number>();
  /** Offenses already reported, by kind and culprit. */
  readonly #accused = new Set<string>();

  constructor(height: number, validators: ValidatorSet) {
    this.height = height;
    this.validators = validators;
  }

  get isEmpty(): boolean {
    return this.#latest.size === 0;
  }

  /**
   * Records a validator's verified vote and returns any misbehavior that it proves.
   * @param current The round that this node is in.
   */
  add(voter: NodeId, vote: Vote, signature: Uint8Array, current: number): Misbehaviour[] {
    if (!this.validators.has(voter)) return [];
    const known = this.#tally(vote.type, vote.round)?.casts.get(voter);
    if (known !== undefined && choiceOf(known.vote) === choiceOf(vote)) return [];
    const found = this.#offences(voter, { vote, signature });
    if (known === undefined) this.#count(voter, { vote, signature });
    this.heard(voter, vote.round);
    this.#bound(voter, vote.round, current);
    return found;
  }

  #count(voter: NodeId, cast: StoredVote): void {
    const { type, round } = cast.vote;
    let votes = this.#rounds.get(round);
    if (votes === undefined) this.#rounds.set(round, (votes = { prevote: new Tally(), precommit: new Tally() }));
    const tally = votes[type];
    const weight = this.validators.table.weightOf(voter);
    const choice = choiceOf(cast.vote);
    const sum = (tally.weights.get(choice) ?? 0) + weight;
    tally.casts.set(voter, cast);
    tally.weights.set(choice, sum);
    tally.any += weight;
    if (choice !== NIL_KEY && this.#isQuorum(sum)) this.#certify(cast.vote, tally);
  }

  #certify(vote: Vote, tally: Tally): void {
    if (vote.type === 'precommit' ? this.commit !== null : this.#pols.has(vote.round)) return;
    const choice = choiceOf(vote);
    const signatures = new Map<NodeId, Uint8Array>();
    for (const [voter, cast] of tally.casts) if (choiceOf(cast.vote) === choice) signatures.set(voter, cast.signature);
    this.#keep(makeCertificate(vote, signatures));
  }

  #keep(certificate: Certificate): void {
    if (certificate.type === 'precommit') this.commit ??= certificate;
    else if (!this.#pols.has(certificate.round)) this.#pols.set(certificate.round, certificate);
  }

  #isQuorum(weight: number): boolean {
    return this.validators.table.isByzantineQuorum(weight);
  }

  /** Returns whether a certificate's signers hold over 2/3 of this height's weight. */
  isCertified(certificate: Certificate): boolean {
    return this.validators.table.hasByzantineQuorum(signersOf(certificate));
  }

  /**
   * Accepts a verified certificate, even if some signers sent us different votes. Returns any misbehavior that it
   * proves.
   */
  learn(certificate: Certificate, current: number): Misbehaviour[] {
    if (certificate.height !== this.height || !this.isCertified(certificate)) return [];
    if (certificate.key !== NIL_KEY) this.#keep(certificate);
    return certificate.votes.flatMap(({ signer, signature }) => this.add(signer, certificate, signature, current));
  }

  /** Records that a validator has reached a round. */
  heard(voter: NodeId, round: number): void {
    if (round > (this.#latest.get(voter) ?? -1)) this.#latest.set(voter, round);
  }

  /** Bounds memory by dropping all but the voter's highest future rounds, and all votes of old rounds. */
  #bound(voter: NodeId, round: number, current: number): void {
    if (round > current) {
      const ahead = [...this.#rounds.keys()].filter((at) => at > current && this.#hasVoted(voter, at));
      for (const at of ahead.sort((a, b) => b - a).slice(ROUNDS_AHEAD)) this.#withdraw(voter, at);
    }
    if (this.#rounds.size <= ROUNDS_BEHIND) return;
    for (const at of this.#rounds.keys()) if (at < current - ROUNDS_BEHIND) this.#rounds.delete(at);
  }

  #hasVoted(voter: NodeId, round: number): boolean {
    const votes = this.#rounds.get(round);
    return votes !== undefined && (votes.prevote.casts.has(voter) || votes.precommit.casts.has(voter));
  }

  #withdraw(voter: NodeId, round: number): void {
    const votes = this.#rounds.get(round)!;
    const weight = this.validators.table.weightOf(voter);
    for (const tally of [votes.prevote, votes.precommit]) {
      const cast = tally.casts.get(voter);
      if (cast === undefined) continue;
      const choice = choiceOf(cast.vote);
      tally.casts.delete(voter);
      tally.weights.set(choice, tally.weights.get(choice)! - weight);
      tally.any -= weight;
    }
    if (votes.prevote.casts.size + votes.precommit.casts.size === 0) this.#rounds.delete(round);
  }

  #tally(type: VoteType, round: number): Tally | undefined {
    return this.#rounds.get(round)?.[type];
  }

  /** Returns a round's proof of lock, or null. */
  pol(round: number): Certificate | null {
    return this.#pols.get(round) ?? null;
  }

  /** Returns whether over 2/3 of the weight has voted, for any values (lines 34 and 47). */
  hasAny(type: VoteType, round: number): boolean {
    return this.#isQuorum(this.#tally(type, round)?.any ?? 0);
  }

  /** Returns whether over 2/3 of the weight has voted nil (line 44). */
  hasNil(type: VoteType, round: number): boolean {
    return this.#isQuorum(this.#tally(type, round)?.weights.get(NIL_KEY) ?? 0);
  }

  /** Returns whether some value can still reach over 2/3 of the weight in this round (CometBFT issue 1430). */
  isOpen(type: VoteType, round: number): boolean {
    const tally = this.#tally(type, round);
    if (tally === undefined) return true;
    let most = 0;
    for (const [choice, weight] of tally.weights) if (choice !== NIL_KEY) most = Math.max(most, weight);
    return this.#isQuorum(most + this.validators.table.total - tally.any);
  }

  /** Returns the keys of the values that have a precommit in the round. */
  precommitted(round: number): string[] {
    const weights = this.#tally('precommit', round)?.weights ?? [];
    return [...weights].filter(([choice, weight]) => choice !== NIL_KEY && weight > 0).map(([choice]) => choice);
  }

  /**
   * Returns the highest round above `current` that over 1/3 of the weight, and therefore a correct validator, has
   * reached or passed; otherwise null. This generalizes line 55, which requires the same round.
   */
  skipTo(current: number): number | null {
    const { table } = this.validators;
    let total = 0;
    for (const [voter, round] of this.#latest) if (round > current) total += table.weightOf(voter);
    if (!table.isOneThird(total)) return null;
    let weight = 0;
    for (const [voter, round] of [...this.#latest].sort(([, a], [, b]) => b - a)) {
      weight += table.weightOf(voter);
      if (table.isOneThird(weight)) return round;
    }
    return null;
  }

  cast(type: VoteType, round: number, voter: NodeId): StoredVote | undefined {
    return this.#tally(type, round)?.casts.get(voter);
  }

  /** Returns the validators whose vote we have. */
  voters(type: VoteType, round: number): ReadonlySet<NodeId> {
    return new Set(this.#tally(type, round)?.casts.keys());
  }

  has(voter: NodeId, vote: Vote): boolean {
    const cast = this.cast(vote.type, vote.round, voter);
    return cast !== undefined && choiceOf(cast.vote) === choiceOf(vote);
  }

  *ofRound(round: number): Generator<{ readonly voter: NodeId } & StoredVote> {
    const votes = this.#rounds.get(round);
    if (votes === undefined) return;
    for (const { casts } of [votes.prevote, votes.precommit])
      for (const [voter, cast] of casts) yield { voter, ...cast };
  }

  /** Yields all stored votes, lowest round first. */
  *all(): Generator<{ readonly voter: NodeId } & StoredVote> {
    for (const round of [...this.#rounds.keys()].sort((a, b) => a - b)) yield* this.ofRound(round);
  }

  *certificates(): Generator<Certificate> {
    yield* this.#pols.values();
    if (this.commit !== null) yield this.commit;
  }

  /** Returns the offenses that a new vote proves together with the voter's earlier votes. */
  #offences(voter: NodeId, { vote, signature }: StoredVote): Misbehaviour[] {
    const found: Misbehaviour[] = [];
    const fresh = { payload: voteStatement(vote), signature };
    for (const other of this.#conflictCandidates(voter, vote)) {
      const charge = this.#charge(voter, { payload: voteStatement(other.vote), signature: other.signature }, fresh);
      if (charge !== null) found.push(charge);
    }
    return found;
  }

  /**
   * Yields the voter's potentially conflicting votes: that of the same type and round and, for a non-nil vote, all
   * non-nil votes of the other type.
   */
  *#conflictCandidates(voter: NodeId, { type, round, id }: Vote): Generator<StoredVote> {
    const same = this.cast(type, round, voter);
    if (same !== undefined) yield same;
    if (id.length === 0) return;
    const other = type === 'prevote' ? 'precommit' : 'prevote';
    for (const [at, votes] of this.#rounds) {
      const cast = at === round ? undefined : votes[other].casts.get(voter);
      if (cast !== undefined && cast.vote.id.length > 0) yield cast;
    }
  }

  /**
   * Returns evidence if two signed payloads of one voter conflict and the offense is not reported yet, otherwise null.
   */
  #charge(voter: NodeId, first: SignedPayload, second: SignedPayload): Misbehaviour | null {
    const misbehaviour = contradiction(voter, first, second);
    return misbehaviour === null ? null : this.accuse(misbehaviour);
  }

  /** Returns `misbehaviour` the first time for each kind and culprit, and null afterwards. */
  accuse(misbehaviour: Misbehaviour): Misbehaviour | null {
    const charge = `${misbehaviour.kind}/${misbehaviour.culprit}`;
    if (this.#accused.has(charge)) return null;
    this.#accused.add(charge);
    return misbehaviour;
  }

  /** Checks a proposal against its proposer's precommits, because a proposal can show amnesia just as a prevote can. */
  offencesOfProposal(proposer: NodeId, proposal: SignedPayload): Misbehaviour[] {
    const found: Misbehaviour[] = [];
    for (const { precommit } of this.#rounds.values()) {
      const cast = precommit.casts.get(proposer);
      if (cast === undefined || cast.vote.id.length === 0) continue;
      const lock = { payload: voteStatement(cast.vote), signature: cast.signature };
      const charge = this.#charge(proposer, lock, proposal);
      if (charge !== null) found.push(charge);
    }
    return found;
  }

  clone(): HeightVotes {
    const copy = new HeightVotes(this.height, this.validators);
    for (const [round, { prevote, precommit }] of this.#rounds) {
      copy.#rounds.set(round, { prevote: prevote.clone(), precommit: precommit.clone() });
    }
    for (const [round, pol] of this.#pols) copy.#pols.set(round, pol);
    copy.commit = this.commit;
    for (const [voter, round] of this.#latest) copy.#latest.set(voter, round);
    for (const charge of this.#accused) copy.#accused.add(charge);
    return copy;
  }

  writeTo(state: StateWriter): void {
    const describe = (tally: Tally) =>
      new Map([...tally.casts].map(([voter, { vote, signature }]) => [voter, [choiceOf(vote), signature]]));
    state.varint(this.height);
    state.map(this.#rounds, (w, { prevote, precommit }) => void w.data([describe(prevote), describe(precommit)]));
    state.map(this.#pols, (w, pol) => void w.data([pol.key, pol.polRound, signersOf(pol)]));
    state.data([this.commit?.key, this.commit?.round, this.#latest, this.#accused]);
  }
}
