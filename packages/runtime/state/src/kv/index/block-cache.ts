import type { Block, BlockRef } from './index-block.ts';

/**
 * A full cache admits one in this many leaves. A leaf that is read often soon gets in. The buffers of the other leaves
 * are short-lived, which is much cheaper for the garbage collector.
 */
const ADMISSION_INTERVAL = 32;

interface Cached {
  readonly ref: BlockRef;
  readonly block: Block;
}

/** Verified blocks of the key index. It evicts them in the order of their admission. */
export class BlockCache {
  readonly #capacity: number;
  readonly #blocks = new Map<number, Cached>();
  /** The last leaf that was not admitted. Lookups in key order need it again at once. */
  #latest: Cached | undefined;
  #bytes = 0;
  #refused = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get({ id, checksum }: BlockRef): Block | undefined {
    const cached = this.#latest?.ref.id === id ? this.#latest : this.#blocks.get(id);
    // The checksum differs if the block was read during a transaction that then failed.
    return cached?.ref.checksum === checksum ? cached.block : undefined;
  }

  add(ref: BlockRef, block: Block): void {
    const { length } = block.bytes;
    if (block.level === 0 && this.#bytes + length > this.#capacity && ++this.#refused % ADMISSION_INTERVAL !== 0) {
      this.#latest = { ref, block };
      return;
    }
    this.delete(ref.id);
    for (const id of this.#blocks.keys()) {
      if (this.#bytes + length <= this.#capacity) break;
      this.delete(id);
    }
    this.#blocks.set(ref.id, { ref, block });
    this.#bytes += length;
  }

  delete(id: number): void {
    if (this.#latest?.ref.id === id) this.#latest = undefined;
    this.#bytes -= this.#blocks.get(id)?.block.bytes.length ?? 0;
    this.#blocks.delete(id);
  }
}
