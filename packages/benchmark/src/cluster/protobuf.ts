/** @file The part of protobuf's wire format that etcd's messages use: integers and length-delimited fields. */

const [VARINT, LENGTH_DELIMITED] = [0, 2];

function varint(value: number): readonly number[] {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128);
  bytes.push(rest);
  return bytes;
}

/** Encodes a field whose number is below 16. Text is UTF-8, and a list holds the fields of a nested message. */
export function field(number: number, content: number | string | Buffer | readonly Buffer[]): Buffer {
  if (typeof content === 'number') return Buffer.of((number << 3) | VARINT, ...varint(content));
  if (typeof content === 'string') return field(number, Buffer.from(content));
  if (!Buffer.isBuffer(content)) return field(number, Buffer.concat(content));
  return Buffer.concat([Buffer.of((number << 3) | LENGTH_DELIMITED, ...varint(content.length)), content]);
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
    if ((tag & 7) !== VARINT) this.#at += this.integer;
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
