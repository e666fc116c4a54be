import { PassThrough } from 'node:stream';
import { fromBinary } from '@bufbuild/protobuf';
import { describe, expect, it } from 'vitest';
import * as etcd from '../src/generated/rpc_pb.ts';
import { JsonCall, type JsonCallDeps } from '../src/http/json-call.ts';
import { encodeJson, ObjectScanner } from '../src/http/json-request.ts';
import { JsonTranscoder } from '../src/http/json-response.ts';
import { ROUTES } from '../src/http/routes.ts';
import { encode } from '../src/methods.ts';
import { bytes } from './client.ts';

describe('a response', () => {
  const kv = { key: bytes('a'), value: bytes('value'), lease: -(2n ** 63n) };
  const message = encode(etcd.TxnResponseSchema, {
    header: { clusterId: 2n ** 64n - 1n, revision: 2n ** 53n + 1n },
    succeeded: true,
    responses: [
      { response: { case: 'responseRange', value: { kvs: [kv, {}], count: 2n } } },
      { response: { case: 'responsePut', value: {} } },
    ],
  });
  const expected =
    '{"header":{"cluster_id":"18446744073709551615","revision":"9007199254740993"},"succeeded":true,"responses":[' +
    '{"response_range":{"kvs":[{"key":"YQ==","value":"dmFsdWU=","lease":"-9223372036854775808"},{}],"count":"2"}},' +
    '{"response_put":{}}]}';

  it("has etcd's JSON form wherever its bytes are split", () => {
    for (let size = 1; size <= message.length; size++) {
      const transcoder = new JsonTranscoder(etcd.TxnResponseSchema, message.length);
      let text = '';
      for (let at = 0; at < message.length; at += size) {
        expect(transcoder.isComplete).toBe(false);
        text += transcoder.push(message.subarray(at, at + size));
      }
      expect([text, transcoder.isComplete]).toEqual([expected, true]);
    }
  });

  it('is written as its bytes arrive', () => {
    const transcoder = new JsonTranscoder(etcd.TxnResponseSchema, message.length);
    expect(transcoder.push(message.subarray(0, -5))).toContain('"value":"dmFsdWU="');
  });
});

it('a stream gathers a message only within the memory budget, and releases its share when its client is gone', () => {
  const budget = { free: 10_000 };
  const written: string[] = [];
  const response = Object.assign(new PassThrough(), {
    setHeader: () => {},
    write: (text: string) => written.push(text),
  });
  const request = Object.assign(new PassThrough(), { headers: {} });
  const call = new JsonCall(ROUTES.get('watch')!, { request, response, budget } as unknown as JsonCallDeps);
  const piece = encode(etcd.WatchResponseSchema, { events: [{ kv: { value: new Uint8Array(1500) } }] });
  call.beginMessage(10 * piece.length);
  for (let count = 0; count < 2; count++) call.sendPiece(piece, () => {});
  expect(written).toEqual([]);
  call.sendPiece(piece, () => {});
  expect([written.length, budget.free < 6000]).toEqual([1, true]);
  response.emit('close');
  expect(budget.free).toBe(10_000);
});

describe('a request', () => {
  it('keeps every digit of a 64-bit number, and ignores nulls and unknown fields', () => {
    const message = encodeJson(etcd.LeaseGrantRequestSchema, '{"ID":9007199254740993,"TTL":null,"retry":{"a":[1]}}');
    expect(fromBinary(etcd.LeaseGrantRequestSchema, message)).toMatchObject({ id: 9007199254740993n, ttl: 0n });
  });

  it.each([
    ['an unknown name in an enum', '{"compare":[{"target":"create"}]}'],
    ['a number out of range', '{"compare":[{"version":9223372036854775808}]}'],
    ['a fraction', '{"compare":[{"version":1.5}]}'],
    ['nesting without bounds', `${'{"success":[{"request_txn":'.repeat(20_000)}{}${'}]}'.repeat(20_000)}`],
  ])('is refused if it has %s', (_, text) => {
    expect(() => encodeJson(etcd.TxnRequestSchema, text)).toThrow('not a valid request in JSON');
  });

  it('ends at its own closing brace, not at one in a string', () => {
    const text = bytes(String.raw` {"a":"}\"}\\","b":{}}{`);
    const scanner = new ObjectScanner();
    const ends = [...text].map((byte) => scanner.scan(Uint8Array.of(byte)));
    expect(ends.indexOf(1)).toBe(text.length - 2);
  });
});
