import type { NodeId } from '@hypersync/interface';

/** Bytes charged per message in addition to its payload. */
const MESSAGE_COST = 256;
/** A message smaller than this may keep a whole 64 KiB frame alive, so it is copied when the queue is long. */
const SMALL_MESSAGE = 4096;
const COPY_THRESHOLD = 1024 * 1024;

/**
 * Shares the memory for queued messages among their senders. Each sender may hold at most as much as is still free
 * (dynamic thresholds; Choudhury and Hahne, 1998). A flooding sender thus gets at most half, and space remains for the
 * others.
 */
export class InboxQuota {
  readonly #capacity: number;
  readonly #held = new Map<NodeId, number>();
  #total = 0;
  /** Number of messages dropped for lack of space. */
  dropped = 0;

  /** @param capacity The bytes of all senders together. */
  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  acquire(from: NodeId, { length }: Uint8Array): boolean {
    const held = (this.#held.get(from) ?? 0) + length + MESSAGE_COST;
    if (held > this.#capacity - this.#total) {
      this.dropped++;
      return false;
    }
    this.#held.set(from, held);
    this.#total += length + MESSAGE_COST;
    return true;
  }

  release(from: NodeId, { length }: Uint8Array): void {
    this.#held.set(from, this.#held.get(from)! - length - MESSAGE_COST);
    this.#total -= length + MESSAGE_COST;
  }

  /** Returns the bytes to queue: a copy if the view would keep a much larger buffer alive. */
  retain(bytes: Uint8Array): Uint8Array {
    return this.#total > COPY_THRESHOLD && bytes.length < SMALL_MESSAGE ? bytes.slice() : bytes;
  }
}
