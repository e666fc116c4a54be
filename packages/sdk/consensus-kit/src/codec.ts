import { sha256 } from './sha256.ts';
import { decodeUtf8, encodeUtf8, isAscii } from './utf8.ts';

const TWO_32 = 0x1_0000_0000;

/**
 * Scratch space for converting doubles. It is shared, because allocating a view per writer would cost more than the
 * write.
 */
const DOUBLE = new DataView(new ArrayBuffer(8));

/** A pool of buffers from finished writers. Allocating a buffer costs more than filling it. */
const SPARE: Uint8Array[] = [];
const SPARE_BYTES = 4096;
const MAX_SPARE = 16;
/** From this size, `finish` returns a view of the buffer, which keeps its unused capacity alive, instead of a copy. */
const LARGE_BYTES = 1024 * 1024;
/**
 * `finish` also returns a view if at most this many bytes are unused. A growing buffer reserves as many bytes for the
 * fields that follow a large value.
 */
const MAX_UNUSED_BYTES = 256;

/** An empty array cannot be modified, so it is safe to share. */
const EMPTY = new Uint8Array(0);
/** Up to this length, a byte-by-byte loop builds a string or a copy faster than a bulk operation. */
const SHORT = 32;
/**
 * V8 stores typed arrays up to this size on the heap. A larger copy needs external memory and costs ten times as much
 * as a view.
 */
const IN_HEAP = 64;

/** Encodes values into a growing buffer. An out-of-range value is a bug in the caller and throws a RangeError. */
export class ByteWriter {
  #buffer: Uint8Array;
  #length = 0;

