/**
 * @file Hand-written decoders for the most frequent messages of client.proto: a plain proposal, a put or a read of the
 * store, and their replies. They accept only the canonical encoding and return null for anything else, which is then
 * left to the protobuf library. A test compares the results with the library's.
 */
import { AbiReader } from '@hypersync/interface';
import type { Answer, Committed, Propose, Request } from '../generated/client_pb.ts';
import { readExecute, readExecuted } from './fast-store-decoder.ts';
import { delimitedTag as delimited, varintTag as varint } from '../protobuf/fields.ts';

const EMPTY = new Uint8Array();
const LARGEST_ID = 0xffff_ffff;

/** The tags of `id`, and of `propose` in a request or `committed` in an answer. */
const [ID, BODY] = [varint(1), delimited(2)];
/** The tags of `execute` in a request, and of `executed` in an answer. */
const [EXECUTE, EXECUTED] = [delimited(8), delimited(7)];
const [SESSION, SEQUENCE, KEY, VALUE] = [varint(1), varint(2), delimited(4), delimited(5)];
const [POSITION, RESULT, CERTIFICATE, NODE] = [delimited(1), delimited(2), delimited(3), delimited(4)];

/** Decodes a `Request` that proposes a value, with at most a key and an operation ID, or that `readExecute` reads. */
export function decodeFrequentRequest(bytes: Uint8Array): Request | null {
  return decode(bytes, (id, tag, reader): Request | null => {
    const $typeName = 'hypersync.client.v1.Request';
    if (tag === BODY) {
      const value = readPropose(reader);
      return value && { $typeName, id, ask: { case: 'propose', value } };
    }
    const value = tag === EXECUTE ? readExecute(reader) : null;
    return value && { $typeName, id, ask: { case: 'execute', value } };
  });
}

/** Decodes an `Answer` that reports a commit, except of a failed comparison, or that `readExecuted` reads. */
export function decodeFrequentAnswer(bytes: Uint8Array): Answer | null {
  return decode(bytes, (id, tag, reader): Answer | null => {
    const $typeName = 'hypersync.client.v1.Answer';
    if (tag === BODY) {
      const value = readCommitted(reader);
      return value && { $typeName, id, outcome: { case: 'committed', value } };
    }
    const value = tag === EXECUTED ? readExecuted(reader) : null;
    return value && { $typeName, id, outcome: { case: 'executed', value } };
  });
}

/** Reads the ID and the length of the body, which must be the rest of the message, and leaves the body to `read`. */
function decode<T>(bytes: Uint8Array, read: (id: number, tag: number, body: AbiReader) => T | null): T | null {
  try {
    const reader = new AbiReader(bytes, false);
    if (reader.byte() !== ID) return null;
    const id = reader.uint();
    const tag = reader.byte();
    if (id > LARGEST_ID || (tag !== BODY && tag !== EXECUTE && tag !== EXECUTED)) return null;
    const body = reader.bytes();
    return reader.atEnd ? read(id, tag, new AbiReader(body, false)) : null;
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
  };
  while (!reader.atEnd) {
    const tag = reader.byte();
    if (tag === SESSION) message.session = BigInt(reader.uint());
    else if (tag === SEQUENCE) message.sequence = BigInt(reader.uint());
    else if (tag === KEY) message.key = reader.text();
    else if (tag === VALUE) message.value = reader.bytes();
    else return null;
  }
  return message;
}

function readCommitted(reader: AbiReader): Committed | null {
  const message: Committed = { $typeName: 'hypersync.client.v1.Committed', position: '', certificate: EMPTY, node: '' };
  while (!reader.atEnd) {
    const tag = reader.byte();
    if (tag === POSITION) message.position = reader.text();
    else if (tag === RESULT) message.result = reader.bytes();
    else if (tag === CERTIFICATE) message.certificate = reader.bytes();
    else if (tag === NODE) message.node = reader.text();
    else return null;
  }
  return message;
}
