import type { Guarantee, Input, Micros } from '@hypersync/interface';
import type { PlainData, StateWriter } from '../state-writer.ts';

/** Holds a mechanism's inputs while it spreads one long change over several steps, each within the time limit. */
export class Pause<G extends Guarantee> {
  #held: Input<G>[] = [];
  #deadline: Micros | null = null;

  /** When the change should continue, or null if there is no pause. */
  get deadline(): Micros | null {
    return this.#deadline;
  }

  hold(now: Micros, inputs: readonly Input<G>[] = []): void {
    for (const input of inputs) this.#held.push(input);
    this.#deadline = now + 1;
  }

  /** Ends the pause, if any. Returns the held inputs, followed by the new ones. */
  release(inputs: readonly Input<G>[]): readonly Input<G>[] {
    this.#deadline = null;
    return this.#held.length === 0 ? inputs : [...this.#held.splice(0), ...inputs];
  }

  clone(): Pause<G> {
    const copy = new Pause<G>();
    copy.#held = [...this.#held];
    copy.#deadline = this.#deadline;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#deadline, this.#held as unknown as PlainData]);
  }
}
