/**
 * @file Hand-written decoders for a put and a read of the store, and for their replies, under the rules of
 * fast-decoder.ts. Each reads the fields in the order of their numbers, and leaves anything else unread.
 */
import { AbiReader } from '@hypersync/interface';
import type * as pb from '../generated/client_pb.ts';
import { delimitedTag, varintTag } from '../protobuf/fields.ts';

const EMPTY = new Uint8Array();
/** No field has this tag. */
const END = -1;
/** Field numbers, which are the same in `Execute` and `Executed`. */
const RANGE = 6;
const PUT = 7;

/** Reads the fields of one message. A field that is not the next one has its default value. */
class FieldReader {
  readonly #reader: AbiReader;
  #tag = END;

  constructor(reader: AbiReader) {
    this.#reader = reader;
    this.#advance();
  }

  get atEnd(): boolean {
    return this.#tag === END;
  }

  uint64(field: number): bigint {
    return this.#tag === varintTag(field) ? BigInt(this.#took(this.#reader.uint())) : 0n;
  }

  flag(field: number): boolean {
    return this.#tag === varintTag(field) && this.#took(this.#reader.flag());
  }

  bytes(field: number): Uint8Array | undefined {
    return this.#tag === delimitedTag(field) ? this.#took(this.#reader.bytes()) : undefined;
  }

  /** Decodes a nested message. Returns null if it is absent, or if `read` leaves a part of it. */
  message<T>(field: number, read: (fields: FieldReader) => T): T | null {
    if (this.#tag !== delimitedTag(field)) return null;
    const inner = new FieldReader(new AbiReader(this.#reader.bytes(), false));
    const message = read(inner);
    if (inner.atEnd) return this.#took(message);
    // No caller asks for this tag, so the outer message stays incomplete too.
    this.#tag = 0;
    return null;
  }

  #took<T>(value: T): T {
    this.#advance();
    return value;
  }

  #advance(): void {
    this.#tag = this.#reader.atEnd ? END : this.#reader.byte();
  }
}

/** Reads an `Execute` with a put or a range, and at most an operation ID. */
export function readExecute(reader: AbiReader): pb.Execute | null {
  const fields = new FieldReader(reader);
  const session = fields.uint64(1);
  const sequence = fields.uint64(2);
  const request = fields.message(RANGE, readRangeRequest) ?? fields.message(PUT, readPutRequest);
  if (request === null || !fields.atEnd) return null;
  return { $typeName: 'hypersync.client.v1.Execute', session, sequence, repeats: 0, level: '', after: '', request };
}

/** Reads an `Executed` with the result of a put, or that of a range with at most one entry. */
export function readExecuted(reader: AbiReader): pb.Executed | null {
  const fields = new FieldReader(reader);
  const revision = fields.uint64(1);
  const result = fields.message(RANGE, readRangeResult) ?? fields.message(PUT, readPutResult);
  return result === null || !fields.atEnd
    ? null
    : { $typeName: 'hypersync.client.v1.Executed', revision, position: '', result };
}

function readRangeRequest(fields: FieldReader): pb.Execute['request'] {
  const value: pb.RangeRequest = {
    $typeName: 'hypersync.client.v1.RangeRequest',
    key: fields.bytes(1) ?? EMPTY,
    end: fields.bytes(2),
    revision: fields.uint64(3),
    limit: fields.uint64(4),
    keysOnly: fields.flag(5),
    count: fields.flag(6),
  };
  return { case: 'range', value };
}

function readPutRequest(fields: FieldReader): pb.Execute['request'] {
  const value: pb.PutRequest = {
    $typeName: 'hypersync.client.v1.PutRequest',
    key: fields.bytes(1) ?? EMPTY,
    value: fields.bytes(2) ?? EMPTY,
    lease: fields.uint64(3),
    previous: fields.flag(4),
    keepValue: fields.flag(5),
    keepLease: fields.flag(6),
  };
  return { case: 'put', value };
}

function readRangeResult(fields: FieldReader): pb.Executed['result'] {
  const entry = fields.message(1, readEntry);
  const entries = entry === null ? [] : [entry];
  return { case: 'range', value: { $typeName: 'hypersync.client.v1.RangeResult', entries, more: fields.flag(2) } };
}

function readPutResult(fields: FieldReader): pb.Executed['result'] {
  const previous = fields.message(1, readEntry) ?? undefined;
  return { case: 'put', value: { $typeName: 'hypersync.client.v1.PutResult', previous, truncated: fields.flag(2) } };
}

function readEntry(fields: FieldReader): pb.KeyEntry {
  return {
    $typeName: 'hypersync.client.v1.KeyEntry',
    key: fields.bytes(1) ?? EMPTY,
    value: fields.bytes(2) ?? EMPTY,
    createRevision: fields.uint64(3),
    modRevision: fields.uint64(4),
    version: fields.uint64(5),
    lease: fields.uint64(6),
    type: '',
    siblings: [],
  };
}
