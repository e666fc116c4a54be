import type { NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

/** An undecoded message for a future height. */
export interface BufferedMessage {
  readonly from: NodeId;
  readonly height: number;
  readonly bytes: Uint8Array;
}

/** Messages more than this many heights ahead are dropped. That gap is closed by fetching decided blocks. */
const HEIGHTS_AHEAD = 2;
const MAX_MESSAGES = 24;
const MAX_BYTES = 5 * 1024 * 1024;

/**
 * Buffers raw messages for future heights, whose validator sets are not known yet. Each peer has its own bounded queue
 * that drops the oldest message, so a flooding peer evicts only its own messages.
 */
export class FutureMessages {
  readonly #queues = new Map<NodeId, BufferedMessage[]>();

  /** Buffers a message unless it is too far ahead of the `current` height. */
  keep(from: NodeId, height: number, bytes: Uint8Array, current: number): void {
    if (height > current + HEIGHTS_AHEAD) return;
    const queue = [...(this.#queues.get(from) ?? []), { from, height, bytes }];
    let total = queue.reduce((sum, message) => sum + message.bytes.length, 0);
    while (queue.length > MAX_MESSAGES || (total > MAX_BYTES && queue.length > 1)) {
      total -= queue.shift()!.bytes.length;
    }
    this.#queues.set(from, queue);
  }

  /** Removes and returns the messages for `height`, and discards older ones. */
  take(height: number): BufferedMessage[] {
    const due: BufferedMessage[] = [];
    for (const [from, queue] of this.#queues) {
      due.push(...queue.filter((message) => message.height === height));
      const later = queue.filter((message) => message.height > height);
      if (later.length === 0) this.#queues.delete(from);
      else if (later.length < queue.length) this.#queues.set(from, later);
    }
    return due;
  }

  clone(): FutureMessages {
    const copy = new FutureMessages();
    for (const [from, queue] of this.#queues) copy.#queues.set(from, queue);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#queues, (w, queue) => void w.data(queue.map(({ height, bytes }) => [height, bytes])));
  }
}
