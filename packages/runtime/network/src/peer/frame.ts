/**
 * @file Hand-written codec for `Frame` of peer.proto, which is on the hot path. A test compares it with the generated
 * code.
 */
import { fieldBytes, numberBytes, varintBytes, WIRE_TYPES, writeField } from '../protobuf/fields.ts';

/** A message, or a fragment of one. */
export interface Part {
  readonly channel: number;
  /** Bytes of the message that follow in later parts. */
  readonly remaining: number;
  readonly payload: Uint8Array;
}

/** The fields of a frame besides its parts; null if absent. peer.proto describes them. */
export interface Signals {
  ping: number | null;
  pong: number | null;
  mark?: number | null;
  ack?: number | null;
  flags?: number | null;
  probe?: boolean;
  offer?: Uint8Array | null;
  held?: Uint8Array | null;
}

/** Receives the fields of a frame as they are decoded. */
export interface FrameReader extends Record<'ping' | 'pong' | 'mark' | 'ack' | 'flags', (value: number) => void> {
  /** `payload` is a view into the frame. */
  part(channel: number, remaining: number, payload: Uint8Array): void;
  probe(): void;
  offer(bytes: Uint8Array): void;
  held(bits: Uint8Array): void;
}

/** The bits of a frame's `flags`. */
export const FLAGS = { backlog: 1, congested: 2, stalled: 4 } as const;

/** More than a jumbo frame holds. */
const PROBE_BYTES = 10_000;

/** Upper bound on the encoding overhead of a part, in bytes. */
export const PART_OVERHEAD = 24;

/**
 * Limit on the fields of a frame, above what an outbox produces. Ten times as many empty parts would fit, and each
 * costs CPU time.
 */
const MAX_FIELDS = 3000;

// The protobuf tags of the fields of `Frame`, and then of `Part`.
const [PARTS, PING, PONG] = [0x0a, 0x10, 0x18];
const [MARK, ACK, LINK_FLAGS, PROBE] = [0x20, 0x28, 0x30, 0x3a];
const [OFFER, HELD] = [0x42, 0x4a];
const [CHANNEL, REMAINING, PAYLOAD] = [0x08, 0x10, 0x1a];
/** The lowest tags that belong to no known field. */
const [UNKNOWN_IN_FRAME, UNKNOWN_IN_PART] = [0x50, 0x20];

/** Encodes a frame with one allocation and one copy. Zero-valued fields are omitted, as in proto3. */
export function encodeFrame(parts: readonly Part[], signals: Readonly<Signals>): Buffer {
  const { ping, pong, mark = null, ack = null, flags = null, probe = false, offer = null, held = null } = signals;
  let size = optionalBytes(ping) + optionalBytes(pong) + optionalBytes(mark) + optionalBytes(ack);
  size += optionalBytes(flags) + (probe ? fieldBytes(PROBE_BYTES) : 0);
  if (offer !== null) size += fieldBytes(offer.length);
  if (held !== null) size += fieldBytes(held.length);
  for (const part of parts) size += fieldBytes(partSize(part));
  const frame = Buffer.allocUnsafe(size);
  let at = 0;
  for (const part of parts) {
    at = writeField(frame, at, PARTS, partSize(part));
    at = writePart(frame, at, part);
  }
  if (ping !== null) at = writeField(frame, at, PING, ping);
  if (pong !== null) at = writeField(frame, at, PONG, pong);
  if (mark !== null) at = writeField(frame, at, MARK, mark);
  if (ack !== null) at = writeField(frame, at, ACK, ack);
  if (flags !== null) at = writeField(frame, at, LINK_FLAGS, flags);
  if (probe) at = writeBytes(frame, at, PROBE, new Uint8Array(PROBE_BYTES));
  if (offer !== null) at = writeBytes(frame, at, OFFER, offer);
  if (held !== null) writeBytes(frame, at, HELD, held);
  return frame;
}

function writeBytes(frame: Buffer, start: number, tag: number, bytes: Uint8Array): number {
  const at = writeField(frame, start, tag, bytes.length);
  frame.set(bytes, at);
  return at + bytes.length;
}

function optionalBytes(value: number | null): number {
  return value === null ? 0 : 1 + varintBytes(value);
}

function partSize({ channel, remaining, payload }: Part): number {
  return numberBytes(channel) + numberBytes(remaining) + (payload.length === 0 ? 0 : fieldBytes(payload.length));
}

