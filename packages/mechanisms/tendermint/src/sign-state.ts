import { invariant, type StateWriter } from '@hypersync/consensus-kit';

/** The steps in which a correct node signs, in their order within a round. */
export type SignedStep = 'propose' | 'prevote' | 'precommit';

const ORDER: Readonly<Record<SignedStep, number>> = { propose: 1, prevote: 2, precommit: 3 };

/**
 * The last sign state, as in CometBFT's private validator: the highest (height, round, step) that this node has signed.
 * Nothing is signed at or below it, regardless of the other state. It is rebuilt from the journal, where each
 * statement is fsynced before its signature is sent.
 */
export class SignState {
  #height = 0;
  #round = 0;
  #order = 0;

  admits(height: number, round: number, step: SignedStep): boolean {
    if (height !== this.#height) return height > this.#height;
    if (round !== this.#round) return round > this.#round;
    return ORDER[step] > this.#order;
  }

  /**
   * Advances the last sign state.
   * @throws InvariantError if `admits` forbids it. Stopping is safer than signing.
   */
  mark(height: number, round: number, step: SignedStep): void {
    invariant(this.admits(height, round, step), 'a validator signs each step once and in order', {
      last: [this.#height, this.#round, this.#order],
      next: [height, round, ORDER[step]],
    });
    this.#height = height;
    this.#round = round;
    this.#order = ORDER[step];
  }

  /** Applies a statement from the journal. Statements may be applied in any order. */
  restore(height: number, round: number, step: SignedStep): void {
    if (this.admits(height, round, step)) this.mark(height, round, step);
  }

  clone(): SignState {
    const copy = new SignState();
    copy.#height = this.#height;
    copy.#round = this.#round;
    copy.#order = this.#order;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#height, this.#round, this.#order]);
  }
}
