/**
 * @file Writes the JSON of a page of entries straight into bytes. Decoding each value, escaping it and encoding it
 * again costs more than reading it from the store. A test compares the result with that of `entryAsJson`.
 */
import { borrowBuffer, freeOwnedBuffers } from '@hypersync/base/buffer-memory';
import type { KeyEntry } from '@hypersync/kv-model';
import { toJson } from '../bytes-as-json.ts';
import { entryAsJson } from './responses.ts';

/** About what the JSON of an entry adds to its key and value. */
const ENTRY_OVERHEAD = 112;
const QUOTE = 0x22;
/** Multiplying a byte by this repeats it in all four bytes of a word. */
const EACH_BYTE = 0x01010101;

const KEY = Buffer.from('{"key":');
const VALUE = Buffer.from(',"value":');
const CREATE_REVISION = Buffer.from(',"createRevision":');
const MOD_REVISION = Buffer.from(',"modRevision":');
const VERSION = Buffer.from(',"version":');
const LEASE = Buffer.from(',"lease":');
const END = Buffer.from('}');
const COMMA = Buffer.from(',');

/** Returns the JSON of an object with `entries` and the other fields, and frees the buffers that the entries own. */
export function pageAsJson(
  entries: readonly KeyEntry[],
  keysOnly: boolean,
  others: { readonly more: boolean },
): Buffer {
  const tail = `],${JSON.stringify(others).slice(1)}`;
  const capacity = entries.reduce((sum, { key, value }) => sum + key.length + value.length + ENTRY_OVERHEAD, 0);
  const json = new JsonWriter(capacity + tail.length);
  json.text('{"entries":[');
  entries.forEach((entry, at) => {
    if (at > 0) json.raw(COMMA);
    writeEntry(json, entry, keysOnly);
  });
  json.text(tail);
  freeOwnedBuffers(entries);
  return json.written;
}

function writeEntry(json: JsonWriter, entry: KeyEntry, keysOnly: boolean): void {
  if ((entry.type ?? entry.siblings) !== undefined) return json.text(JSON.stringify(entryAsJson(entry, keysOnly)));
  json.bytesField(KEY, entry.key);
  if (!keysOnly) json.bytesField(VALUE, entry.value);
  json.countField(CREATE_REVISION, entry.createRevision);
  json.countField(MOD_REVISION, entry.modRevision);
  json.countField(VERSION, entry.version);
  json.countField(LEASE, entry.lease);
  json.raw(END);
}

class JsonWriter {
  #bytes: Buffer;
  #words: DataView;
  #length = 0;

  constructor(capacity: number) {
    this.#bytes = borrow(capacity);
    this.#words = new DataView(this.#bytes.buffer, this.#bytes.byteOffset);
  }

  get written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  text(text: string): void {
    this.#reserve(Buffer.byteLength(text));
    this.#length += this.#bytes.write(text, this.#length);
  }

  countField(name: Buffer, count: number): void {
    this.raw(name);
    let digits = 1;
    for (let limit = 10; count >= limit; limit *= 10) digits++;
    this.#reserve(digits);
    let rest = count;
    for (let at = digits - 1; at >= 0; at--) {
      const tens = Math.floor(rest / 10);
      this.#bytes[this.#length + at] = 0x30 + (rest - 10 * tens);
      rest = tens;
    }
    this.#length += digits;
  }

  bytesField(name: Buffer, bytes: Uint8Array): void {
    this.raw(name);
    this.#reserve(bytes.length + 2);
    const start = this.#length + 1;
    const end = start + bytes.length;
    this.#bytes.set(bytes, start);
    if (!isPlainText(this.#words, start, end)) return this.text(JSON.stringify(toJson(bytes)));
    this.#bytes[start - 1] = QUOTE;
    this.#bytes[end] = QUOTE;
    this.#length = end + 1;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#bytes.length) return;
    const { written } = this;
    this.#bytes = borrow(this.#length + (this.#length >> 1) + bytes + ENTRY_OVERHEAD);
    this.#words = new DataView(this.#bytes.buffer, this.#bytes.byteOffset);
    this.#bytes.set(written);
  }
}

function borrow(length: number): Buffer {
  const { buffer, byteOffset } = borrowBuffer(length);
  return Buffer.from(buffer, byteOffset, length);
}

/** Whether bytes are ASCII that needs no escapes. It tests four at a time. */
function isPlainText(words: DataView, start: number, end: number): boolean {
  let at = start;
  for (; at + 4 <= end; at += 4) if (hasSpecialByte(words.getInt32(at, true))) return false;
  for (; at < end; at++) if (hasSpecialByte(Math.imul(words.getUint8(at), EACH_BYTE))) return false;
  return true;
}

/** Subtracting from an ASCII byte sets its high bit exactly if it was smaller. */
function hasSpecialByte(word: number): boolean {
  const controls = word - 0x20202020;
  const quotes = (word ^ 0x22222222) - 0x01010101;
  const backslashes = (word ^ 0x5c5c5c5c) - 0x01010101;
  return ((word | controls | quotes | backslashes) & 0x80808080) !== 0;
}
