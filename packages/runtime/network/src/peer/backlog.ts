import type { SendWindow } from './send-window.ts';

/** A lane that has reached this window is fast, however much is queued. */
const FAST_WINDOW = 1024 * 1024;
/** A backlog of which nothing has arrived for this long is not moving. */
const IDLE_MICROS = 1_500_000;
/** A backlog that has moved for this long shows a slow link, and not just a window that has yet to grow. */
const SUSTAINED_MICROS = 300_000;
/** How long the rate of a slow link is remembered. */
const RATE_MICROS = 60_000_000;
/** A link that carries this much at this rate is not slow. Its backlog came from a pause of either process. */
const FAST_BURST = { bytes: 64 * 1024, bytesPerSecond: 2_500_000 };

/** Tracks whether the messages of a lane wait for a link that is slow but moves. */
export class Backlog {
  /** `end` is the lane's offset after the last message that had to wait. */
  #current: { readonly since: number; end: number; acknowledged: number; movedAt: number } | null = null;
  #sample = { since: 0, acknowledged: 0 };
  #rate = { bytesPerSecond: 0, until: Number.NEGATIVE_INFINITY };

  get exists(): boolean {
    return this.#current !== null;
  }

  isMoving(now: number): boolean {
    return this.#current !== null && now - this.#current.movedAt < IDLE_MICROS;
  }

  isSustained(now: number): boolean {
    const current = this.#current;
    return current !== null && this.isMoving(now) && current.movedAt - current.since >= SUSTAINED_MICROS;
  }

  /** Returns the bytes per second at which the latest sustained backlog moved, or null if there was none lately. */
  recentRate(now: number): number | null {
    return now < this.#rate.until ? this.#rate.bytesPerSecond : null;
  }

  /** Call when the lane sends again after it has waited for something other than the link. */
  resume({ acknowledged }: SendWindow, now: number): void {
    this.#sample = { since: now, acknowledged };
  }

  /** Call when the messages up to the offset `end` do not fit into the window. */
  extend(end: number, { size, acknowledged }: SendWindow, now: number): void {
    if (size >= FAST_WINDOW) return;
    if (this.#current === null) this.#sample = { since: now, acknowledged };
    this.#current ??= { since: now, end, acknowledged, movedAt: now };
    this.#current.end = end;
  }

  /** Call after each acknowledgement. */
  advance({ size, acknowledged }: SendWindow, now: number): void {
    const current = this.#current;
    if (current === null || acknowledged === current.acknowledged) return;
    current.acknowledged = acknowledged;
    current.movedAt = now;
    this.#measure(acknowledged, now);
    if (acknowledged >= current.end || size >= FAST_WINDOW) this.#current = null;
    if (size >= FAST_WINDOW) this.#rate.until = now;
  }

  #measure(acknowledged: number, now: number): void {
    const elapsed = now - this.#sample.since;
    const bytes = acknowledged - this.#sample.acknowledged;
    const bytesPerSecond = (1_000_000 * bytes) / elapsed;
    const isFast = bytes >= FAST_BURST.bytes && bytesPerSecond >= FAST_BURST.bytesPerSecond;
    if (!isFast && elapsed < SUSTAINED_MICROS) return;
    this.#rate = { bytesPerSecond, until: isFast ? now : now + RATE_MICROS };
    this.#sample = { since: now, acknowledged };
  }
}
