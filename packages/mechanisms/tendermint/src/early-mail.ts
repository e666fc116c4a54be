import type { NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';

export interface Letter {
  readonly from: NodeId;
  readonly height: number;
  readonly bytes: Uint8Array;
}

/** Messages more than this many heights ahead are dropped. That gap is closed by fetching decided blocks. */
const HEIGHTS_AHEAD = 2;
const MAX_LETTERS = 24;
const MAX_BYTES = 5 * 1024 * 1024;

/**
 * Buffers raw messages for future heights, whose validator sets are not known yet. Each peer has its own bounded queue
 * that drops the oldest message, so a flooding peer evicts only its own messages.
 */
export class EarlyMail {
  readonly #letters = new Map<NodeId, Letter[]>();

  /** Buffers a message unless it is too far ahead of the `current` height. */
  keep(from: NodeId, height: number, bytes: Uint8Array, current: number): void {
    if (height > current + HEIGHTS_AHEAD) return;
    const letters = [...(this.#letters.get(from) ?? []), { from, height, bytes }];
    let total = letters.reduce((sum, letter) => sum + letter.bytes.length, 0);
    while (letters.length > MAX_LETTERS || (total > MAX_BYTES && letters.length > 1)) {
      total -= letters.shift()!.bytes.length;
    }
    this.#letters.set(from, letters);
  }

  /** Removes and returns the messages for `height`, and discards older ones. */
  take(height: number): Letter[] {
    const due: Letter[] = [];
    for (const [from, letters] of this.#letters) {
      due.push(...letters.filter((letter) => letter.height === height));
      const later = letters.filter((letter) => letter.height > height);
      if (later.length === 0) this.#letters.delete(from);
      else if (later.length < letters.length) this.#letters.set(from, later);
    }
    return due;
  }

  clone(): EarlyMail {
    const copy = new EarlyMail();
    for (const [from, letters] of this.#letters) copy.#letters.set(from, letters);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#letters, (w, letters) => void w.data(letters.map(({ height, bytes }) => [height, bytes])));
  }
}
