/**
 * @file Decodes and encodes the messages of `Put` by hand, because the protobuf library's reflection costs more than
 * everything else that this package does for a write. A test compares the results with those of the generated code.
 */
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { delimitedTag, fieldBytes, varintBytes, varintTag, writeField } from '@hypersync/network/protobuf';
import { NO_BYTES } from './convert.ts';
import type { PutRequest } from './generated/rpc_pb.ts';

// The field numbers of rpc.proto, by message.
const PUT_REQUEST = { key: 1, value: 2, lease: 3, prevKv: 4, ignoreValue: 5, ignoreLease: 6 } as const;
const PUT_RESPONSE = { header: 1 } as const;
const RESPONSE_HEADER = { revision: 3 } as const;

export type PutFields = Pick<PutRequest, 'key' | 'value' | 'lease' | 'prevKv' | 'ignoreValue' | 'ignoreLease'>;

/**
 * Decodes a `PutRequest`.
 * @throws If the message is malformed.
 */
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
    if (field === PUT_REQUEST.key) put.key = reader.bytes();
    else if (field === PUT_REQUEST.value) put.value = reader.bytes();
    else if (field === PUT_REQUEST.lease) put.lease = BigInt(reader.int64());
    else if (field === PUT_REQUEST.prevKv) put.prevKv = reader.bool();
    else if (field === PUT_REQUEST.ignoreValue) put.ignoreValue = reader.bool();
    else if (field === PUT_REQUEST.ignoreLease) put.ignoreLease = reader.bool();
    else reader.skip(type, field);
  }
  return put;
}

const HEADER_TAG = delimitedTag(PUT_RESPONSE.header);
const REVISION_TAG = varintTag(RESPONSE_HEADER.revision);

/**
 * Encodes a response that has only a header.
 * @param others The header's encoded fields except the revision.
 */
export function encodeHeaderOnly(others: Uint8Array, revision: number): Buffer {
  const length = others.length + 1 + varintBytes(revision);
  const frame = Buffer.allocUnsafe(fieldBytes(length));
  const at = writeField(frame, 0, HEADER_TAG, length);
  frame.set(others, at);
  writeField(frame, at + others.length, REVISION_TAG, revision);
  return frame;
}
