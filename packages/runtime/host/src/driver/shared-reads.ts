import type { Outcome, ReadLevel } from '@hypersync/interface';
import type { OutcomeListener } from './outcome-listener.ts';

/**
 * Lets the reads that arrive between two steps share one request for each level. Under total order, a read needs only a
 * position from the mechanism. Without sharing, a follower would ask its leader once for each read. It would repeat all
 * those requests while the leader is slow, on the lane that also carries the heartbeats.
 */
export class SharedReads {
  readonly #read: (listener: OutcomeListener, level: ReadLevel) => void;
  readonly #open = new Map<ReadLevel, OutcomeListener[]>();
  #uncountedReads = 0;

  constructor(read: (listener: OutcomeListener, level: ReadLevel) => void) {
    this.#read = read;
  }

  /** Pending reads that a count of requests misses, because they share the request of another read. */
  get uncountedReads(): number {
    return this.#uncountedReads;
  }

  add(listener: OutcomeListener, level: ReadLevel): void {
    const open = this.#open.get(level);
    if (open !== undefined) {
      open.push(listener);
      this.#uncountedReads++;
      return;
    }

    const listeners = [listener];
    this.#open.set(level, listeners);
    this.#read({ resolve: (outcome) => this.#resolve(level, listeners, outcome) }, level);
  }

  /**
   * Stops further reads from joining the open requests. Call it before the mechanism sees them, because a read that
   * joined later could miss an acknowledged write.
   */
  close(): void {
    if (this.#open.size > 0) this.#open.clear();
  }

  #resolve(level: ReadLevel, listeners: readonly OutcomeListener[], outcome: Outcome): void {
    if (this.#open.get(level) === listeners) this.#open.delete(level);
    this.#uncountedReads -= listeners.length - 1;
    for (const listener of listeners) listener.resolve(outcome);
  }
}