  constructor(capacity = 64) {
    this.#buffer = capacity <= SPARE_BYTES ? (SPARE.pop() ?? new Uint8Array(SPARE_BYTES)) : new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  #reserve(count: number): number {
    const at = this.#length;
    this.#length = at + count;
    if (at + count > this.#buffer.length) this.#grow(at + count);
    return at;
  }

  #grow(capacity: number): void {
    const larger = new Uint8Array(Math.max(capacity + MAX_UNUSED_BYTES, this.#buffer.length * 2));
    larger.set(this.#buffer);
    this.#buffer = larger;
  }

  u8(value: number): this {
    checkRange(value, 0xff, 'u8');
    const at = this.#reserve(1); // may replace the buffer, so it must come first
    this.#buffer[at] = value;
    return this;
  }

  bool(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  u16(value: number): this {
    checkRange(value, 0xffff, 'u16');
    const at = this.#reserve(2);
    this.#buffer[at] = value >>> 8;
    this.#buffer[at + 1] = value;
    return this;
  }

  u32(value: number): this {
    checkRange(value, TWO_32 - 1, 'u32');
    const at = this.#reserve(4);
    this.#buffer[at] = value >>> 24;
    this.#buffer[at + 1] = value >>> 16;
    this.#buffer[at + 2] = value >>> 8;
    this.#buffer[at + 3] = value;
    return this;
  }

  /** Writes a non-negative safe integer as LEB128: 1 to 8 bytes of seven bits each, least significant first. */
  varint(value: number): this {
    if ((value & 0x7f) !== value || this.#length === this.#buffer.length) return this.#anyVarint(value);
    this.#buffer[this.#length++] = value;
    return this;
  }

  /** The slow path of `varint`. It is separate so that the engine inlines the common case. */
  #anyVarint(value: number): this {
    checkRange(value, Number.MAX_SAFE_INTEGER, 'varint');
    let count = 1;
    for (let bound = 0x80; value >= bound; bound *= 0x80) count++;
    let at = this.#reserve(count);
    const buffer = this.#buffer;
    let rest = value;
    while (rest >= 0x80) {
      buffer[at++] = (rest & 0x7f) | 0x80; // the mask is exact for any safe integer
      rest = rest < TWO_32 ? rest >>> 7 : Math.floor(rest / 0x80);
    }
    buffer[at] = rest;
    return this;
  }

  /**
   * Writes each value as a varint, without range checks. Use it for thousands of large numbers: passing them to
   * `varint` would deoptimize that method and all its callers in the middle of a snapshot.
   */
  varints(values: Float64Array): this {
    const bytes = new Uint8Array(8 * values.length);
    let at = 0;
    for (let i = 0; i < values.length; i++) at = putWide(bytes, at, values[i]!);
    return this.raw(bytes.subarray(0, at));
  }

  /** Writes a big-endian double. All NaNs get the same encoding, so that equal states have equal bytes. */
  f64(value: number): this {
    DOUBLE.setFloat64(0, Number.isNaN(value) ? Number.NaN : value);
    const at = this.#reserve(8);
    for (let i = 0; i < 8; i++) this.#buffer[at + i] = DOUBLE.getUint8(i);
    return this;
  }

  /** Writes any JavaScript string as a varint byte length followed by WTF-8. */
  string(value: string): this {
    if (!isAscii(value)) return this.bytes(encodeUtf8(value));
    this.varint(value.length);
    const at = this.#reserve(value.length);
    for (let i = 0; i < value.length; i++) this.#buffer[at + i] = value.charCodeAt(i);
    return this;
  }

  /** Writes a varint length followed by the bytes. */
  bytes(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** Writes the bytes without a length prefix. */
  raw(value: Uint8Array): this {
    const at = this.#reserve(value.length);
    this.#buffer.set(value, at);
    return this;
  }

  /** Writes a varint count followed by each item. */
  list<T>(items: readonly T[], write: (writer: this, item: T) => void): this {
    this.varint(items.length);
    for (const item of items) write(this, item);
    return this;
  }

  /** Returns the bytes written so far. The caller may keep them, and the writer remains usable. */
  finish(): Uint8Array {
    const isNearlyFull = this.#length > SPARE_BYTES && this.#buffer.length - this.#length <= MAX_UNUSED_BYTES;
    if (isNearlyFull || this.#length >= LARGE_BYTES) {
      // For a large value, allocating a copy would dominate the cost. The buffer is now full, so a later write replaces
      // it.
      this.#buffer = this.#buffer.subarray(0, this.#length);
      return this.#buffer;
    }
    const written = copyOf(this.#buffer, 0, this.#length);
    if (this.#buffer.length === SPARE_BYTES && this.#length < SPARE_BYTES) {
      if (SPARE.length < MAX_SPARE) SPARE.push(this.#buffer);
      this.#buffer = written; // full, so a later write allocates a new buffer
    }
    return written;
  }

  /** Returns the SHA-256 of the bytes written, without copying them, and empties the writer. */
  hash(): Uint8Array {
    const digest = sha256(this.#buffer, this.#length);
    this.#empty();
    return digest;
  }

  /** Copies the bytes written to the start of `target`, and empties the writer. */
  moveTo(target: Uint8Array): void {
    target.set(this.#buffer.subarray(0, this.#length));
    this.#empty();
  }

  #empty(): void {
    if (this.#buffer.length === SPARE_BYTES) {
      if (SPARE.length < MAX_SPARE) SPARE.push(this.#buffer);
      this.#buffer = EMPTY;
    }
    this.#length = 0;
  }
}

/**
 * Decodes untrusted bytes without throwing. The first invalid read sets `ok` to false permanently, and later reads
 * return zero or an empty value. A message is well-formed if `done()` is true at the end, which also rejects trailing
 * bytes. Overlong varints and booleans other than 0 and 1 are invalid, so each value has one encoding.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #offset = 0;
  #ok = true;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** False after any invalid read. */
  get ok(): boolean {
    return this.#ok;
  }

  get remaining(): number {
    return this.#ok ? this.#bytes.length - this.#offset : 0;
  }

  /** Marks the message as invalid. For the caller's own checks, such as an unknown tag. */
  fail(): void {
    this.#ok = false;
  }

  #take(count: number): number {
    const at = this.#offset;
    if (!this.#ok || count > this.#bytes.length - at) {
      this.#ok = false;
      return -1;
    }
    this.#offset = at + count;
    return at;
  }

  u8(): number {
    const at = this.#take(1);
    return at < 0 ? 0 : this.#bytes[at]!;
  }

  bool(): boolean {
    const value = this.u8();
    if (value > 1) this.fail();
    return value === 1;
  }

  u16(): number {
    const at = this.#take(2);
    return at < 0 ? 0 : this.#bytes[at]! * 0x100 + this.#bytes[at + 1]!;
  }

  u32(): number {
    const at = this.#take(4);
    const bytes = this.#bytes;
    return at < 0 ? 0 : ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
  }

  /** Reads a varint in [0, max]. */
  varint(max: number = Number.MAX_SAFE_INTEGER): number {
    const bytes = this.#bytes;
    const start = this.#offset;
    const end = this.#ok ? Math.min(start + 8, bytes.length) : start;
    for (let at = start, value = 0, scale = 1; at < end; at++, scale *= 0x80) {
      const byte = bytes[at]!;
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      if ((byte === 0 && at > start) || value > max) break;
      this.#offset = at + 1;
      return value;
    }
    this.fail();
    return 0;
  }

  f64(): number {
    const at = this.#take(8);
    if (at < 0) return 0;
    for (let i = 0; i < 8; i++) DOUBLE.setUint8(i, this.#bytes[at + i]!);
    return DOUBLE.getFloat64(0);
  }

  /** Reads a string of at most `max` encoded bytes. */
  string(max: number): string {
    const length = this.varint(max);
    const at = this.#take(length);
    if (at < 0) return '';
    const ascii = length <= SHORT ? asciiAt(this.#bytes, at, at + length) : null;
    if (ascii !== null) return ascii;
    const text = decodeUtf8(this.#bytes.subarray(at, at + length));
    if (text === null) this.fail();
    return text ?? '';
  }

  /** Reads a length-prefixed byte string of at most `max` bytes and returns a copy. */
  bytes(max: number): Uint8Array {
    return this.raw(this.varint(max));
  }

  /** Reads exactly `length` bytes and returns a copy. */
  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return at < 0 || length === 0 ? EMPTY : copyOf(this.#bytes, at, at + length);
  }

  /** Moves past `length` bytes. */
  skip(length: number): void {
    this.#take(length);
  }

  /** The number of bytes read so far. */
  get offset(): number {
    return this.#offset;
  }

  /** Returns the bytes read since `offset`, possibly as a view (see `part`). Empty if the reader has failed. */
  since(offset: number): Uint8Array {
    return this.#ok ? this.#between(offset, this.#offset) : EMPTY;
  }

  /**
   * Like `bytes`, but may return a view that keeps the whole message in memory. Use it for data that makes up most of a
   * message and has the same lifetime.
   */
  part(max: number): Uint8Array {
    const at = this.#take(this.varint(max));
    return at < 0 ? EMPTY : this.#between(at, this.#offset);
  }

  #between(from: number, to: number): Uint8Array {
    return to - from <= IN_HEAP ? copyOf(this.#bytes, from, to) : this.#bytes.subarray(from, to);
  }

  /**
   * Reads a list of at most `max` items. It stops at the first invalid item, so a forged count causes no extra work.
   * Returns an empty list if the reader has failed.
   */
  list<T>(max: number, read: (reader: this) => T): T[] {
    const count = this.varint(max);
    if (count === 0) return [];
    const items = [read(this)]; // usually one item; growing [] would allocate 17 slots
    for (let i = 1; i < count && this.#ok; i++) items.push(read(this));
    return this.#ok ? items : [];
  }

  /** Returns true if every read was valid and no bytes remain. */
  done(): boolean {
    return this.#ok && this.#offset === this.#bytes.length;
  }
}

/** Whether two byte strings are equal. The comparison is not constant-time. */
export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/** Compares byte strings lexicographically. A prefix sorts first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
}

/** Writes a varint, splitting the value into two small integers for speed. Returns the end offset. */
function putWide(bytes: Uint8Array, from: number, value: number): number {
  let at = from;
  let low = value & 0x0fff_ffff;
  let high = (value / 0x1000_0000) | 0;
  for (; high > 0 || low >= 0x80; high >>= 7) {
    bytes[at++] = low | 0x80;
    low = (low >> 7) | ((high & 0x7f) << 21);
  }
  bytes[at] = low;
  return at + 1;
}

/** Copies a range. For a few bytes, a loop is faster than the fixed overhead of `slice`. */
function copyOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  if (to - from > SHORT) return bytes.slice(from, to);
  const copy = new Uint8Array(to - from);
  for (let i = 0; i < to - from; i++) copy[i] = bytes[from + i]!;
  return copy;
}

/** Decodes a range as ASCII. Returns null if it contains any other byte. */
function asciiAt(bytes: Uint8Array, from: number, to: number): string | null {
  let text = '';
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (byte >= 0x80) return null;
    text += String.fromCharCode(byte);
  }
  return text;
}

function checkRange(value: number, max: number, what: string): void {
  if (!Number.isInteger(value) || value < 0 || value > max)
    throw new RangeError(`Cannot encode ${value} as ${what}: expected an integer from 0 to ${max}.`);
}
