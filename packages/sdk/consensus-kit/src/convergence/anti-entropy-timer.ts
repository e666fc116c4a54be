import type { Prng } from '../prng.ts';
import type { StateWriter } from '../state-writer.ts';
import type { Micros } from '@hypersync/interface';

/** The intervals of an `AntiEntropyTimer`. */
export interface AntiEntropyPauses {
  /** Interval between digests while some member may be behind, in ms. */
  readonly antiEntropyIntervalMs: number;
  /** Interval between digests when all members are up to date, in ms. */
  readonly idleIntervalMs: number;
  /** Delay between detecting a gap and requesting the missing data, in ms. */
  readonly repairDelayMs: number;
}

const MICROS_PER_MS = 1_000;

/** Schedules anti-entropy digests and requests to repair gaps. */
export class AntiEntropyTimer {
  readonly #pauses: AntiEntropyPauses;
  #nextDigest: Micros;
  #gap: { readonly at: Micros; readonly from: number } | null = null;

  /** The first digest is due immediately, because a restarted member is likely to be behind. */
  constructor(now: Micros, pauses: AntiEntropyPauses) {
    this.#pauses = pauses;
    this.#nextDigest = now;
  }

  /**
   * Returns true if a digest is due, and then schedules the next one.
   * @param active Whether some member may be behind.
   */
  digestDue(now: Micros, active: boolean, prng: Prng): boolean {
    const pause = active ? this.#pauses.antiEntropyIntervalMs : this.#pauses.idleIntervalMs;
    const due = now >= this.#nextDigest;
    // A digest that was scheduled with the idle interval is brought forward once some member may be behind.
    const isTooFarOff = this.#nextDigest > now + 2 * pause * MICROS_PER_MS;
    if (due || isTooFarOff) this.#nextDigest = now + jittered(pause, prng);
    return due;
  }

  /**
   * Records that data from member `from` depends on data that has not arrived. The first call starts the repair delay.
   */
  gapSeen(now: Micros, from: number): void {
    this.#gap ??= { at: now + this.#pauses.repairDelayMs * MICROS_PER_MS, from };
  }

  gapClosed(): void {
    this.#gap = null;
  }

  /** Returns the member to ask for missing data, or null if no request is due. The next request goes to `then`. */
  gapDue(now: Micros, then: number, prng: Prng): number | null {
    const gap = this.#gap;
    if (gap === null || now < gap.at) return null;
    this.#gap = { at: now + jittered(this.#pauses.antiEntropyIntervalMs, prng), from: then };
    return gap.from;
  }

  get deadline(): Micros {
    return Math.min(this.#nextDigest, this.#gap?.at ?? Number.POSITIVE_INFINITY);
  }

  clone(): AntiEntropyTimer {
    const copy = new AntiEntropyTimer(this.#nextDigest, this.#pauses);
    copy.#gap = this.#gap;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#nextDigest, this.#gap === null ? null : [this.#gap.at, this.#gap.from]]);
  }
}

/** Adds up to 25% of jitter in either direction, so that members' timers do not synchronize. */
function jittered(milliseconds: number, prng: Prng): Micros {
  const micros = milliseconds * MICROS_PER_MS;
  return prng.between(Math.floor(micros * 0.75), Math.floor(micros * 1.25));
}
