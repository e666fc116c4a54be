/** @file The part of protobuf's wire format that etcd's messages use: integers and length-delimited fields. */
import { delimitedField, varintField, WIRE_TYPES } from '@hypersync/network/protobuf';

/** Encodes a field. Text is UTF-8, and a list holds the fields of a nested message. */
export function field(number: number, content: number | string | Buffer | readonly Buffer[]): Buffer {
  if (typeof content === 'number') return varintField(number, content);
  if (typeof content === 'string') return field(number, Buffer.from(content));
  return delimitedField(number, Buffer.isBuffer(content) ? [content] : content);
}

/** A cursor over the fields of a message. It copies nothing. */
export class FieldReader {
  /** The number of the current field. */
  number = 0;
  /** The value of the current field if it is an integer, and otherwise its length. Above 2^53 it is rounded. */
  integer = 0;
  readonly #buffer: Buffer;
  readonly #end: number;
  #at: number;

  constructor(buffer: Buffer, start = 0, end = buffer.length) {
    this.#buffer = buffer;
    this.#at = start;
    this.#end = end;
  }

  /** Moves to the next field, and returns false if there is none. */
  next(): boolean {
    if (this.#at >= this.#end) return false;
    const tag = this.#varint();
    this.number = tag >> 3;
    this.integer = this.#varint();
    if ((tag & 7) !== WIRE_TYPES.varint) this.#at += this.integer;
    if (this.#at > this.#end) throw new RangeError('A protobuf message is truncated.');
    return true;
  }

  /** Moves to the next field with this number. */
  find(number: number): this | undefined {
    while (this.next()) if (this.number === number) return this;
    return undefined;
  }

  nested(): FieldReader {
    return new FieldReader(this.#buffer, this.#at - this.integer, this.#at);
  }

  bytes(): Buffer {
    return this.#buffer.subarray(this.#at - this.integer, this.#at);
  }

  /** Returns a field that holds ASCII. */
  text(): string {
    return this.#buffer.toString('latin1', this.#at - this.integer, this.#at);
  }

  #varint(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.#buffer.readUInt8(this.#at++);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }
}
