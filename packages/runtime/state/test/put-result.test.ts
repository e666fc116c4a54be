import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodePlainPut, encodePlainPut } from '../src/kv/commands/put-result.ts';

const asJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

it('encodes and decodes the result of a plain put as JSON does', async () => {
  const property = fc.property(fc.maxSafeNat(), (revision) => {
    const json = asJson([revision, { type: 'put' }]);
    expect(encodePlainPut(revision)).toEqual(json);
    expect(decodePlainPut(json)).toBe(revision);
  });
  await fc.assert(property);
});

it.each([
  { type: 'put', previous: 7 },
  { type: 'put', truncated: true },
  { type: 'txn', succeeded: true, results: [{ type: 'put' }] },
  { type: 'compact' },
])('does not take %j for the result of a plain put', (result) => {
  expect(decodePlainPut(asJson([1, result]))).toBeNull();
});
