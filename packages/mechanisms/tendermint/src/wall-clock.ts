import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

/** The bounds between which the wall-clock time lies. */
export interface Interval {
  readonly earliest: Micros;
  readonly latest: Micros;
}

/**
 * Wall-clock time: the last interval that the driver reported, advanced by the monotonic clock. Safety does not depend
 * on it; see `isTimely`.
 */
export class WallClock {
  #last: (Interval & { readonly at: Micros }) | null = null;

  set(at: Micros, earliest: Micros, latest: Micros): void {
    if (Number.isSafeInteger(earliest) && latest >= earliest) this.#last = { earliest, latest, at };
  }

  /** Returns the current interval, or null if the driver has not reported the time. */
  read(now: Micros): Interval | null {
    if (this.#last === null) return null;
    const passed = now - this.#last.at;
    return { earliest: this.#last.earliest + passed, latest: this.#last.latest + passed };
  }

  clone(): WallClock {
    const copy = new WallClock();
    copy.#last = this.#last;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#last === null ? null : [this.#last.at, this.#last.earliest, this.#last.latest]);
  }
}

/** The assumptions of proposer-based timestamps: the largest clock skew, and the longest delay of a proposal. */
export interface Synchrony {
  readonly precision: Micros;
  readonly messageDelay: Micros;
}

/** In case the message delay is set too low, it grows by 10% of its base per round, up to this factor. */
const MAX_GROWTH = 100;

/**
 * Returns whether a proposal's timestamp was timely on arrival (proposer-based timestamps, CometBFT v1). Only a
 * definitely wrong timestamp is rejected. Without a clock, every proposal is timely.
 */
export function isTimely(time: Micros, round: number, arrival: Interval | null, limits: Synchrony): boolean {
  if (arrival === null) return true;
  const delay = limits.messageDelay * Math.min(MAX_GROWTH, 1 + round / 10);
  return time - limits.precision <= arrival.latest && arrival.earliest <= time + limits.precision + delay;
}
