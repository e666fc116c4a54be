import type { KeyResult } from '@hypersync/kv-model';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import * as etcd from '../src/generated/rpc_pb.ts';
import { encode } from '../src/methods.ts';
import { encodeLeaseResponse, encodePutsResponse } from '../src/answers/small-responses.ts';

const header = { clusterId: 2n ** 63n, memberId: 5n, revision: 9n, raftTerm: 1n };
const encodedHeader = encode(etcd.HeaderResponseSchema, { header });

it('encodes the response to a transaction of puts like the generated code', async () => {
  const revisions = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
  const property = fc.property(fc.boolean(), fc.nat(5), revisions, (succeeded, length, revision) => {
    const results = Array.from({ length }, (): KeyResult => ({ type: 'put' }));
    const response = { case: 'responsePut', value: { header: { revision: BigInt(revision) } } } as const;
    const expected = encode(etcd.TxnResponseSchema, {
      header,
      succeeded,
      responses: results.map(() => ({ response })),
    });
    expect(encodePutsResponse(encodedHeader, { type: 'txn', succeeded, results }, revision)).toEqual(
      Buffer.from(expected),
    );
  });
  await fc.assert(property);
});

it.each<KeyResult>([
  { type: 'put', truncated: true },
  { type: 'range', entries: [], more: false },
  { type: 'txn', succeeded: true, results: [] },
])('leaves a transaction with the result %j to the general path', (result) => {
  const results: KeyResult[] = [{ type: 'put' }, result];
  expect(encodePutsResponse(encodedHeader, { type: 'txn', succeeded: true, results }, 1)).toBeNull();
});

it('encodes the response to a renewal like the generated code', async () => {
  const ids = fc.oneof(fc.maxSafeNat().map(BigInt), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n));
  const property = fc.property(ids, fc.nat(), (id, ttl) => {
    const expected = encode(etcd.LeaseResponseSchema, { header, id, ttl: BigInt(ttl) });
    expect(encodeLeaseResponse(encodedHeader, id, ttl)).toEqual(Buffer.from(expected));
  });
  await fc.assert(property);
});
