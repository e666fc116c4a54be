import { Latencies } from './latencies.ts';

/** A node's activity during one second. */
export interface ActivitySample {
  /** The start of the second, in ms since the Unix epoch. */
  readonly at: number;
  readonly decisions: number;
  /** The number of proposals committed. */
  readonly proposals: number;
  /** The median commit latency (`p99`: the 99th percentile), in seconds; null if there were no proposals. */
  readonly median: number | null;
  readonly p99: number | null;
}

interface Slot {
  second: number;
  decisions: number;
  readonly latencies: Latencies;
}

/** A ring buffer of per-second activity, for charts. It needs no timer, because a slot is cleared when it is reused. */
export class Activity {
  readonly #slots: readonly Slot[];
  readonly #since: number;

  /** Keeps `seconds` slots, starting at `since` (in ms since the Unix epoch). */
  constructor(seconds: number, since: number) {
    this.#since = since;
    this.#slots = Array.from({ length: seconds }, () => ({ second: -1, decisions: 0, latencies: new Latencies() }));
  }

  decided(now: number): void {
    this.#at(Math.floor(now / 1000)).decisions++;
  }

  answered(now: number, seconds: number): void {
    this.#at(Math.floor(now / 1000)).latencies.add(seconds);
  }

  /**
   * Returns the complete seconds before `now`, oldest first and including idle ones, but none from before the start.
   */
  before(now: number): readonly ActivitySample[] {
    const last = Math.floor(now / 1000);
    const known = Math.max(0, Math.min(this.#slots.length - 1, last - Math.floor(this.#since / 1000)));
    return Array.from({ length: known }, (_, i) => {
      const second = last - known + i;
      const slot = this.#slots[second % this.#slots.length]!;
      if (slot.second !== second) return { at: second * 1000, decisions: 0, proposals: 0, median: null, p99: null };
      const { decisions, latencies } = slot;
      const proposals = latencies.count;
      return { at: second * 1000, decisions, proposals, median: latencies.within(0.5), p99: latencies.within(0.99) };
    });
  }

  #at(second: number): Slot {
    const slot = this.#slots[second % this.#slots.length]!;
    if (slot.second !== second) {
      slot.second = second;
      slot.decisions = 0;
      slot.latencies.clear();
    }
    return slot;
  }
}
