import { ByteWriter, type ByteReader } from '@hypersync/consensus-kit';
import { PAYLOAD_BYTES } from '../entry.ts';
import { concatBytes, pack, unpack, type Packed } from '../packed.ts';

/** Steps through length-prefixed values. After `next`, the current one is [from, to) of `bytes`. */
export class ValueCursor {
  readonly bytes: Uint8Array;
  from = 0;
  to = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  next(): boolean {
    if (this.to === this.bytes.length) return false;
    let length = 0;
    this.from = this.to;
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = this.bytes[this.from]!;
      length |= (byte & 0x7f) << shift;
      this.from++;
    }
    this.to = this.from + length;
    return true;
  }
}

/** An immutable list of byte strings. It is kept in its encoding, so that an element costs no object. */
export class ValueList {
  readonly length: number;
  readonly packed: Packed;

  constructor(length: number, encoded: Uint8Array) {
    this.length = length;
    this.packed = pack(encoded);
  }

  static of(values: readonly Uint8Array[]): ValueList {
    const writer = new ByteWriter();
    for (const value of values) writer.bytes(value);
    return new ValueList(values.length, writer.finish().slice());
  }

  static concat(lists: readonly ValueList[]): ValueList {
    const length = lists.reduce((sum, list) => sum + list.length, 0);
    return new ValueList(length, concatBytes(lists.map(({ packed }) => unpack(packed))));
  }

  static read(reader: ByteReader): ValueList {
    const length = reader.varint(reader.remaining);
    const start = reader.offset;
    for (let i = 0; i < length && reader.ok; i++) reader.skip(reader.varint(PAYLOAD_BYTES));
    return new ValueList(reader.ok ? length : 0, reader.since(start).slice());
  }

  get byteLength(): number {
    return this.packed.length;
  }

  cursor(): ValueCursor {
    return new ValueCursor(unpack(this.packed));
  }

  slice(from: number, to: number = this.length): ValueList {
    const cursor = this.cursor();
    for (let i = 0; i < from; i++) cursor.next();
    const start = cursor.to;
    for (let i = from; i < to; i++) cursor.next();
    return new ValueList(to - from, cursor.bytes.slice(start, cursor.to));
  }

  /** Splits the list into parts, each of which ends with the value that reaches either limit. */
  *split(maxLength: number, maxBytes: number): Generator<ValueList> {
    const cursor = this.cursor();
    while (cursor.to < this.byteLength) {
      const start = cursor.to;
      let length = 0;
      for (let bytes = 0; length < maxLength && bytes < maxBytes && cursor.next(); length++) {
        bytes += cursor.to - cursor.from;
      }
      yield length === this.length ? this : new ValueList(length, cursor.bytes.slice(start, cursor.to));
    }
  }

  values(): Uint8Array[] {
    const values: Uint8Array[] = [];
    for (const cursor = this.cursor(); cursor.next();) values.push(cursor.bytes.slice(cursor.from, cursor.to));
    return values;
  }
}
