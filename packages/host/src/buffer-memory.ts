/**
 * @file V8 collects by how its heap grows, and the bytes of ArrayBuffers are no part of that. A node moves megabytes a second through
 * them, so that left alone it would hold more dead ones than live ones.
 */

/** Frees the memory now, if these bytes are all of it. For its only owner: every view of it is empty afterwards. */
export function giveBack(bytes: Uint8Array): void {
  if (bytes.length === bytes.buffer.byteLength) (bytes.buffer as ArrayBuffer).transfer(0);
}

/** Less is not worth a collection. */
const LEAST_GROWTH = 4 * 1024 * 1024;

/**
 * For buffers whose owners are unknown: has them collected whenever they have grown by half of themselves and of the heap, whichever is more.
 * A collection goes through the whole heap, so the work stays in proportion to what is made.
 */
export class BufferGrowth {
  readonly #collect: () => Promise<unknown>;
  /** Bytes: the least since the last collection. */
  #least = Number.POSITIVE_INFINITY;
  #isCollecting = false;

  /** `collect` resolves when a full collection is over, and never rejects. */
  constructor(collect: () => Promise<unknown>) {
    this.#collect = collect;
  }

  /** So many bytes are in buffers now, dead or alive, and so many in the heap. */
  observe(bytes: number, heapBytes: number): void {
    if (this.#isCollecting) return;
    this.#least = Math.min(this.#least, bytes);
    if (bytes - this.#least <= Math.max(LEAST_GROWTH, this.#least / 2, heapBytes / 2)) return;
    this.#isCollecting = true;
    void this.#collect().then(() => {
      this.#isCollecting = false;
      this.#least = Number.POSITIVE_INFINITY;
    });
  }
}
