import type { FrameReader } from './frame.ts';

/** A partially received message. */
interface Unfinished {
  readonly channel: number;
  readonly bytes: Uint8Array;
  filled: number;
}

/**
 * Reassembles the messages of a lane from their parts. Buffers at most one message, allocated once after its size has
 * been checked.
 */
export class Inbox implements Pick<FrameReader, 'part'> {
  readonly #limit: number;
  readonly #deliver: (channel: number, bytes: Uint8Array) => void;
  #partial: Unfinished | null = null;
  /** Description of the peer's protocol violation. Once set, further input is ignored. */
  fault: string | null = null;

  constructor(limit: number, deliver: (channel: number, bytes: Uint8Array) => void) {
    this.#limit = limit;
    this.#deliver = deliver;
  }

  part(channel: number, remaining: number, payload: Uint8Array): void {
    if (this.fault !== null) return;
    if (this.#partial !== null) this.#next(this.#partial, channel, remaining, payload);
    else if (payload.length + remaining > this.#limit) {
      this.fault = `a message of ${payload.length + remaining} bytes (the limit is ${this.#limit})`;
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
      this.fault = 'inconsistent message fragments';
      return;
    }
    bytes.set(payload, filled);
    partial.filled += payload.length;
    if (remaining > 0) return;
    this.#partial = null;
    this.#deliver(channel, bytes);
  }
}
