import { PART_OVERHEAD, type Part } from './frame.ts';
import type { Range } from '../chunks/chunking.ts';
import { Omissions } from '../chunks/omissions.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';

/** Bytes charged per message on top of its length, so that empty messages count against the limit. */
export const MESSAGE_COST = 64;
/**
 * Queue length from which a message that is a small view of a large buffer is copied, so that it does not pin the
 * buffer while queued.
 */
const BACKLOG = 64;

/** The number of sent entries after which the queue's array is shortened. */
const COMPACT_AFTER = 4096;
/** Send queue of one lane: FIFO, bounded in bytes, and split into parts that fit a frame. */
export class Outbox {
  readonly #limit: number;
  /** Sent entries are set to null, so that the limit really bounds memory. */
  #waiting: ({ readonly channel: number; readonly bytes: Uint8Array } | null)[] = [];
  /** Index of the first message not fully sent. `#sent` is the number of its bytes already sent. */
  #head = 0;
  #sent = 0;
  #cost = 0;
  #omissions: Omissions | null = null;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Queued bytes, including the per-message charge. */
  get size(): number {
    return this.#cost;
  }

  /** Number of messages not fully sent. */
  get length(): number {
    return this.#waiting.length - this.#head;
  }

  /** The message that is partly sent, unless `omit` has been called for it. */
  get unfinished(): { readonly bytes: Uint8Array; readonly sent: number } | null {
    if (this.#sent === 0 || this.#omissions !== null) return null;
    return { bytes: this.#waiting[this.#head]!.bytes, sent: this.#sent };
  }

  /** Leaves unsent ranges out of the unfinished message. They must not include its last byte. */
  omit(ranges: readonly Range[]): void {
    this.#omissions = new Omissions(ranges);
  }

  /** Returns the bytes to keep: a copy if the queue is long, and the view would keep a much larger buffer alive. */
  retain(bytes: Uint8Array): Uint8Array {
    const isLong = this.length >= BACKLOG || this.#cost > this.#limit / 4;
    return isLong && 2 * bytes.length < bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes;
  }

  /** Queues a message. Returns false if the queue is full. */
  add(channel: number, bytes: Uint8Array): boolean {
    const cost = bytes.length + MESSAGE_COST;
    if (this.#cost + cost > this.#limit) return false;
    this.#waiting.push({ channel, bytes: this.retain(bytes) });
    this.#cost += cost;
    return true;
  }

  /** Dequeues the parts for the next frame. Only messages larger than a frame are split. */
  take(frameBytes: number = FRAME_PAYLOAD): Part[] {
    const parts: Part[] = [];
    for (let space = frameBytes; space > 0;) {
      const message = this.#waiting[this.#head] ?? null;
      if (message === null) break;
      const { channel, bytes } = message;
      if (parts.length > 0 && bytes.length > space) break;
      if (this.#omissions !== null) this.#sent = this.#omissions.skip(this.#sent);
      const to = Math.min(bytes.length, this.#sent + space, this.#omissions?.nextStart ?? bytes.length);
      const payload = this.#sent === 0 && to === bytes.length ? bytes : bytes.subarray(this.#sent, to);
      parts.push({ channel, remaining: bytes.length - to, payload });
      space -= payload.length + PART_OVERHEAD;
      this.#sent = to;
      if (to === bytes.length) this.#done(bytes.length);
    }
    return parts;
  }

  #done(length: number): void {
    this.#cost -= length + MESSAGE_COST;
    this.#sent = 0;
    this.#omissions = null;
    this.#waiting[this.#head++] = null;
    if (this.#head === this.#waiting.length || this.#head === COMPACT_AFTER) {
      this.#waiting = this.#waiting.slice(this.#head);
      this.#head = 0;
    }
  }
}
