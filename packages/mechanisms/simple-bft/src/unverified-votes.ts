import { hashKey, type StateWriter } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { Vote } from './vote.ts';

/** A received vote whose signature has not been verified. */
export interface UnverifiedVote {
  readonly voter: NodeId;
  readonly vote: Vote;
  /** `hashKey(vote.hash)`. */
  readonly key: string;
  readonly signature: Uint8Array;
  /** Whether it has been set aside because other votes make the quorum. Otherwise its verification is in progress. */
  readonly isSpare: boolean;
}

const NONE: readonly UnverifiedVote[] = [];

/** Received votes that count for nothing yet. At most one of each kind is stored per member and height. */
export class UnverifiedVotes {
  #heights = new Map<number, readonly UnverifiedVote[]>();

  at(height: number): readonly UnverifiedVote[] {
    return this.#heights.get(height) ?? NONE;
  }

  /** Stores a vote, unless the voter already has one of its kind here. */
  add(one: UnverifiedVote): void {
    const { height, kind } = one.vote;
    const stored = this.at(height);
    if (!stored.some(({ voter, vote }) => voter === one.voter && vote.kind === kind))
      this.#heights.set(height, [...stored, one]);
  }

  remove(voter: NodeId, { height, kind, hash }: Vote): void {
    const key = hashKey(hash);
    const others = this.at(height).filter((one) => one.voter !== voter || one.vote.kind !== kind || one.key !== key);
    if (others.length > 0) this.#heights.set(height, others);
    else this.#heights.delete(height);
  }

  /** Discards all heights up to and including `height`. */
  forgetUpTo(height: number): void {
    for (const known of this.#heights.keys()) if (known <= height) this.#heights.delete(known);
  }

  clone(): UnverifiedVotes {
    const copy = new UnverifiedVotes();
    copy.#heights = new Map(this.#heights);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#heights, (writer, stored) => {
      const byName = new Map(stored.map((one) => [`${one.voter}/${one.vote.kind}`, one]));
      writer.map(byName, (w, { key, signature, isSpare }) => void w.data([key, signature, isSpare]));
    });
  }
}
