/**
 * @file Hand-written decoders for the most frequent messages of client.proto: a plain proposal, a put or a read of the
 * store, and their replies. They return null for any other message or field, and for a number or text that is not
 * encoded canonically. The protobuf library then decodes the message. A test compares the results with the library's.
 */
import { AbiReader } from '@hypersync/interface';
import type { Answer, Committed, Propose, Request } from '../generated/client_pb.ts';
import { ANSWER, COMMITTED, PROPOSE, REQUEST } from './client-fields.ts';
import { readExecute, readExecuted } from './fast-store-decoder.ts';
import { delimitedTag, varintTag } from '../protobuf/fields.ts';

const EMPTY = new Uint8Array();
const LARGEST_ID = 0xffff_ffff;

/** An `Answer` has its ID in the same field as a `Request`. */
const ID_TAG = varintTag(REQUEST.id);

/** Decodes a `Request` that proposes a value, with at most a key and an operation ID, or that `readExecute` reads. */
export function decodeFrequentRequest(bytes: Uint8Array): Request | null {
  return decode(bytes, (id, tag, reader): Request | null => {
    const $typeName = 'hypersync.client.v1.Request';
    if (tag === delimitedTag(REQUEST.propose)) {
      const value = readPropose(reader);
      return value && { $typeName, id, ask: { case: 'propose', value } };
    }
    const value = tag === delimitedTag(REQUEST.execute) ? readExecute(reader) : null;
    return value && { $typeName, id, ask: { case: 'execute', value } };
  });
}

/** Decodes an `Answer` that reports a commit, except of a failed comparison, or that `readExecuted` reads. */
export function decodeFrequentAnswer(bytes: Uint8Array): Answer | null {
  return decode(bytes, (id, tag, reader): Answer | null => {
    const $typeName = 'hypersync.client.v1.Answer';
    if (tag === delimitedTag(ANSWER.committed)) {
      const value = readCommitted(reader);
      return value && { $typeName, id, outcome: { case: 'committed', value } };
    }
    const value = tag === delimitedTag(ANSWER.executed) ? readExecuted(reader) : null;
    return value && { $typeName, id, outcome: { case: 'executed', value } };
  });
}

const isFrequentBody = (tag: number): boolean =>
  tag === delimitedTag(REQUEST.propose) ||
  tag === delimitedTag(REQUEST.execute) ||
  tag === delimitedTag(ANSWER.committed) ||
  tag === delimitedTag(ANSWER.executed);

/** Reads the ID and the length of the body, which must be the rest of the message, and leaves the body to `read`. */
function decode<T>(bytes: Uint8Array, read: (id: number, tag: number, body: AbiReader) => T | null): T | null {
  try {
    const reader = new AbiReader(bytes, /* copy */ false);
    if (reader.byte() !== ID_TAG) return null;
    const id = reader.uint();
    const tag = reader.byte();
    if (id > LARGEST_ID || !isFrequentBody(tag)) return null;
    const body = reader.bytes();
    return reader.atEnd ? read(id, tag, new AbiReader(body, /* copy */ false)) : null;
  } catch {
    // The protobuf library then decodes the message, and reports what is wrong with it.
    return null;
  }
}

function readPropose(reader: AbiReader): Propose | null {
  const message: Propose = {
    $typeName: 'hypersync.client.v1.Propose',
    session: 0n,
    sequence: 0n,
    kind: '',
    key: undefined,
    value: EMPTY,
    seen: '',
    repeats: 0,
    after: '',
    receipt: 0,
  };
  while (!reader.atEnd) {
    const tag = reader.byte();
    if (tag === varintTag(PROPOSE.session)) message.session = BigInt(reader.uint());
    else if (tag === varintTag(PROPOSE.sequence)) message.sequence = BigInt(reader.uint());
    else if (tag === delimitedTag(PROPOSE.key)) message.key = reader.text();
    else if (tag === delimitedTag(PROPOSE.value)) message.value = reader.bytes();
    else return null;
  }
  return message;
}

function readCommitted(reader: AbiReader): Committed | null {
  const message: Committed = { $typeName: 'hypersync.client.v1.Committed', position: '', certificate: EMPTY, node: '' };
  while (!reader.atEnd) {
    const tag = reader.byte();
    if (tag === delimitedTag(COMMITTED.position)) message.position = reader.text();
    else if (tag === delimitedTag(COMMITTED.result)) message.result = reader.bytes();
    else if (tag === delimitedTag(COMMITTED.certificate)) message.certificate = reader.bytes();
    else if (tag === delimitedTag(COMMITTED.node)) message.node = reader.text();
    else return null;
  }
  return message;
}
