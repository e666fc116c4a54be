import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

/**
 * Derives slots from the wall clock: the midpoint of the last reported interval, advanced by the monotonic clock. If
 * the wall clock steps back, the validator stays in its current slot.
 */
export class SlotClock {
  readonly #slotMicros: Micros;
  readonly #genesis: Micros;
  /** Wall-clock time minus monotonic time; null until the first interval. */
  #offset: Micros | null = null;
  #error: Micros = 0;

  constructor(slotMicros: Micros, genesis: Micros) {
    this.#slotMicros = slotMicros;
    this.#genesis = genesis;
  }

  /** The clock's error bound: half the width of the last interval. */
  get error(): Micros {
    return this.#error;
  }

  /** Whether the time is known to within a quarter of a slot. A node must not sign without knowing the slot. */
  get isKnown(): boolean {
    return this.#offset !== null && 4 * this.#error <= this.#slotMicros;
  }

  set(now: Micros, earliest: Micros, latest: Micros): void {
    if (!(latest >= earliest)) return;
    this.#offset = Math.floor((earliest + latest) / 2) - now;
    this.#error = Math.ceil((latest - earliest) / 2);
  }

  /** Returns the slot at monotonic time `now`, or -1 before slot 0 or if the time is unknown. */
  slotAt(now: Micros): number {
    if (!this.isKnown) return -1;
    return Math.max(-1, Math.floor((now + this.#offset! - this.#genesis) / this.#slotMicros));
  }

  /** Returns the monotonic time that is `thirds` thirds into a slot. */
  timeOf(slot: number, thirds = 0): Micros {
    const wall = this.#genesis + slot * this.#slotMicros + Math.floor((thirds * this.#slotMicros) / 3);
    return wall - (this.#offset ?? 0);
  }

  /** Returns when a slot's committee attests, which is a third into the slot. The slot's block is due by then. */
  attestationTimeOf(slot: number): Micros {
    return this.timeOf(slot, 1);
  }

  clone(): SlotClock {
    const copy = new SlotClock(this.#slotMicros, this.#genesis);
    copy.#offset = this.#offset;
    copy.#error = this.#error;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#offset, this.#error]);
  }
}
