/**
 * @file The messages of `Put` without the protobuf library's reflection, which costs more than the rest of this package
 * does for a write. A test compares the results with those of the generated code.
 */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { NO_BYTES } from './convert.ts';
import type { PutRequest } from './generated/rpc_pb.ts';

export type PutFields = Pick<PutRequest, 'key' | 'value' | 'lease' | 'prevKv' | 'ignoreValue' | 'ignoreLease'>;

/** @throws If the message is malformed. */
export function readPutRequest(frame: Uint8Array): PutFields {
  const put: PutFields = {
    key: NO_BYTES,
    value: NO_BYTES,
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  };
  for (const reader = new BinaryReader(frame); reader.pos < reader.len;) {
    const [field, type] = reader.tag();
    if (field === 1) put.key = reader.bytes();
    else if (field === 2) put.value = reader.bytes();
    else if (field === 3) put.lease = BigInt(reader.int64());
    else if (field === 4) put.prevKv = reader.bool();
    else if (field === 5) put.ignoreValue = reader.bool();
    else if (field === 6) put.ignoreLease = reader.bool();
    else reader.skip(type, field);
  }
  return put;
}

const HEADER_TAG = (1 << 3) | WireType.LengthDelimited;
const REVISION_TAG = (3 << 3) | WireType.Varint;
/** The size of the largest safe integer as a varint. */
const MAX_VARINT_BYTES = 8;

/**
 * Encodes a response that has only a header.
 * @param others The header's encoded fields except the revision. They are too short to need a second byte of length.
 */
export function encodeHeaderOnly(others: Uint8Array, revision: number): Buffer {
  const frame = Buffer.allocUnsafe(others.length + MAX_VARINT_BYTES + 3);
  frame.set(others, 2);
  let at = others.length + 2;
  frame[at++] = REVISION_TAG;
  let rest = revision;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) frame[at++] = (rest % 0x80) | 0x80;
  frame[at++] = rest;
  frame[0] = HEADER_TAG;
  frame[1] = at - 2;
  return frame.subarray(0, at);
}
