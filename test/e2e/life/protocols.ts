/** @file The same requests over each of the protocols that a member serves. */
import { op, type Client } from '@hypersync/client';
import * as etcd from '../../../packages/runtime/etcd-api/src/generated/rpc_pb.ts';
import { bytes, text, under, type TestClient } from '../../../packages/runtime/etcd-api/test/client.ts';
import type { Rest } from './rest.ts';

export const PROTOCOLS = ['grpc', 'rest', 'etcd'] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export interface Store {
  put(key: string, value: string, lease?: number): Promise<unknown>;
  putInTransaction(key: string, value: string): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  /** Returns the keys and values under a prefix that ends with a slash. */
  list(prefix: string): Promise<Map<string, string>>;
  grant(ttlSeconds: number): Promise<number>;
  /** Returns the seconds that a lease has left. */
  remaining(lease: number): Promise<number>;
  revoke(lease: number): Promise<unknown>;
}

export function overGrpc(client: Client): Store {
  return {
    put: (key, value, lease) => client.kv.put(key, value, lease === undefined ? {} : { lease }),
    putInTransaction: (key, value) => client.kv.txn().success(op.put(key, value)).commit(),
    delete: (key) => client.kv.delete(key),
    async list(prefix) {
      const { entries } = await client.kv.list({ prefix });
      return new Map(entries.map(({ key, value }) => [key.text(), value.text()]));
    },
    grant: (ttlSeconds) => client.leases.create(ttlSeconds),
    remaining: async (lease) => (await client.leases.get(lease)).remainingSeconds,
    revoke: (lease) => client.leases.revoke(lease),
  };
}

export function overRest(rest: Rest): Store {
  return {
    put: (key, value, lease) => rest.call('PUT', `/v1/values/${key}`, { value, lease }),
    putInTransaction: (key, value) => rest.call('POST', '/v1/transactions', { success: [{ put: { key, value } }] }),
    delete: (key) => rest.call('DELETE', `/v1/values/${key}`),
    async list(prefix) {
      const found = new Map<string, string>();
      let cursor = '';
      for (;;) {
        const { entries, next } = await rest.call('GET', `/v1/values?prefix=${prefix}&limit=1000${cursor}`);
        for (const { key, value } of entries) found.set(key, value);
        if (next === null) return found;
        cursor = `&cursor=${next}`;
      }
    },
    grant: async (ttlSeconds) => (await rest.call('POST', '/v1/leases', { ttlSeconds })).lease,
    remaining: async (lease) => (await rest.call('GET', `/v1/leases/${lease}`)).remainingSeconds,
    revoke: (lease) => rest.call('DELETE', `/v1/leases/${lease}`),
  };
}

export function overEtcd(client: TestClient): Store {
  const deleteRange = client.method(
    '/etcdserverpb.KV/DeleteRange',
    etcd.DeleteRangeRequestSchema,
    etcd.DeleteRangeResponseSchema,
  );
  const timeToLive = client.method(
    '/etcdserverpb.Lease/LeaseTimeToLive',
    etcd.LeaseTimeToLiveRequestSchema,
    etcd.LeaseTimeToLiveResponseSchema,
  );
  const revoke = client.method('/etcdserverpb.Lease/LeaseRevoke', etcd.LeaseIdSchema, etcd.HeaderResponseSchema);
  return {
    put: (key, value, lease = 0) => client.put({ key: bytes(key), value: bytes(value), lease: BigInt(lease) }),
    putInTransaction: (key, value) =>
      client.txn({ success: [{ request: { case: 'requestPut', value: { key: bytes(key), value: bytes(value) } } }] }),
    delete: (key) => deleteRange({ key: bytes(key) }),
    async list(prefix) {
      const { kvs } = await client.range(under(prefix.slice(0, -1)));
      return new Map(kvs.map(({ key, value }) => [text(key), text(value)]));
    },
    grant: async (ttlSeconds) => Number((await client.grant({ ttl: BigInt(ttlSeconds) })).id),
    remaining: async (lease) => Number((await timeToLive({ id: BigInt(lease) })).ttl),
    revoke: (lease) => revoke({ id: BigInt(lease) }),
  };
}
