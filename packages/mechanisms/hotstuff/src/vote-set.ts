import type { NodeId } from '@hypersync/interface';
import { type StateWriter, type WeightTable } from '@hypersync/consensus-kit';
import {
  isSameVote,
  makeQc,
  makeTc,
  type QuorumCertificate,
  type TimeoutCertificate,
  type TimeoutShare,
  type Vote,
} from './chain/certificate.ts';
import type { SignedVote } from './messages.ts';

export interface SignedTimeout extends TimeoutShare {
  readonly round: number;
}

/** Votes are kept up to this many rounds ahead. A node that is further behind catches up from certificates. */
export const VOTE_HORIZON = 64;
/** Votes are still checked for equivocation this many rounds back. */
export const EVIDENCE_DEPTH = 16;

/**
 * Verified votes and timeouts. It stores one vote per member and round, and only each member's highest timeout. A node
 * that needs an older timeout is behind and receives a certificate instead.
 */
export class VoteSet {
  readonly #table: WeightTable;
  readonly #rounds = new Map<number, Map<NodeId, SignedVote>>();
  readonly #timeouts = new Map<NodeId, SignedTimeout>();

  constructor(table: WeightTable) {
    this.#table = table;
  }

  has(voter: NodeId, vote: Vote): boolean {
    const known = this.voteOf(voter, vote.round);
    return known !== null && isSameVote(known.vote, vote);
  }

  voteOf(voter: NodeId, round: number): SignedVote | null {
    return this.#rounds.get(round)?.get(voter) ?? null;
  }

  /**
   * Records a verified vote. Only a member's first vote in a round counts. Returns that first vote if this one
   * conflicts with it.
   */
  vote(voter: NodeId, signed: SignedVote): SignedVote | null {
    const { round } = signed.vote;
    let votes = this.#rounds.get(round);
    if (votes === undefined) this.#rounds.set(round, (votes = new Map()));
    const known = votes.get(voter);
    if (known === undefined) votes.set(voter, signed);
    return known === undefined || isSameVote(known.vote, signed.vote) ? null : known;
  }

  /** Returns a QC once over 2/3 of the weight has cast this vote, otherwise null. */
  certificate(vote: Vote): QuorumCertificate | null {
    const signatures = new Map<NodeId, Uint8Array>();
    for (const [voter, cast] of this.#rounds.get(vote.round) ?? []) {
      if (isSameVote(cast.vote, vote)) signatures.set(voter, cast.signature);
    }
    return this.#table.hasByzantineQuorum(signatures.keys()) ? makeQc(vote, signatures) : null;
  }

  /** Returns a member's stored votes. */
  votesOf(voter: NodeId): SignedVote[] {
    return [...this.#rounds.values()].flatMap((votes) => votes.get(voter) ?? []);
  }

  timeoutOf(signer: NodeId): SignedTimeout | null {
    return this.#timeouts.get(signer) ?? null;
  }

  /** Records a verified timeout, if it is the signer's highest. */
  timeout(timeout: SignedTimeout): void {
    const known = this.#timeouts.get(timeout.signer);
    const isNew = known === undefined || known.round < timeout.round;
    if (isNew || (known.round === timeout.round && known.highRound < timeout.highRound)) {
      this.#timeouts.set(timeout.signer, timeout);
    }
  }

  /** Returns a TC once over 2/3 of the weight has timed out in exactly this round, otherwise null. */
  timeoutCertificate(round: number): TimeoutCertificate | null {
    const shares = [...this.#timeouts.values()].filter((timeout) => timeout.round === round);
    return this.#table.hasByzantineQuorum(shares.map(({ signer }) => signer)) ? makeTc(round, shares) : null;
  }

  /** Returns whether over 1/3 of the weight, and therefore an honest member, timed out in this round or a later one. */
  hasHonestTimeout(round: number): boolean {
    const timeout = [...this.#timeouts.values()].filter((one) => one.round >= round);
    return this.#table.hasOneThird(timeout.map(({ signer }) => signer));
  }

  forgetBelow(round: number): void {
    for (const known of this.#rounds.keys()) if (known < round) this.#rounds.delete(known);
  }

  clone(): VoteSet {
    const copy = new VoteSet(this.#table);
    for (const [round, votes] of this.#rounds) copy.#rounds.set(round, new Map(votes));
    for (const [signer, timeout] of this.#timeouts) copy.#timeouts.set(signer, timeout);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#rounds, (writer, votes) => {
      writer.map(
        votes,
        (w, { vote, signature }) =>
          void w.varint(vote.parentRound).varint(vote.lockRound).raw(vote.id).bytes(signature),
      );
    });
    state.map(this.#timeouts, (writer, { round, highRound, signature }) => {
      writer.varint(round).varint(highRound).bytes(signature);
    });
  }
}
