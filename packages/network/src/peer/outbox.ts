import { PART_OVERHEAD, type Part } from './frame.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';

/** What a message costs beside its bytes, so that empty ones are not free. */
const MESSAGE_COST = 64;
/** Behind so many, a message that is a small part of its memory is copied: it would keep all of that while it waits. */
const BACKLOG = 64;

/** Messages on their way out of one lane: bounded in bytes, in order, cut into parts that fit a frame. */
export class Outbox {
  readonly #limit: number;
  /** What has left is not held: the bound is on memory. */
  #waiting: ({ readonly channel: number; readonly bytes: Uint8Array } | null)[] = [];
  /** The first message that has not left, and how much of it has. */
  #head = 0;
  #sent = 0;
  #cost = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Bytes, with a little for each message. */
  get size(): number {
    return this.#cost;
  }

  /** Messages of which not every byte has left. */
  get length(): number {
    return this.#waiting.length - this.#head;
  }

  /** False when full. */
  add(channel: number, bytes: Uint8Array): boolean {
    const cost = bytes.length + MESSAGE_COST;
    if (this.#cost + cost > this.#limit) return false;
    this.#cost += cost;
    const keepsMore = this.length >= BACKLOG && 2 * bytes.length < bytes.buffer.byteLength;
    this.#waiting.push({ channel, bytes: keepsMore ? new Uint8Array(bytes) : bytes });
    return true;
  }

  /** Takes out what fits the next frame. Only what fits none is cut. */
  take(): Part[] {
    const parts: Part[] = [];
    for (let room = FRAME_PAYLOAD; room > 0;) {
      const message = this.#waiting[this.#head] ?? null;
      if (message === null) break;
      const { channel, bytes } = message;
      if (parts.length > 0 && bytes.length > room) break;
      const to = Math.min(bytes.length, this.#sent + room);
      const payload = this.#sent === 0 && to === bytes.length ? bytes : bytes.subarray(this.#sent, to);
      parts.push({ channel, remaining: bytes.length - to, payload });
      room -= payload.length + PART_OVERHEAD;
      this.#sent = to;
      if (to === bytes.length) this.#done(bytes.length);
    }
    return parts;
  }

  #done(length: number): void {
    this.#cost -= length + MESSAGE_COST;
    this.#sent = 0;
    this.#waiting[this.#head++] = null;
    if (this.#head === this.#waiting.length) [this.#waiting, this.#head] = [[], 0];
    else if (this.#head === 4096) [this.#waiting, this.#head] = [this.#waiting.slice(4096), 0];
  }
}
