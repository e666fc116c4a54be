/**
 * @file The text form of a context: in base64url, a format byte, a checksum and the body. The checksum also covers the
 * key. It detects mistakes and is no secret, so a decoded context is still untrusted.
 */
import {
  ByteReader,
  ByteWriter,
  covers,
  fromBase64,
  sameBytes,
  toBase64,
  type Writers,
} from '@hypersync/consensus-kit';
import { readSparse, writeSparse } from '@hypersync/consensus-kit/leaderless';
import { CONTEXT_IS_AHEAD } from '@hypersync/interface/lost-writes';
import { FIELD_BYTES, LIST, MAX_DEPTH, TEXT } from '../address.ts';
import { includesDot, lastOf, normalised, readRange, writeRange } from '../dots.ts';
import { Refusal } from '../edit.ts';
import { lengthOf, MAX_RANGES, type Context, type View } from './context.ts';

const FORMAT = 1;
const CHECKSUM_BYTES = 6;

/** Encodes a context for the client. */
export function encodeContext({ vector, needs, own, views, scope }: Context, key: string, writers: Writers): string {
  const writersNeeded = needs.findLastIndex((counter) => counter > 0) + 1;
  const writer = new ByteWriter().varint(writers.since).varint(writersNeeded);
  writeSparse(writer, vector);
  writeSparse(writer, needs);
  writer
    .list(own, writeRange)
    .list(views, writeView)
    .bool(scope !== null);
  if (scope !== null) writePath(writer, scope);
  const body = writer.finish();
  const text = toBase64(new ByteWriter().u8(FORMAT).raw(checksumOf(key, body)).raw(body).finish());
  return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/**
 * Decodes a client's context. It is refused if it is damaged, belongs to another key or lineage, or has dots of a
 * writer that this member does not know yet.
 */
export function decodeContext(text: string, key: string, writers: Writers): Context | Refusal {
  const damaged = new Refusal(
    'invalid',
    `The context is damaged or belongs to another key. Read "${key}" with object.get.`,
  );
  const bytes = fromBase64(text.replaceAll('-', '+').replaceAll('_', '/'));
  if (bytes?.[0] !== FORMAT) return damaged;
  const body = bytes.subarray(1 + CHECKSUM_BYTES);
  if (!sameBytes(bytes.subarray(1, 1 + CHECKSUM_BYTES), checksumOf(key, body))) return damaged;

  const reader = new ByteReader(body);
  if (reader.varint() !== writers.since) {
    return new Refusal(
      'invalid',
      `The context is from before a migration, or from another cluster. Read "${key}" again.`,
    );
  }
  const writersNeeded = reader.varint();
  if (writersNeeded > writers.count) return new Refusal('no-quorum', CONTEXT_IS_AHEAD);
  return readContext(reader, writers.count) ?? damaged;
}

function readContext(reader: ByteReader, writers: number): Context | null {
  const vector = readSparse(reader, writers);
  const needs = readSparse(reader, writers);
  const own = normalised(reader.list(MAX_RANGES, () => readRange(reader, writers)));
  const views = reader.list(MAX_RANGES, () => readView(reader, writers));
  const scope = reader.bool() ? readPath(reader) : null;
  const listed = normalised(views.flatMap(({ ranges }) => ranges ?? []));
  if (!reader.done() || own === null || listed === null || !covers(needs, vector)) return null;
  return [...own, ...listed].every((range) => includesDot(needs, lastOf(range)))
    ? { vector, needs, own, views, scope }
    : null;
}

function checksumOf(key: string, body: Uint8Array): Uint8Array {
  return new ByteWriter().string(key).raw(body).hash().slice(0, CHECKSUM_BYTES);
}

function writeView(writer: ByteWriter, { path, type, length, ranges }: View): void {
  writePath(writer, path);
  writer
    .bool(type === TEXT)
    .varint(length)
    .bool(ranges !== null);
  if (ranges !== null) writer.list(ranges, writeRange);
}

function readView(reader: ByteReader, writers: number): View {
  const path = readPath(reader);
  const type = reader.bool() ? TEXT : LIST;
  const length = reader.varint(0xffff_ffff);
  const ranges = reader.bool() ? reader.list(MAX_RANGES, () => readRange(reader, writers)) : null;
  if (ranges !== null && lengthOf(ranges) !== length) reader.fail();
  return { path, type, length, ranges };
}

function writePath(writer: ByteWriter, path: readonly string[]): void {
  writer.list(path, (inner, field) => inner.string(field));
}

function readPath(reader: ByteReader): string[] {
  return reader.list(MAX_DEPTH, () => reader.string(FIELD_BYTES));
}
