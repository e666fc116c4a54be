import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { expect, it } from 'vitest';
import * as etcd from '../src/generated/rpc_pb.ts';
import { encode } from '../src/methods.ts';
import { encodeHeaderOnly, readPutRequest } from '../src/put-codec.ts';

const [key, value] = [Uint8Array.of(0, 255), new Uint8Array(300).fill(7)];
/** Field 15 with one byte, and field 16 with a number. */
const UNKNOWN_FIELDS = [0x7a, 1, 0, 0x80, 1, 5];

it.each<MessageInitShape<typeof etcd.PutRequestSchema>>([
  {},
  { key, value },
  { key, lease: 2n ** 62n, prevKv: true },
  { key, lease: -1n, ignoreValue: true },
  { value, ignoreLease: true },
])('reads request %# as the generated code does', (request) => {
  const frame = Uint8Array.from([...UNKNOWN_FIELDS, ...encode(etcd.PutRequestSchema, request)]);
  const expected = fromBinary(etcd.PutRequestSchema, frame, { readUnknownFields: false });
  expect({ ...readPutRequest(frame), $typeName: expected.$typeName }).toEqual({ ...expected });
});

it('refuses a truncated request', () => {
  expect(() => readPutRequest(encode(etcd.PutRequestSchema, { key, value }).subarray(0, -1))).toThrow(RangeError);
});

it.each([0, 1, 127, 128, 2 ** 32 + 5, Number.MAX_SAFE_INTEGER])('encodes a header with revision %i', (revision) => {
  const others = { clusterId: 2n ** 64n - 1n, memberId: 2n ** 63n, raftTerm: 2n ** 53n };
  const frame = encodeHeaderOnly(encode(etcd.ResponseHeaderSchema, others), revision);
  expect(fromBinary(etcd.PutResponseSchema, frame).header).toMatchObject({ ...others, revision: BigInt(revision) });
});
