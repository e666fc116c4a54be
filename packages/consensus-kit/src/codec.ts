import { sha256 } from './sha256.ts';
import { decodeUtf8, encodeUtf8, isAscii } from './utf8.ts';

const TWO_32 = 0x1_0000_0000;

/** For the bits of a double; shared, since it is filled and read in one go. A view per writer would cost more than the writing. */
const DOUBLE = new DataView(new ArrayBuffer(8));

/** Buffers of finished writers, to write into again: making one costs more than filling it. */
const SPARE: Uint8Array[] = [];
const SPARE_BYTES = 4096;
const MAX_SPARE = 16;
/** From here on a finished buffer is given away, with what it has beyond its content. */
const LARGE_BYTES = 1024 * 1024;

/** Without bytes there is nothing to change, so all share it. */
const EMPTY = new Uint8Array(0);
/** Names and keys: built letter by letter, which for longer strings costs more than a copy. */
const SHORT = 32;
/** A copy of up to so many bytes needs no memory outside the heap, which costs ten times as much as a view. */
const IN_HEAP = 64;

/** Appends values to a growing buffer. Wrong values are this program's mistakes, so they throw RangeError. */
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
    const larger = new Uint8Array(Math.max(capacity, this.#buffer.length * 2));
    larger.set(this.#buffer);
    this.#buffer = larger;
  }

  u8(value: number): this {
    checkRange(value, 0xff, 'u8');
    const at = this.#reserve(1); // first: it may replace the buffer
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

  /** A non-negative safe integer in 1 to 8 bytes: seven bits a byte, lowest first (LEB128). */
  varint(value: number): this {
    if ((value & 0x7f) !== value || this.#length === this.#buffer.length) return this.#anyVarint(value);
    this.#buffer[this.#length++] = value;
    return this;
  }

  /** Apart, so that the engine takes the common case into its callers. */
  #anyVarint(value: number): this {
    checkRange(value, Number.MAX_SAFE_INTEGER, 'varint');
    let count = 1;
    for (let bound = 0x80; value >= bound; bound *= 0x80) count++;
    let at = this.#reserve(count);
    const buffer = this.#buffer;
    let rest = value;
    while (rest >= 0x80) {
      buffer[at++] = (rest & 0x7f) | 0x80; // exact also above 2^32: the low bits of a safe integer
      rest = rest < TWO_32 ? rest >>> 7 : Math.floor(rest / 0x80);
    }
    buffer[at] = rest;
    return this;
  }

  /**
   * Each as `varint` would; the caller vouches for their range. For thousands of wide numbers: through `varint` they would have the engine
   * compile it anew, and all that calls it, in the middle of a snapshot.
   */
  varints(values: Float64Array): this {
    const bytes = new Uint8Array(8 * values.length);
    let at = 0;
    for (let i = 0; i < values.length; i++) at = putWide(bytes, at, values[i]!);
    return this.raw(bytes.subarray(0, at));
  }

  /** All NaNs are written as one, so that equal states have equal bytes. Big-endian. */
  f64(value: number): this {
    DOUBLE.setFloat64(0, Number.isNaN(value) ? Number.NaN : value);
    const at = this.#reserve(8);
    for (let i = 0; i < 8; i++) this.#buffer[at + i] = DOUBLE.getUint8(i);
    return this;
  }

  /** Length in bytes as varint, then generalised UTF-8: any JavaScript string. */
  string(value: string): this {
    if (!isAscii(value)) return this.bytes(encodeUtf8(value));
    this.varint(value.length);
    const at = this.#reserve(value.length);
    for (let i = 0; i < value.length; i++) this.#buffer[at + i] = value.charCodeAt(i);
    return this;
  }

  /** Length as varint, then the bytes. */
  bytes(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** The bytes alone. */
  raw(value: Uint8Array): this {
    const at = this.#reserve(value.length);
    this.#buffer.set(value, at);
    return this;
  }

  /** Count as varint, then each item. */
  list<T>(items: readonly T[], write: (writer: this, item: T) => void): this {
    this.varint(items.length);
    for (const item of items) write(this, item);
    return this;
  }

  /** What was written, for the caller to keep. The writer may go on. */
  finish(): Uint8Array {
    if (this.#length >= LARGE_BYTES) {
      // Whole states: making room for a copy costs more than all else. The buffer is full now, as below.
      this.#buffer = this.#buffer.subarray(0, this.#length);
      return this.#buffer;
    }
    const written = copyOf(this.#buffer, 0, this.#length);
    if (this.#buffer.length === SPARE_BYTES && this.#length < SPARE_BYTES) {
      if (SPARE.length < MAX_SPARE) SPARE.push(this.#buffer);
      this.#buffer = written; // full, so that going on moves to a buffer of its own
    }
    return written;
  }

  /** SHA-256 of what was written, without a copy of it, and the end of this writer: it is empty afterwards. */
  hash(): Uint8Array {
    const digest = sha256(this.#buffer, this.#length);
    if (this.#buffer.length === SPARE_BYTES) {
      if (SPARE.length < MAX_SPARE) SPARE.push(this.#buffer);
      this.#buffer = EMPTY;
    }
    this.#length = 0;
    return digest;
  }
}

/**
 * Reads what a peer may have forged. Nothing throws: the first bad read turns `ok` false for good, and from then on every
 * read gives zero, '' or empty. A message is well-formed when `done()` is true at the end, which also refuses trailing
 * bytes. There is one encoding per value: overlong varints and booleans other than 0 and 1 are refused.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #offset = 0;
  #ok = true;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** False once anything was wrong. */
  get ok(): boolean {
    return this.#ok;
  }

  get remaining(): number {
    return this.#ok ? this.#bytes.length - this.#offset : 0;
  }

  /** Marks the message as bad, for checks of the caller's own (an unknown tag, a value out of range). */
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

  /** A safe integer in [0, max]. */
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

  /** A string of at most `max` encoded bytes. */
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

  /** A copy of at most `max` bytes. */
  bytes(max: number): Uint8Array {
    return this.raw(this.varint(max));
  }

  /** A copy of exactly `length` bytes. */
  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return at < 0 || length === 0 ? EMPTY : copyOf(this.#bytes, at, at + length);
  }

  /** How far it has read. */
  get offset(): number {
    return this.#offset;
  }

  /** What was read since `offset`, as `part` gives it; empty once not ok. */
  since(offset: number): Uint8Array {
    return this.#ok ? this.#between(offset, this.#offset) : EMPTY;
  }

  /** At most `max` bytes, maybe as a view that keeps the whole message: for what makes up most of one, and is let go together. */
  part(max: number): Uint8Array {
    const at = this.#take(this.varint(max));
    return at < 0 ? EMPTY : this.#between(at, this.#offset);
  }

  #between(from: number, to: number): Uint8Array {
    return to - from <= IN_HEAP ? copyOf(this.#bytes, from, to) : this.#bytes.subarray(from, to);
  }

  /** At most `max` items; reading stops at the first bad one, so a forged count costs nothing. Empty once not ok. */
  list<T>(max: number, read: (reader: this) => T): T[] {
    const count = this.varint(max);
    if (count === 0) return [];
    const items = [read(this)]; // most have one, and a list that grows from nothing makes room for seventeen
    for (let i = 1; i < count && this.#ok; i++) items.push(read(this));
    return this.#ok ? items : [];
  }

  /** True when every read was good and no byte is left. */
  done(): boolean {
    return this.#ok && this.#offset === this.#bytes.length;
  }
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/** Negative, zero or positive; a prefix comes first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
}

/** A varint, in two halves that are small integers. Returns where it ends. */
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

/** For a few bytes `slice` takes longer to find out what to make than to copy them. */
function copyOf(bytes: Uint8Array, from: number, to: number): Uint8Array {
  if (to - from > SHORT) return bytes.slice(from, to);
  const copy = new Uint8Array(to - from);
  for (let i = 0; i < to - from; i++) copy[i] = bytes[from + i]!;
  return copy;
}

/** Null unless all of it is ASCII. */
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
    throw new RangeError(`${what}: ${value} is not in [0, ${max}]`);
}
