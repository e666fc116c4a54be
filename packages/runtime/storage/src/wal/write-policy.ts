/** The largest record that is written on the calling thread. Larger ones are better overlapped with other work. */
const MAX_INLINE_BYTES = 16 * 1024;
/** Records are written on the calling thread only while the average write takes less than this, in ms. */
const MAX_AVERAGE_MS = 2;
/** The weight of the latest write in the average. */
const SMOOTHING = 1 / 8;

/**
 * Decides whether a record is written synchronously or in the thread pool. On a fast disk, waking another thread and
 * being woken by it costs more than the write. On a slow one, a synchronous write would delay heartbeats and replies.
 * One stalled write therefore sends the following ones to the pool, until their times show that the disk has recovered.
 */
export class WritePolicy {
  /** Nothing is known about the disk at first, so the first write goes to the pool. */
  #averageMs = MAX_AVERAGE_MS;

  isInline(bytes: number): boolean {
    return bytes <= MAX_INLINE_BYTES && this.#averageMs < MAX_AVERAGE_MS;
  }

  /** Records the duration of a write. A large one says little about the small ones, unless it was fast. */
  took(bytes: number, ms: number): void {
    if (bytes <= MAX_INLINE_BYTES || ms < this.#averageMs) this.#averageMs += SMOOTHING * (ms - this.#averageMs);
  }
}
