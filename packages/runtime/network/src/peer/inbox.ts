import type { Range } from '../chunks/chunking.ts';
import type { IncomingOffer } from '../chunks/incoming-offers.ts';
import { decodeOffer, encodeHeld } from '../chunks/offer.ts';
import { Omissions } from '../chunks/omissions.ts';
import type { FrameReader } from './frame.ts';

/** A partially received message. */
interface Unfinished {
  readonly channel: number;
  readonly bytes: Uint8Array;
  filled: number;
  /** Null until the peer has made an offer. */
  omissions: Omissions | null;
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
      this.#partial = { channel, bytes, filled: payload.length, omissions: null };
    }
  }

  /**
   * Reads an offer for the unfinished message. Returns null if it violates the protocol.
   * @param reply Receives the encoded answer.
   */
  readOffer(encoded: Uint8Array, reply: (held: Uint8Array) => void): IncomingOffer | null {
    const message = this.#partial;
    const offer = decodeOffer(encoded);
    if (this.fault !== null) return null;
    if (offer === null || message === null || !mayOffer(message, offer.chunks)) {
      this.fault = 'an invalid offer of chunks';
      return null;
    }

    message.omissions = new Omissions([]);
    const answer: IncomingOffer['answer'] = (contents) => {
      // A message that has been delivered must never change.
      if (this.#partial !== message) return;
      for (const [i, content] of contents.entries()) {
        if (content !== null) message.bytes.set(content, offer.chunks[i]!.start);
      }
      message.omissions = new Omissions(offer.chunks.filter((_, i) => contents[i] !== null));
      reply(encodeHeld(contents.map((content) => content !== null)));
    };
    return { ...offer, message, answer };
  }

  #next(partial: Unfinished, channel: number, remaining: number, payload: Uint8Array): void {
    const { bytes, filled } = partial;
    const start = bytes.length - remaining - payload.length;
    const isNext = start === filled || start === partial.omissions?.skip(filled);
    if (channel !== partial.channel || !isNext || payload.length === 0) {
      this.fault = 'inconsistent message fragments';
      return;
    }
    bytes.set(payload, start);
    partial.filled = start + payload.length;
    if (remaining > 0) return;
    this.#partial = null;
    this.#deliver(channel, bytes);
  }
}

function mayOffer({ bytes, filled, omissions }: Unfinished, chunks: readonly Range[]): boolean {
  return omissions === null && chunks.every(({ start, end }) => start >= filled && end < bytes.length);
}
