/** Arriving bytes excuse a missing chunk for this long. They may belong to other messages, or be a faulty trickle. */
const MAX_CHUNK_MS = 120_000;

/**
 * Measures for how long nothing of a requested chunk has arrived. It adds up polls instead of reading a clock, so a
 * pause of this process is not held against the peer.
 */
export class Silence {
  readonly #progress: () => number;
  #seen: number;
  #waitedMs = 0;
  ms = 0;

  /** @param progress Returns a number that changes while a large message from the peer is arriving. */
  constructor(progress: () => number) {
    this.#progress = progress;
    this.#seen = progress();
  }

  poll(elapsedMs: number): void {
    const progress = this.#progress();
    this.#waitedMs += elapsedMs;
    this.ms = progress !== this.#seen && this.#waitedMs < MAX_CHUNK_MS ? 0 : this.ms + elapsedMs;
    this.#seen = progress;
  }

  /** Whether the last poll has completed another interval of silence. */
  hasCompleted(intervalMs: number): boolean {
    return this.ms > 0 && this.ms % intervalMs === 0;
  }
}
