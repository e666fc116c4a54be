import { codes, toUtf8 } from '@hypersync/base';
import { RESERVED_PREFIX, type StoreRequest } from '@hypersync/kv-model';
import { expect, it, vi } from 'vitest';
import { AccessGuard, DEFAULT_POLICY, type Role } from '../src/index.ts';

const put = (key: string) => ({ type: 'put', key: toUtf8(key), value: new Uint8Array() }) as const;

function guarded(role: Role) {
  const refused = vi.fn();
  const store = { run: vi.fn().mockResolvedValue({ revision: 7 }), query: vi.fn() };
  const guard = new AccessGuard(
    DEFAULT_POLICY,
    { name: 'app', role, address: '127.0.0.1' },
    { code: codes.limitExceeded, refused },
  );
  return { refused, store, execute: (request: StoreRequest) => guard.execute(request, store) };
}

it('starts an allowed request before it returns, so that pipelined requests keep their order', async () => {
  const { execute, store } = guarded('write');
  const response = execute(put('a'));
  expect(store.run).toHaveBeenCalledOnce();
  expect(await response).toEqual({ revision: 7 });
});

it.each<[string, Role, StoreRequest]>([
  ['a put by a reader', 'read', put('a')],
  ['a put by a reader in the failure branch', 'read', { type: 'txn', compare: [], success: [], failure: [put('a')] }],
  ['a change to a reserved key, even by an administrator', 'admin', put(`${RESERVED_PREFIX}a`)],
])("refuses %s with the listener's code, before it reaches the store", (_, role, request) => {
  const { execute, store, refused } = guarded(role);
  expect(() => execute(request)).toThrow(expect.objectContaining({ code: codes.limitExceeded }));
  expect(refused).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('"app"'));
  expect(store.run).not.toHaveBeenCalled();
});
