/** @file The parts of protobuf's wire format that the hand-written codecs share. Field numbers must be below 16. */
import { AbiWriter } from '@hypersync/interface';

/** This writer's varints and length-prefixed bytes and strings match the protobuf wire format. */
export const newWriter = (): AbiWriter => new AbiWriter(Number.MAX_SAFE_INTEGER);

/** The tags of a field, by its wire type. */
export const varintTag = (field: number): number => field << 3;
export const delimitedTag = (field: number): number => (field << 3) | 2;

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

export function text(writer: AbiWriter, field: number, value: string): void {
  writer.byte(delimitedTag(field));
  writer.text(value);
}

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

const item = newWriter();

/**
 * Wraps the contents of `body` in a request or reply, and that in a one-element list. The result is a view of `body`.
 */
export function listOfOne(id: number, field: number, body: AbiWriter): Uint8Array {
  item.reset();
  count(item, 1, id);
  nested(item, field, body);
  nested(body, 1, item);
  return body.written();
}
