import { Latencies } from './latencies.ts';

/** One second of a node's life. */
export interface Second {
  /** Milliseconds since 1970, at its beginning. */
  readonly at: number;
  readonly decisions: number;
  /** Calls that were answered. */
  readonly proposals: number;
  /** Seconds; null without proposals. */
  readonly median: number | null;
  readonly p99: number | null;
}

interface Slot {
  second: number;
  decisions: number;
  readonly latencies: Latencies;
}

/** The last minutes, second by second, for curves. No timer: a slot is cleared when its second comes round again. */
export class Activity {
  readonly #slots: readonly Slot[];
  readonly #since: number;

  /** `since`: when it began, milliseconds since 1970. */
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

  /** Whole seconds before `now` and since the beginning, oldest first; quiet ones included. */
  before(now: number): readonly Second[] {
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
