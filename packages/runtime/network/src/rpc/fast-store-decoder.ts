/**
 * @file Hand-written decoders for a put and a read of the store, and for their replies, under the rules of
 * fast-decoder.ts. Each reads the fields in the order of their numbers, and leaves anything else unread.
 */
import { AbiReader } from '@hypersync/interface';
import type * as pb from '../generated/client_pb.ts';
import { EXECUTE, EXECUTED, KEY_ENTRY, PUT_REQUEST, PUT_RESULT, RANGE_REQUEST, RANGE_RESULT } from './client-fields.ts';
import { delimitedTag, varintTag } from '../protobuf/fields.ts';

const EMPTY = new Uint8Array();
/** Stands in for the next tag after the last field. No field has this tag. */
const END = -1;
/** Stands in for the next tag after a nested message was read only in part. No field has this tag either. */
const INCOMPLETE = 0;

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
    const inner = new FieldReader(new AbiReader(this.#reader.bytes(), /* copy */ false));
    const message = read(inner);
    if (inner.atEnd) return this.#took(message);
    // No further field can match, so the outer message never reaches its end either.
    this.#tag = INCOMPLETE;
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
  const session = fields.uint64(EXECUTE.session);
  const sequence = fields.uint64(EXECUTE.sequence);
  const request = fields.message(EXECUTE.range, readRangeRequest) ?? fields.message(EXECUTE.put, readPutRequest);
  if (request === null || !fields.atEnd) return null;
  return {
    $typeName: 'hypersync.client.v1.Execute',
    session,
    sequence,
    repeats: 0,
    level: '',
    after: '',
    receipt: 0,
    request,
  };
}

/** Reads an `Executed` with the result of a put, or that of a range with at most one entry. */
export function readExecuted(reader: AbiReader): pb.Executed | null {
  const fields = new FieldReader(reader);
  const revision = fields.uint64(EXECUTED.revision);
  const result = fields.message(EXECUTED.range, readRangeResult) ?? fields.message(EXECUTED.put, readPutResult);
  return result === null || !fields.atEnd
    ? null
    : { $typeName: 'hypersync.client.v1.Executed', revision, position: '', receipt: EMPTY, result };
}

function readRangeRequest(fields: FieldReader): pb.Execute['request'] {
  const value: pb.RangeRequest = {
    $typeName: 'hypersync.client.v1.RangeRequest',
    key: fields.bytes(RANGE_REQUEST.key) ?? EMPTY,
    end: fields.bytes(RANGE_REQUEST.end),
    revision: fields.uint64(RANGE_REQUEST.revision),
    limit: fields.uint64(RANGE_REQUEST.limit),
    keysOnly: fields.flag(RANGE_REQUEST.keysOnly),
    count: fields.flag(RANGE_REQUEST.count),
  };
  return { case: 'range', value };
}

function readPutRequest(fields: FieldReader): pb.Execute['request'] {
  const value: pb.PutRequest = {
    $typeName: 'hypersync.client.v1.PutRequest',
    key: fields.bytes(PUT_REQUEST.key) ?? EMPTY,
    value: fields.bytes(PUT_REQUEST.value) ?? EMPTY,
    lease: fields.uint64(PUT_REQUEST.lease),
    previous: fields.flag(PUT_REQUEST.previous),
    keepValue: fields.flag(PUT_REQUEST.keepValue),
    keepLease: fields.flag(PUT_REQUEST.keepLease),
  };
  return { case: 'put', value };
}

function readRangeResult(fields: FieldReader): pb.Executed['result'] {
  const entry = fields.message(RANGE_RESULT.entries, readEntry);
  const entries = entry === null ? [] : [entry];
  return {
    case: 'range',
    value: { $typeName: 'hypersync.client.v1.RangeResult', entries, more: fields.flag(RANGE_RESULT.more) },
  };
}

function readPutResult(fields: FieldReader): pb.Executed['result'] {
  const previous = fields.message(PUT_RESULT.previous, readEntry) ?? undefined;
  return {
    case: 'put',
    value: { $typeName: 'hypersync.client.v1.PutResult', previous, truncated: fields.flag(PUT_RESULT.truncated) },
  };
}

function readEntry(fields: FieldReader): pb.KeyEntry {
  return {
    $typeName: 'hypersync.client.v1.KeyEntry',
    key: fields.bytes(KEY_ENTRY.key) ?? EMPTY,
    value: fields.bytes(KEY_ENTRY.value) ?? EMPTY,
    createRevision: fields.uint64(KEY_ENTRY.createRevision),
    modRevision: fields.uint64(KEY_ENTRY.modRevision),
    version: fields.uint64(KEY_ENTRY.version),
    lease: fields.uint64(KEY_ENTRY.lease),
    type: '',
    siblings: [],
  };
}
