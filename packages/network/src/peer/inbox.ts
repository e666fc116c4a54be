import type { FrameReader } from './frame.ts';

/** A message that has begun to arrive. */
interface Unfinished {
  readonly channel: number;
  readonly bytes: Uint8Array;
  filled: number;
}

/** Puts the parts of a lane together again. Holds one message at most, allocated once, when its size is known to be allowed. */
export class Inbox implements Pick<FrameReader, 'part'> {
  readonly #limit: number;
  readonly #deliver: (channel: number, bytes: Uint8Array) => void;
  #partial: Unfinished | null = null;
  /** What the peer did wrong, for people; it is not read any further. */
  fault: string | null = null;

  constructor(limit: number, deliver: (channel: number, bytes: Uint8Array) => void) {
    this.#limit = limit;
    this.#deliver = deliver;
  }

  part(channel: number, remaining: number, payload: Uint8Array): void {
    if (this.fault !== null) return;
    if (this.#partial !== null) this.#next(this.#partial, channel, remaining, payload);
    else if (payload.length + remaining > this.#limit) {
      this.fault = `a message of ${payload.length + remaining} bytes, more than ${this.#limit}`;
    } else if (remaining === 0) this.#deliver(channel, payload);
    else {
      const bytes = new Uint8Array(payload.length + remaining);
      bytes.set(payload);
      this.#partial = { channel, bytes, filled: payload.length };
    }
  }

  #next(partial: Unfinished, channel: number, remaining: number, payload: Uint8Array): void {
    const { bytes, filled } = partial;
    if (channel !== partial.channel || filled + payload.length + remaining !== bytes.length || payload.length === 0) {
      this.fault = 'parts that are no message together';
      return;
    }
    bytes.set(payload, filled);
    partial.filled += payload.length;
    if (remaining > 0) return;
    this.#partial = null;
    this.#deliver(channel, bytes);
  }
}
