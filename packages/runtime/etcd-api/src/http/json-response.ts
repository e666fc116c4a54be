/**
 * @file Turns a protobuf message into etcd's JSON while its bytes arrive, so that a large message is never held whole.
 */
import { ScalarType, type DescField, type DescMessage } from '@bufbuild/protobuf';
import { WIRE_TYPES } from '@hypersync/network/protobuf';
import { etcdNameOf } from './field-names.ts';

/** A message whose fields are being read. */
interface Level {
  readonly schema: DescMessage;
  /** The offset of its end in the whole response. */
  readonly end: number;
  /** The field that was written last. */
  last: DescField | null;
}

/**
 * Transcodes one response. Like etcd, it leaves out default values and writes 64-bit numbers as strings. The elements
 * of a repeated field must follow each other, and must not be packed.
 */
export class JsonTranscoder {
  readonly #levels: Level[];
  /** The bytes from the start of the first field that is incomplete, and their offset in the whole response. */
  #bytes: Buffer = Buffer.alloc(0);
  #offset = 0;
  #at = 0;
  #text = '{';
  /** The pieces after `#bytes`. They are joined only once the incomplete field has all of its bytes. */
  readonly #pieces: Buffer[] = [];
  #missingBytes = 0;

  constructor(schema: DescMessage, length: number) {
    this.#levels = [{ schema, end: length, last: null }];
  }

  get isComplete(): boolean {
    return this.#levels.length === 0;
  }

  /** Takes the next bytes, which may end anywhere, and returns the JSON that they complete. */
  push(piece: Uint8Array): string {
    this.#missingBytes -= piece.length;
    if (this.#missingBytes > 0) {
      this.#pieces.push(Buffer.from(piece));
      return '';
    }

    const view = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    this.#bytes = this.#bytes.length === 0 ? view : Buffer.concat([this.#bytes, ...this.#pieces.splice(0), view]);
    for (let level = this.#levels.at(-1); level !== undefined; level = this.#levels.at(-1)) {
      const start = this.#at;
      if (this.#offset + start >= level.end) {
        this.#text += level.last?.fieldKind === 'list' ? ']}' : '}';
        this.#levels.pop();
      } else if (!this.#readField(level)) {
        this.#missingBytes = this.#at - this.#bytes.length;
        this.#at = start;
        break;
      }
    }
    // The sender may reuse the piece, so the rest is copied.
    this.#bytes = Buffer.from(this.#bytes.subarray(this.#at));
    this.#offset += this.#at;
    this.#at = 0;
    const text = this.#text;
    this.#text = '';
    return text;
  }

  /**
   * Transcodes the next field, or only its start if it is a message. Returns false, and writes nothing, if more bytes
   * are needed.
   */
  #readField(level: Level): boolean {
    const tag = this.#readVarint();
    const number = tag === null ? null : this.#readVarint();
    if (tag === null || number === null) return false;
    const wireType = Number(tag) & 7;
    const field = level.schema.fields.find((one) => one.number === Number(tag) >>> 3);
    if (field === undefined || (wireType !== WIRE_TYPES.varint && wireType !== WIRE_TYPES.delimited))
      throw new TypeError(`${level.schema.name} has no field with the tag ${tag}.`);
    if (field.message !== undefined) {
      this.#writeField(level, field, '{');
      this.#levels.push({ schema: field.message, end: this.#offset + this.#at + Number(number), last: null });
      return true;
    }
    const start = this.#at;
    if (wireType === WIRE_TYPES.delimited) this.#at += Number(number);
    if (this.#at > this.#bytes.length) return false;
    if (number === 0 && field.fieldKind !== 'list') return true;
    if (wireType === WIRE_TYPES.varint) this.#writeField(level, field, numberAsJson(field, number));
    else if (field.scalar === ScalarType.BYTES)
      this.#writeField(level, field, `"${this.#bytes.toString('base64', start, this.#at)}"`);
    else this.#writeField(level, field, JSON.stringify(this.#bytes.toString('utf8', start, this.#at)));
    return true;
  }

  #writeField(level: Level, field: DescField, value: string): void {
    const { last } = level;
    level.last = field;
    if (field === last) {
      this.#text += `,${value}`;
      return;
    }
    if (last !== null) this.#text += last.fieldKind === 'list' ? '],' : ',';
    this.#text += `"${etcdNameOf(field)}":${field.fieldKind === 'list' ? '[' : ''}${value}`;
  }

  /**
   * Reads a varint, or returns null if the bytes end first. Only a number of more than 49 bits is returned as a bigint.
   */
  #readVarint(): number | bigint | null {
    const start = this.#at;
    let value = 0;
    for (let scale = 1; this.#at < this.#bytes.length; scale *= 128) {
      const byte = this.#bytes[this.#at++]!;
      value += (byte & 127) * scale;
      if (byte > 127) continue;
      if (this.#at - start <= 7) return value;
      return this.#bytes.subarray(start, this.#at).reduceRight((sum, one) => (sum << 7n) | BigInt(one & 127), 0n);
    }
    return null;
  }
}

function numberAsJson(field: DescField, value: number | bigint): string {
  if (field.enum !== undefined) return JSON.stringify(field.enum.value[Number(value)]?.name ?? Number(value));
  if (field.scalar === ScalarType.BOOL) return 'true';
  if (field.scalar === ScalarType.UINT32) return String(value);
  return `"${field.scalar === ScalarType.INT64 && typeof value === 'bigint' ? BigInt.asIntN(64, value) : value}"`;
}
