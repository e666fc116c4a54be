/** @file The sandbox ABI's encoding of the calls that export and import state between epochs (`Heritage`). */
import { AbiReader, AbiWriter } from './bytes.ts';
import { decodeInit, encodeInit, writeImage } from './calls.ts';
import type { DurableImage, Inheritance, KeyedValues, MechanismInit } from '../mechanism.ts';

/** The arguments of one `Heritage.image` call. */
export interface InheritRequest {
  readonly inheritance: Inheritance;
  readonly init: MechanismInit;
}

export function encodeInherit(writer: AbiWriter, { inheritance, init }: InheritRequest): void {
  const inner = new AbiWriter(Number.MAX_SAFE_INTEGER);
  encodeInit(inner, init, new Map());
  writer.bytes(inner.written());
  writer.flag(inheritance.kind === 'own');
  if (inheritance.kind === 'own') writer.bytes(inheritance.state);
  else encodeEntries(writer, inheritance.entries);
}

export function decodeInherit(bytes: Uint8Array): InheritRequest {
  const reader = new AbiReader(bytes, /* copy */ true);
  const { init } = decodeInit(reader.bytes());
  const inheritance: Inheritance = reader.flag()
    ? { kind: 'own', state: reader.bytes() }
    : { kind: 'keyed', entries: readEntries(reader) };
  reader.end();
  return { inheritance, init };
}

export function encodeEntries(writer: AbiWriter, entries: readonly KeyedValues[]): void {
  writer.list(entries, ({ key, values }) => {
    writer.text(key);
    writer.list(values, (value) => writer.bytes(value));
  });
}

/** Reads key-value entries. The reader's `copy` setting decides whether the values are copies. */
export function readEntries(reader: AbiReader): readonly KeyedValues[] {
  return reader.list(() => ({ key: reader.text(), values: reader.list(() => reader.bytes()) }));
}

/** Encodes the result of `Heritage.image`, which is null if the state could not be imported. */
export function encodeImageReply(writer: AbiWriter, image: DurableImage | null): void {
  writer.flag(image !== null);
  if (image !== null) writeImage(writer, image);
}

export function decodeImageReply(bytes: Uint8Array): DurableImage | null {
  const reader = new AbiReader(bytes, /* copy */ true);
  const image = reader.flag() ? new Map(reader.list(() => [reader.text(), reader.bytes()] as const)) : null;
  reader.end();
  return image;
}

export function encodeEntriesReply(writer: AbiWriter, entries: readonly KeyedValues[] | null): void {
  writer.flag(entries !== null);
  if (entries !== null) encodeEntries(writer, entries);
}

export function decodeEntriesReply(bytes: Uint8Array): readonly KeyedValues[] | null {
  const reader = new AbiReader(bytes, /* copy */ true);
  const entries = reader.flag() ? readEntries(reader) : null;
  reader.end();
  return entries;
}
