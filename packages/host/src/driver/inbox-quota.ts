import type { NodeId } from '@hypersync/interface';

/** Of all senders together, bytes. */
const ROOM = 64 * 1024 * 1024;
/** What a message costs beside its bytes. */
const MESSAGE_COST = 256;
/** A view of so little may keep a whole frame alive (64 KiB): worth a copy where many wait. */
const SMALL = 4096;
const CROWDED = ROOM / 64;

/**
 * Room for messages that wait for a step, shared by their senders: each may hold as much as is still free (dynamic thresholds, Choudhury
 * and Hahne 1998). Who floods takes at most half, and the others still find some.
 */
export class InboxQuota {
  readonly #held = new Map<NodeId, number>();
  #all = 0;
  /** Messages for which there was no room. */
  dropped = 0;

  enter(from: NodeId, { length }: Uint8Array): boolean {
    const held = (this.#held.get(from) ?? 0) + length + MESSAGE_COST;
    if (held > ROOM - this.#all) {
      this.dropped++;
      return false;
    }
    this.#held.set(from, held);
    this.#all += length + MESSAGE_COST;
    return true;
  }

  leave(from: NodeId, { length }: Uint8Array): void {
    this.#held.set(from, this.#held.get(from)! - length - MESSAGE_COST);
    this.#all -= length + MESSAGE_COST;
  }

  /** The same bytes, as they should be kept until they are read. */
  toKeep(bytes: Uint8Array): Uint8Array {
    return this.#all > CROWDED && bytes.length < SMALL ? bytes.slice() : bytes;
  }
}
