/** @file Writes objects as JSON in UTF-8, without building the text or its values on the heap. */
import { ByteWriter, decodeUtf8, encodeUtf8 } from '@hypersync/consensus-kit';
import { TYPES, type TypeTag } from '../address.ts';
import type { ObjectNode } from '../object-tree.ts';
import { concatBytes, finishPooled, unpack } from '../packed.ts';
import type { ValueList } from '../sequence/value-list.ts';
import { counterTotal } from '../types/counter.ts';
import { lastWritten } from '../types/registers.ts';

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const CHUNK = 65_536;
const ESCAPES: Readonly<Record<number, string>> = { 0x09: '\\t', 0x0a: '\\n', 0x0d: '\\r', 0x22: '\\"', 0x5c: '\\\\' };

const buffer = new Uint8Array(CHUNK);

/**
 * Returns an object as JSON. Bytes are a string if they are printable UTF-8, and otherwise `{"base64": "..."}`. Where a
 * register has several values or a field several types, they are listed in `{"conflict": [...]}`.
 */
export function encodeJson(node: ObjectNode, type: TypeTag): Uint8Array {
  const writer = new JsonWriter();
  writer.object(node, type);
  return writer.finish();
}

class JsonWriter {
  readonly #chunks: Uint8Array[] = [];
  #length = 0;

  finish(): Uint8Array {
    const rest = buffer.subarray(0, this.#length);
    return this.#chunks.length === 0 ? finishPooled(new ByteWriter().raw(rest)) : concatBytes([...this.#chunks, rest]);
  }

  object(node: ObjectNode, type: TypeTag): void {
    switch (TYPES[type]) {
      case 'g-counter':
      case 'pn-counter':
        return this.#ascii(String(counterTotal(node.entries(type))));
      case 'lww-register':
        return this.#bytes(lastWritten(node.entries(type)));
      case 'mv-register':
        return this.#alternatives(node.entries(type), ({ payload }) => this.#bytes(unpack(payload)));
      case 'or-set':
        return this.#items('[', ']', node.elements(), (element) => this.#string(element));
      case 'text':
        return this.#string(node.sequence(type)!.content() as string);
      case 'list':
        return this.#items('[', ']', node.sequence(type)!.contents(), (run) => this.#values(run as ValueList));
      case 'or-map':
        return this.#items('{', '}', node.sortedFields(), ([field, child]) => {
          this.#string(field);
          this.#ascii(':');
          this.#alternatives(child.types(), (each) => this.object(child, each));
        });
    }
  }

  #alternatives<T>(items: readonly T[], write: (item: T) => void): void {
    if (items.length === 1) write(items[0]!);
    else this.#items('{"conflict":[', ']}', items, write);
  }

  #items<T>(open: string, close: string, items: readonly T[], write: (item: T) => void): void {
    this.#ascii(open);
    for (const [i, item] of items.entries()) {
      if (i > 0) this.#ascii(',');
      write(item);
    }
    this.#ascii(close);
  }

  #values(list: ValueList): void {
    const cursor = list.cursor();
    for (let i = 0; cursor.next(); i++) {
      if (i > 0) this.#ascii(',');
      this.#bytes(cursor.bytes, cursor.from, cursor.to);
    }
  }

  /** A surrogate pair at the edge of a chunk becomes two escapes, which parse as the same character. */
  #string(text: string): void {
    this.#ascii('"');
    for (let at = 0; at < text.length; at += CHUNK) {
      const escaped = JSON.stringify(text.slice(at, at + CHUNK)).slice(1, -1);
      if (/^[ -~]*$/.test(escaped)) this.#ascii(escaped);
      else for (const byte of encodeUtf8(escaped)) this.#put(byte);
    }
    this.#ascii('"');
  }

  #bytes(bytes: Uint8Array, from = 0, to = bytes.length): void {
    if (!isPrintable(bytes, from, to)) return this.#base64(bytes, from, to);
    this.#ascii('"');
    for (let i = from; i < to; i++) {
      const escape = ESCAPES[bytes[i]!];
      if (escape === undefined) this.#put(bytes[i]!);
      else this.#ascii(escape);
    }
    this.#ascii('"');
  }

  #base64(bytes: Uint8Array, from: number, to: number): void {
    this.#ascii('{"base64":"');
    for (let at = from; at < to; at += 3) {
      const count = Math.min(3, to - at);
      const group = (bytes[at]! << 16) | (count > 1 ? bytes[at + 1]! << 8 : 0) | (count > 2 ? bytes[at + 2]! : 0);
      for (let i = 0; i <= count; i++) this.#put(BASE64.charCodeAt((group >> (18 - 6 * i)) & 63));
      for (let i = count; i < 3; i++) this.#ascii('=');
    }
    this.#ascii('"}');
  }

  #ascii(text: string): void {
    for (let i = 0; i < text.length; i++) this.#put(text.charCodeAt(i));
  }

  #put(byte: number): void {
    if (this.#length === CHUNK) {
      this.#chunks.push(buffer.slice());
      this.#length = 0;
    }
    buffer[this.#length] = byte;
    this.#length++;
  }
}

function isPrintable(bytes: Uint8Array, from: number, to: number): boolean {
  let isAscii = true;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (byte < 0x20 && ESCAPES[byte] === undefined) return false;
    if (byte >= 0x80) isAscii = false;
  }
  return isAscii || decodeUtf8(bytes.subarray(from, to))?.isWellFormed() === true;
}
