/**
 * The reader and writer that the sandbox ABI is built on. They also run inside the sandbox, which has only ECMAScript
 * built-ins, so they implement UTF-8 themselves. Malformed data throws a RangeError or TypeError, which the caller
 * converts to its own error.
 */
const TWO_31 = 2 ** 31;
/** LEB128 stores seven bits per byte, so eight bytes hold any safe integer. */
const UINT_BYTES = 8;

/** The largest buffer that a writer keeps across `reset`. A larger one, grown for a snapshot, is released. */
const KEPT_BYTES = 4 * 1024 * 1024;
const LEAST_BYTES = 256;
const EMPTY = new Uint8Array(0);

/** Appends values to a buffer that grows up to `maxBytes`. `reset` reuses the buffer, so steps do not allocate. */
export class AbiWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #view: DataView<ArrayBuffer>;
  #length = 0;
  readonly #maxBytes: number;
  readonly #initialBytes: number;

  constructor(maxBytes: number, initialBytes = 4096) {
    this.#maxBytes = maxBytes;
    this.#initialBytes = initialBytes;
    this.#bytes = new Uint8Array(Math.min(initialBytes, maxBytes));
    this.#view = new DataView(this.#bytes.buffer);
  }

  get length(): number {
    return this.#length;
  }

  /** The current buffer. Growing replaces it. */
  get buffer(): ArrayBuffer {
    return this.#bytes.buffer;
  }

  reset(): void {
    this.#length = 0;
    if (this.#bytes.length > Math.max(KEPT_BYTES, this.#initialBytes)) this.#useNew(this.#initialBytes);
  }

  /**
   * Returns the written bytes, which the caller then owns, and resets the writer. A large result takes over the buffer
   * to avoid copying it.
   */
  take(): Uint8Array<ArrayBuffer> {
    const written = this.written();
    // The caller may keep the result for a long time, so hand over the buffer only if little of it is unused.
    const fits = this.#bytes.length < 1.25 * this.#length;
    const taken = this.#length > KEPT_BYTES && fits ? written : written.slice();
    if (taken === written) this.#useNew(0);
    this.reset();
    return taken;
  }

  /** Discards everything after `length`. A batch uses this to remove an input that does not fit. */
  truncate(length: number): void {
    this.#length = Math.min(length, this.#length);
  }

  /** Returns a view of the written bytes. Writing after `reset` overwrites it. */
  written(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Grows once for about `bytes` more. Growing by doubling leaves as much garbage as is written, or twice that. */
  expect(bytes: number): void {
    this.#reserve(Math.min(bytes, this.#maxBytes - this.#length));
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  flag(value: boolean): void {
    if (typeof value !== 'boolean') throw new TypeError('not a boolean');
    this.byte(value ? 1 : 0);
  }

  /** Writes a non-negative safe integer as LEB128. Above 31 bits it divides, because shifts would wrap. */
  uint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError('not a non-negative safe integer');
    this.#reserve(UINT_BYTES);
    let rest = value;
    while (rest >= TWO_31) {
      this.#bytes[this.#length++] = (rest & 127) | 128; // The low bits of a safe integer survive the 32-bit conversion.
      rest = Math.floor(rest / 128);
    }
    while (rest >= 128) {
      this.#bytes[this.#length++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  float(value: number): void {
    if (typeof value !== 'number') throw new TypeError('not a number');
    this.#reserve(8);
    this.#view.setFloat64(this.#length, value);
    this.#length += 8;
  }

  bytes(value: Uint8Array): void {
    if (!(value instanceof Uint8Array)) throw new TypeError('not a Uint8Array');
    const length = value.length;
    this.uint(length);
    if (length === 0) return;
    this.#reserve(length);
    this.#bytes.set(value, this.#length);
    this.#length += length;
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /**
   * Writes length-prefixed UTF-8. It rejects lone surrogates, because two different keys could otherwise encode alike.
   */
  text(value: string): void {
    if (typeof value !== 'string') throw new TypeError('not a string');
    if (value.length < 128 && this.#ascii(value)) return;
    const length = utf8Length(value);
    this.uint(length);
    this.#reserve(length);
    this.#length = writeUtf8(this.#bytes, this.#length, value, length);
  }

  list<T>(items: readonly T[], write: (item: T) => void): void {
    this.uint(items.length);
    for (const item of items) write(item);
  }

  /** A single-pass fast path for short names and keys. Returns false and writes nothing if the text is not ASCII. */
  #ascii(text: string): boolean {
    const { length } = text;
    this.#reserve(1 + length);
    const bytes = this.#bytes;
    const start = this.#length + 1;
    for (let i = 0; i < length; i++) {
      const unit = text.charCodeAt(i);
      if (unit >= 0x80) return false;
      bytes[start + i] = unit;
    }
    bytes[start - 1] = length;
    this.#length = start + length;
    return true;
  }

  #reserve(more: number): void {
    const wanted = this.#length + more;
    if (wanted <= this.#bytes.length) return;
    if (wanted > this.#maxBytes) throw new RangeError(`more than ${this.#maxBytes} bytes`);
    // An empty writer's buffer may have been transferred to another thread, so do not read it.
    const before = this.#length === 0 ? null : this.written();
    this.#useNew(Math.min(this.#maxBytes, Math.max(wanted, this.#bytes.length * 2, LEAST_BYTES)));
    if (before !== null) this.#bytes.set(before);
  }

  #useNew(bytes: number): void {
    this.#bytes = new Uint8Array(bytes);
    this.#view = new DataView(this.#bytes.buffer);
  }
}

/**
 * Encodes text as UTF-8.
 * @throws RangeError if the text has a lone surrogate.
 */
export function encodeUtf8(text: string): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(utf8Length(text));
  writeUtf8(bytes, 0, text, bytes.length);
  return bytes;
}

/**
 * Decodes UTF-8 strictly.
 * @throws RangeError if the bytes are malformed or use an overlong encoding.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  return readUtf8(bytes, 0, bytes.length);
}

/** Returns the UTF-8 length in bytes. Throws a RangeError for a lone surrogate. */
function utf8Length(text: string): number {
  let length = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    if (unit >= 0xd800 && unit < 0xe000) {
      const next = text.charCodeAt(i + 1);
      if (unit >= 0xdc00 || !(next >= 0xdc00 && next < 0xe000)) throw new RangeError('text has a lone surrogate');
      length += 2;
      i++;
    } else {
      length += unit < 0x800 ? 1 : 2;
    }
  }
  return length;
}

/** Writes `text`, whose UTF-8 length is `length`, into space that is already reserved. Returns the end offset. */
function writeUtf8(into: Uint8Array, at: number, text: string, length: number): number {
  let end = at;
  if (length === text.length) {
    for (let i = 0; i < length; i++) into[end++] = text.charCodeAt(i);
    return end;
  }
  for (let i = 0; i < text.length; i++) {
    const point = text.codePointAt(i) ?? 0;
    if (point > 0xffff) i++;
    end = putUtf8(into, end, point);
  }
  return end;
}

function putUtf8(into: Uint8Array, at: number, point: number): number {
  let end = at;
  if (point < 0x80) {
    into[end++] = point;
  } else if (point < 0x800) {
    into[end++] = 0xc0 | (point >> 6);
    into[end++] = 0x80 | (point & 63);
  } else if (point < 0x1_0000) {
    into[end++] = 0xe0 | (point >> 12);
    into[end++] = 0x80 | ((point >> 6) & 63);
    into[end++] = 0x80 | (point & 63);
  } else {
    into[end++] = 0xf0 | (point >> 18);
    into[end++] = 0x80 | ((point >> 12) & 63);
    into[end++] = 0x80 | ((point >> 6) & 63);
    into[end++] = 0x80 | (point & 63);
  }
  return end;
}

/**
 * Reads the values that a writer wrote, and throws a RangeError at the first non-canonical byte. With `copy`, byte
 * strings are returned as copies, so their recipient cannot read or change the underlying buffer.
 */
export class AbiReader {
  readonly #bytes: Uint8Array;
  readonly #copy: boolean;
  #offset = 0;

  constructor(bytes: Uint8Array, copy: boolean) {
    this.#bytes = bytes;
    this.#copy = copy;
  }

  byte(): number {
    const value = this.#bytes[this.#offset];
    if (value === undefined) throw new RangeError('unexpected end of data');
    this.#offset++;
    return value;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new RangeError('not a boolean');
    return value === 1;
  }

  uint(): number {
    let value = 0;
    let unit = 1;
    for (let read = 0; read < UINT_BYTES; read++) {
      const byte = this.byte();
      value += (byte & 127) * unit;
      if (byte < 128) {
        // Each number has exactly one encoding, so reject a trailing zero group and values above 2^53 - 1.
        if ((byte === 0 && read > 0) || !Number.isSafeInteger(value)) throw new RangeError('not a canonical integer');
        return value;
      }
      unit *= 128;
    }
    throw new RangeError('integer too long');
  }

  float(): number {
    const start = this.#take(8);
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + start, 8).getFloat64(0);
  }

  bytes(): Uint8Array {
    const length = this.uint();
    if (length === 0 && !this.#copy) return EMPTY;
    const start = this.#take(length);
    return this.#copy ? this.#bytes.slice(start, start + length) : this.#bytes.subarray(start, start + length);
  }

  text(): string {
    const length = this.uint();
    const start = this.#take(length);
    return readAscii(this.#bytes, start, length) ?? readUtf8(this.#bytes, start, start + length);
  }

  /**
   * Reads the length of a list. Each element takes at least one byte, so a forged length cannot force a large
   * allocation.
   */
  count(): number {
    const count = this.uint();
    if (count > this.#bytes.length - this.#offset) throw new RangeError('list length exceeds the remaining data');
    return count;
  }

  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.count(); left > 0; left--) items.push(read());
    return items;
  }

  get atEnd(): boolean {
    return this.#offset === this.#bytes.length;
  }

  /** Reads all remaining bytes. */
  rest(): Uint8Array {
    const start = this.#take(this.#bytes.length - this.#offset);
    return this.#copy ? this.#bytes.slice(start) : this.#bytes.subarray(start);
  }

  /** The same as `atEnd`. */
  get isAtEnd(): boolean {
    return this.atEnd;
  }

  end(): void {
    if (!this.atEnd) throw new RangeError('unexpected trailing bytes');
  }

  #take(length: number): number {
    const start = this.#offset;
    if (length > this.#bytes.length - start) throw new RangeError('unexpected end of data');
    this.#offset = start + length;
    return start;
  }
}

/** Reusable scratch arrays for the code units of short strings, indexed by length. */
const UNITS = Array.from({ length: 65 }, (_, length) => [...new Uint8Array(length)]);

/**
 * Decodes a short ASCII string, or returns null for any other. It builds the string in one call, because repeated
 * concatenation would leave V8 holding a rope of small objects.
 */
function readAscii(bytes: Uint8Array, start: number, length: number): string | null {
  if (length === 0) return '';
  if (length >= UNITS.length) return null;
  const units = UNITS[length]!;
  for (let i = 0; i < length; i++) {
    const byte = bytes[start + i]!;
    if (byte >= 0x80) return null;
    units[i] = byte;
  }
  return String.fromCharCode(...units);
}

/** Decodes UTF-8, rejecting overlong forms, surrogates and code points above U+10FFFF. */
function readUtf8(bytes: Uint8Array, start: number, end: number): string {
  let text = '';
  for (let i = start; i < end;) {
    const first = bytes[i] ?? 0;
    i++;
    if (first < 0x80) {
      text += String.fromCharCode(first);
      continue;
    }
    const more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    if (first < 0xc2 || first > 0xf4 || i + more > end) throw new RangeError('not UTF-8');
    let point = first & (0x3f >> more);
    for (let left = more; left > 0; left--) {
      const byte = bytes[i++] ?? 0;
      if ((byte & 0xc0) !== 0x80) throw new RangeError('not UTF-8');
      point = (point << 6) | (byte & 63);
    }
    const least = more === 1 ? 0x80 : more === 2 ? 0x800 : 0x1_0000;
    if (point < least || point > 0x10_ffff || (point >= 0xd800 && point < 0xe000)) throw new RangeError('not UTF-8');
    text += String.fromCodePoint(point);
  }
  return text;
}
