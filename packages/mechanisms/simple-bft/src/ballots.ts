import { ByteReader, ByteWriter, hashKey, invariant, type StateWriter } from '@hypersync/consensus-kit';
import type { Vote } from './vote.ts';

/** What this node has signed, or is about to sign, at one height. It is persisted before the signature is sent. */
export interface Ballot {
  /** This and the next two fields hold a block key, or the empty string if nothing was signed. */
  readonly proposed: string;
  readonly notarized: string;
  readonly finalized: string;
  readonly dummy: boolean;
}

const BLANK: Ballot = { proposed: '', notarized: '', finalized: '', dummy: false };

/**
 * Enforces the two voting rules on which safety depends: vote for at most one block per height, and never vote both for
 * the dummy block and to finalize at one height. The journal preserves this state across restarts.
 */
export class Ballots {
  readonly #heights = new Map<number, Ballot>();

  at(height: number): Ballot {
    return this.#heights.get(height) ?? BLANK;
  }

  get heights(): readonly number[] {
    return [...this.#heights.keys()].sort((a, b) => a - b);
  }

  /** The highest height at which this node voted to finalize a block, or 0. */
  get highestFinalizeVote(): number {
    return this.heights.findLast((height) => this.at(height).finalized !== '') ?? 0;
  }

  allows(vote: Vote): boolean {
    const { notarized, finalized, dummy } = this.at(vote.height);
    if (vote.kind === 'notarize') return notarized === '';
    return finalized === '' && !dummy;
  }

  /**
   * Records a vote and returns the updated ballot.
   * @throws InvariantError if `allows` forbids the vote. Stopping is safer than signing it.
   */
  mark(vote: Vote): Ballot {
    const { height } = vote;
    const { notarized, finalized, dummy } = this.at(height);
    if (vote.kind === 'notarize') invariant(notarized === '', 'a replica votes for one block per height', { height });
    else invariant(!dummy && finalized === '', 'a replica votes once to finalize or skip a height', { height, dummy });
    const key = hashKey(vote.hash);
    if (vote.kind === 'notarize') return this.#set(vote.height, { notarized: key });
    return this.#set(vote.height, vote.kind === 'dummy' ? { dummy: true } : { finalized: key });
  }

  /** Records this leader's only proposal at a height. */
  markProposed(height: number, key: string): Ballot {
    invariant(this.at(height).proposed === '', 'a leader proposes one block per height', { height });
    return this.#set(height, { proposed: key });
  }

  #set(height: number, change: Partial<Ballot>): Ballot {
    const ballot = { ...this.at(height), ...change };
    this.#heights.set(height, ballot);
    return ballot;
  }

  restore(height: number, ballot: Ballot): void {
    this.#heights.set(height, ballot);
  }

  forgetUpTo(height: number): void {
    for (const known of this.#heights.keys()) if (known <= height) this.#heights.delete(known);
  }

  clone(): Ballots {
    const copy = new Ballots();
    for (const [height, ballot] of this.#heights) copy.#heights.set(height, ballot);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#heights, (writer, { proposed, notarized, finalized, dummy }) => {
      writer.data([proposed, notarized, finalized, dummy]);
    });
  }
}

export function encodeBallot(ballot: Ballot): Uint8Array {
  const { proposed, notarized, finalized, dummy } = ballot;
  return new ByteWriter(200).string(proposed).string(notarized).string(finalized).bool(dummy).finish();
}

/** Decodes a stored ballot, or returns null if it is corrupt. */
export function decodeBallot(bytes: Uint8Array): Ballot | null {
  const reader = new ByteReader(bytes);
  const ballot = {
    proposed: reader.string(64),
    notarized: reader.string(64),
    finalized: reader.string(64),
    dummy: reader.bool(),
  };
  return reader.done() ? ballot : null;
}
