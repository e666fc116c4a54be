import { setImmediate as nextTurn } from 'node:timers/promises';

/** A link counts as slow for `REMEMBERED_MS` after the transport has needed this long for one piece. */
const SLOW_PIECE_MS = 250;
const REMEMBERED_MS = 10_000;
const SLOW_PIECE_BYTES = 32 * 1024;

/**
 * Leaves gaps between the pieces of a call on a slow link. Node.js reads nothing from an HTTP/2 connection during a
 * write, so without gaps the server would see no lease renewal until the whole response had been sent.
 */
export class Pace {
  #slowUntil = 0;

  get maxPieceBytes(): number {
    return this.#isSlow ? SLOW_PIECE_BYTES : Number.POSITIVE_INFINITY;
  }

  /** Resolves when the next piece may be sent. */
  async after(taken: Promise<void>): Promise<void> {
    const began = performance.now();
    await taken;
    const now = performance.now();
    if (now - began >= SLOW_PIECE_MS) this.#slowUntil = now + REMEMBERED_MS;
    if (!this.#isSlow) return;
    // The event loop polls for input between these two turns.
    await nextTurn();
    await nextTurn();
  }

  get #isSlow(): boolean {
    return performance.now() < this.#slowUntil;
  }
}
