import { toUtf8 } from '@hypersync/base';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { checkStoreRequest } from '../src/check-request.ts';
import { rangeContains, type KeyRequest } from '../src/model.ts';
import { aroundReserved, isReserved, RESERVED_PREFIX } from '../src/reserved-keys.ts';
import { FIRST_NARROWED_ID, isWideLeaseId, narrowLeaseId } from '../src/wide-lease.ts';

const put = (key: string): KeyRequest => ({ type: 'put', key: toUtf8(key), value: new Uint8Array() });
const remove = (key: string, end: string): KeyRequest => ({ type: 'delete', key: toUtf8(key), end: toUtf8(end) });
const txn = (success: KeyRequest[], failure: KeyRequest[] = []): KeyRequest => ({
  type: 'txn',
  compare: [],
  success,
  failure,
});

it.each([
  ['puts a key twice', txn([put('a'), put('a')])],
  ['puts a key that it deletes', txn([put('b'), remove('a', 'c')])],
  ['puts a key that a nested transaction may put', txn([put('a'), txn([], [put('a')])])],
])('refuses a transaction that %s', (_, request) => {
  expect(() => checkStoreRequest(request)).toThrow(expect.objectContaining({ code: 'HS-2400' }));
});

it.each([
  ['puts a key in both branches', txn([put('b'), txn([put('a')], [put('a')])])],
  ['puts the key at which a deleted range ends', txn([put('c'), remove('a', 'c')])],
  ['deletes overlapping ranges', txn([remove('a', 'c'), remove('b', 'd')])],
])('accepts a transaction that %s', (_, request) => {
  expect(() => checkStoreRequest(request)).not.toThrow();
});

it('a range that reaches beyond the reserved keys keeps exactly its other keys', () => {
  const keys = ['a', 'hypersync/personal', RESERVED_PREFIX, `${RESERVED_PREFIX}x`, 'hypersync/personal0', 'z'].map(
    toUtf8,
  );
  const ranges = keys.flatMap((key, i) => [...keys.slice(i + 1), new Uint8Array()].map((end) => ({ key, end })));
  for (const range of ranges.filter((one) => !isReserved(one))) {
    const parts = aroundReserved(range) ?? [range];
    const kept = keys.filter((key) => parts.some((part) => rangeContains(part, key)));
    expect(kept).toEqual(keys.filter((key) => rangeContains(range, key) && !isReserved({ key })));
  }
});

it('maps every wide lease ID of etcd to a safe integer above those that the API chooses', async () => {
  const wide = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).filter(isWideLeaseId);
  await fc.assert(
    fc.property(wide, (id) => {
      expect(narrowLeaseId(id)).toBeGreaterThanOrEqual(FIRST_NARROWED_ID);
      expect(narrowLeaseId(id)).toBeLessThan(Number.MAX_SAFE_INTEGER);
    }),
  );
});
