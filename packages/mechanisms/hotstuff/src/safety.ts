import { ByteReader, ByteWriter, invariant, type StateWriter } from '@hypersync/consensus-kit';
import type { Block } from './chain/block.ts';
import { readVote, writeVote, type TimeoutCertificate, type Vote } from './chain/certificate.ts';

/** The number of certified blocks in consecutive rounds that commit the first of them. */
export type ChainLength = 2 | 3;

/** The state that must be durable before a vote or timeout is sent. */
export interface SafetyRecord {
  /** The highest round in which we voted or timed out. We never vote in or below it again. */
  readonly lastVotedRound: number;
  readonly lastVote: Vote | null;
  /** Three-chain only: the locked round, which is the head of the highest two-chain that we voted on. */
  readonly preferredRound: number;
}

/**
 * The voting rules on which safety depends. No other code decides which block may be voted for.
 *
 * - Two-chain (Jolteon; Gelashvili et al., FC 2022, figure 3): vote in strictly increasing rounds. The block must
 *   extend the previous round's QC, or follow a TC and extend a QC at least as high as any that the TC's signers
 *   reported.
 * - Three-chain (HotStuff; Yin et al., PODC 2019, and DiemBFT): any QC that is not below the lock suffices, because a
 *   third certified block separates locking from committing.
 */
export class SafetyRules {
  readonly #chainLength: ChainLength;
  #record: SafetyRecord = { lastVotedRound: 0, lastVote: null, preferredRound: 0 };

  constructor(chainLength: ChainLength) {
    this.#chainLength = chainLength;
  }

  get record(): SafetyRecord {
    return this.#record;
  }

  /**
   * Returns whether we may vote for a block.
   * @param tc The TC by which its leader entered the round, if any.
   */
  allows(block: Block, tc: TimeoutCertificate | null): boolean {
    if (block.round <= this.#record.lastVotedRound || !isJustified(block, tc)) return false;
    if (this.#chainLength === 3) return block.qc.round >= this.#record.preferredRound;
    return block.round === block.qc.round + 1 || block.qc.round >= tc!.highRound;
  }

  /**
   * Records a vote and returns the updated safety record.
   * @throws InvariantError if `allows` forbids the vote. Stopping is safer than signing it.
   */
  vote(block: Block, tc: TimeoutCertificate | null): SafetyRecord {
    const { round } = block;
    const { lastVotedRound, preferredRound } = this.#record;
    invariant(round > lastVotedRound, 'a replica votes in increasing rounds', { round, lastVotedRound });
    invariant(this.allows(block, tc), 'a vote obeys the safety rules', {
      round,
      qcRound: block.qc.round,
      preferredRound,
    });
    this.#record = {
      lastVotedRound: block.round,
      lastVote: voteFor(block, this.#chainLength),
      preferredRound: Math.max(this.#record.preferredRound, block.qc.parentRound),
    };
    return this.#record;
  }

  /**
   * Records a timeout, which forbids further votes in this round and earlier ones.
   * @param highRound The round of the QC that the timeout reports.
   * @throws InvariantError if we voted for a block with a higher QC. The timeout would be proof against us.
   */
  timeOut(round: number, highRound: number): SafetyRecord {
    const votedRound = this.#record.lastVote?.parentRound ?? 0;
    invariant(highRound >= votedRound, 'a timeout reports the QC of the last vote', { highRound, votedRound });
    this.#record = { ...this.#record, lastVotedRound: Math.max(this.#record.lastVotedRound, round) };
    return this.#record;
  }

  restore(record: SafetyRecord): void {
    this.#record = record;
  }

  clone(): SafetyRules {
    const copy = new SafetyRules(this.#chainLength);
    copy.#record = this.#record;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.bytes(encodeSafety(this.#record));
  }
}

/** Returns the vote for a block. In three-chain, the vote states the lock that it sets. */
export function voteFor({ round, id, qc }: Block, chainLength: ChainLength): Vote {
  return { round, id, parentRound: qc.round, lockRound: chainLength === 3 ? qc.parentRound : 0 };
}

/** Returns whether a block comes with a QC or TC of the previous round. */
export function isJustified(block: Block, tc: TimeoutCertificate | null): boolean {
  return block.round === block.qc.round + 1 || tc?.round === block.round - 1;
}

/**
 * The commit rule: returns whether a chain of certified blocks, given by their rounds from child to ancestor, commits
 * its oldest block. The rounds must be consecutive, because a conflicting block may have been certified in a gap.
 */
export function isCommitChain(rounds: readonly number[], chainLength: ChainLength): boolean {
  return rounds.length === chainLength && rounds.every((round, i) => i === 0 || round === rounds[i - 1]! - 1);
}

export function encodeSafety({ lastVotedRound, lastVote, preferredRound }: SafetyRecord): Uint8Array {
  const writer = new ByteWriter(64)
    .varint(lastVotedRound)
    .varint(preferredRound)
    .bool(lastVote !== null);
  if (lastVote !== null) writeVote(writer, lastVote);
  return writer.finish();
}

/** Decodes a stored safety record, or returns null if it is corrupt. */
export function decodeSafety(bytes: Uint8Array): SafetyRecord | null {
  const reader = new ByteReader(bytes);
  const [lastVotedRound, preferredRound] = [reader.varint(), reader.varint()];
  const lastVote = reader.bool() ? readVote(reader) : null;
  return reader.done() ? { lastVotedRound, lastVote, preferredRound } : null;
}