function writePart(frame: Buffer, start: number, { channel, remaining, payload }: Part): number {
  let at = start;
  if (channel !== 0) at = writeField(frame, at, CHANNEL, channel);
  if (remaining !== 0) at = writeField(frame, at, REMAINING, remaining);
  return payload.length === 0 ? at : writeBytes(frame, at, PAYLOAD, payload);
}

/**
 * Decodes a frame and passes each field to `reader`, skipping unknown fields. Returns false if the frame is malformed;
 * the fields before the error have been delivered by then.
 */
export function readFrame(frame: Uint8Array, reader: FrameReader): boolean {
  const cursor = new Cursor(frame, 0, frame.length);
  for (let fields = 1; cursor.more(); fields++) {
    if (fields > MAX_FIELDS) return false;
    const tag = cursor.varint();
    if (tag === PARTS) readPart(cursor, reader);
    else if (tag === PING) reader.ping(cursor.varint());
    else if (tag === PONG) reader.pong(cursor.varint());
    else if (tag === MARK) reader.mark(cursor.varint());
    else if (tag === ACK) reader.ack(cursor.varint());
    else if (tag === LINK_FLAGS) reader.flags(cursor.varint());
    else if (tag === PROBE) {
      cursor.at = cursor.span();
      reader.probe();
    } else if (tag === OFFER) reader.offer(cursor.view());
    else if (tag === HELD) reader.held(cursor.view());
    else cursor.skip(tag, UNKNOWN_IN_FRAME);
  }
  return !cursor.failed;
}

function readPart(frame: Cursor, reader: FrameReader): void {
  const end = frame.span();
  if (frame.failed) return;
  const cursor = new Cursor(frame.bytes, frame.at, end);
  let channel = 0;
  let remaining = 0;
  let payload = NOTHING;
  while (cursor.more()) {
    const tag = cursor.varint();
    if (tag === CHANNEL) channel = cursor.varint();
    else if (tag === REMAINING) remaining = cursor.varint();
    else if (tag === PAYLOAD) payload = cursor.view();
    else cursor.skip(tag, UNKNOWN_IN_PART);
  }
  frame.at = end;
  frame.failed = cursor.failed;
  if (!cursor.failed) reader.part(channel, remaining, payload);
}

const NOTHING: Uint8Array = new Uint8Array(0);

/** Bounds-checked reader. Reading past the end, or a number above 32 bits, sets `failed` and stops it. */
class Cursor {
  readonly bytes: Uint8Array;
  at: number;
  failed = false;
  readonly #end: number;

  constructor(bytes: Uint8Array, at: number, end: number) {
    this.bytes = bytes;
    this.at = at;
    this.#end = end;
  }

  more(): boolean {
    return !this.failed && this.at < this.#end;
  }

  varint(): number {
    let value = 0;
    for (let shift = 0; shift < 35 && this.at < this.#end; shift += 7) {
      const byte = this.bytes[this.at++] ?? 0;
      if (shift === 28 && byte > 0x0f) break;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
    return this.#fail();
  }

  /** Reads a length prefix and returns the offset at which the field ends. */
  span(): number {
    const length = this.varint();
    if (length > this.#end - this.at) this.#fail();
    return this.failed ? this.at : this.at + length;
  }

  /** Reads a field with a length prefix, without copying it. */
  view(): Uint8Array {
    const end = this.span();
    const bytes = this.bytes.subarray(this.at, end);
    this.at = end;
    return bytes;
  }

  /** Skips an unknown field. A known field with the wrong wire type is an error. */
  skip(tag: number, firstUnknown: number): void {
    const type = tag & 7;
    if (tag < firstUnknown) this.#fail();
    else if (type === WIRE_TYPES.varint) {
      const start = this.at;
      while (this.at < this.#end && (this.bytes[this.at] ?? 0) > 0x7f) this.at++;
      if (++this.at > this.#end || this.at - start > 10) this.#fail();
    } else if (type === WIRE_TYPES.delimited) this.at = this.span();
    else if (type === WIRE_TYPES.fixed64 || type === WIRE_TYPES.fixed32) {
      this.at += type === WIRE_TYPES.fixed64 ? 8 : 4;
      if (this.at > this.#end) this.#fail();
    } else this.#fail();
  }

  #fail(): number {
    this.failed = true;
    return 0;
  }
}
