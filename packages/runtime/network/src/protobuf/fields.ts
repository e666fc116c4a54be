/**
 * @file Protobuf fields for the hand-written codecs. A field can be written at an offset of a buffer, encoded as a
 * buffer of its own, or appended to a writer. Numbers must be non-negative safe integers.
 */
import { AbiWriter } from '@hypersync/interface';

/** The wire types of protobuf. */
export const WIRE_TYPES = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const;

/** Returns the tag of a varint field. */
export const varintTag = (field: number): number => (field << 3) | WIRE_TYPES.varint;
/** Returns the tag of a length-delimited field. */
export const delimitedTag = (field: number): number => (field << 3) | WIRE_TYPES.delimited;

/** Returns the encoded size of a varint. */
export function varintBytes(value: number): number {
  let size = 1;
  for (let limit = 0x80; value >= limit; limit *= 0x80) size++;
  return size;
}

/** Returns the size of a field below 16 that {@link writeNumber} writes. */
export const numberBytes = (value: number): number => (value === 0 ? 0 : 1 + varintBytes(value));

/** Returns the size of a field below 16 whose content has this length. */
export const fieldBytes = (length: number): number => 1 + varintBytes(length) + length;

function writeVarint(target: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) target[at++] = (rest & 0x7f) | 0x80;
  target[at] = rest;
  return at + 1;
}

/** Writes a tag, and the number or length that follows it. Returns the offset after them. */
export function writeField(target: Uint8Array, at: number, tag: number, value: number): number {
  return writeVarint(target, writeVarint(target, at, tag), value);
}

/** Writes a number, unless it is the default of 0. Returns the offset after it. */
export function writeNumber(target: Uint8Array, at: number, field: number, value: number): number {
  return value === 0 ? at : writeField(target, at, varintTag(field), value);
}

function encodeField(tag: number, value: number): Buffer {
  const encoded = Buffer.allocUnsafe(varintBytes(tag) + varintBytes(value));
  writeField(encoded, 0, tag, value);
  return encoded;
}

/** Encodes a number even if it is 0, as a member of a `oneof` requires. */
export function varintField(field: number, value: number): Buffer {
  return encodeField(varintTag(field), value);
}

/** Encodes a number or a flag. The result is empty for the default of 0. */
export function numberField(field: number, value: number): Buffer {
  return value === 0 ? Buffer.alloc(0) : varintField(field, value);
}

/** Encodes an `int64`, which may be negative, in a field below 16. */
export function int64Field(field: number, value: bigint): Uint8Array {
  const encoded = [varintTag(field)];
  let rest = BigInt.asUintN(64, value);
  for (; rest >= 0x80n; rest >>= 7n) encoded.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...encoded, Number(rest));
}

/** Encodes a `fixed32`. */
export function fixed32Field(field: number, value: number): Buffer {
  const tag = (field << 3) | WIRE_TYPES.fixed32;
  const encoded = Buffer.allocUnsafe(varintBytes(tag) + 4);
  encoded.writeUInt32LE(value, writeVarint(encoded, 0, tag));
  return encoded;
}

/** Encodes a `fixed64`. */
export function fixed64Field(field: number, value: bigint): Buffer {
  const tag = (field << 3) | WIRE_TYPES.fixed64;
  const encoded = Buffer.allocUnsafe(varintBytes(tag) + 8);
  encoded.writeBigUInt64LE(value, writeVarint(encoded, 0, tag));
  return encoded;
}

/** Encodes the tag and the length of a field whose content follows. */
export function fieldPrefix(field: number, length: number): Buffer {
  return encodeField(delimitedTag(field), length);
}

/** Encodes bytes, text or a nested message from the parts of its content. */
export function delimitedField(field: number, parts: readonly Uint8Array[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return Buffer.concat([fieldPrefix(field, length), ...parts]);
}

/** Returns a writer for fields below 16. Its varints and length-prefixed bytes and strings match those of protobuf. */
export const newWriter = (): AbiWriter => new AbiWriter(Number.MAX_SAFE_INTEGER);

/** Writes a number, unless it is the default of 0. */
export function count(writer: AbiWriter, field: number, value: number): void {
  if (value === 0) return;
  writer.byte(varintTag(field));
  writer.uint(value);
}

/** Writes a boolean, unless it is the default of false. */
export function flag(writer: AbiWriter, field: number, value: boolean | undefined): void {
  if (value === true) count(writer, field, 1);
}

/** Writes a string, even if it is empty. */
export function text(writer: AbiWriter, field: number, value: string): void {
  writer.byte(delimitedTag(field));
  writer.text(value);
}

/** Writes bytes, even if they are empty. */
export function bytes(writer: AbiWriter, field: number, value: Uint8Array): void {
  writer.byte(delimitedTag(field));
  writer.bytes(value);
}

/** Writes bytes, unless they are the default of none. */
export function nonEmptyBytes(writer: AbiWriter, field: number, value: Uint8Array): void {
  if (value.length > 0) bytes(writer, field, value);
}

/** Moves the contents of `inner` into a field of `writer`. */
export function nested(writer: AbiWriter, field: number, inner: AbiWriter): void {
  bytes(writer, field, inner.written());
  inner.reset();
}
