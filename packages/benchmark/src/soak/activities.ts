/** @file What happens beside the overwrites. Each function throws if a result is wrong. */
import { setTimeout } from 'node:timers/promises';
import { codes, errorFrom } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { EtcdClient } from '../applications/etcd-client.ts';
import { LibraryClient } from '../applications/library-client.ts';
import { RestClient } from '../applications/rest-client.ts';
import type { Change, StoreClient } from '../applications/store-client.ts';
import { numbered, randomValue, requireEntry } from '../applications/workload.ts';
import { clientOf, type HyperSyncCluster } from '../cluster/contestants.ts';
import { etcdConnection } from '../cluster/load-targets.ts';

const TTL_SECONDS = 30;
const RENEWALS = 2;
/** An event that takes longer than this counts as lost. */
const PATIENCE_MS = 120_000;
/** The connections reuse this many keys. */
const CONNECTION_KEYS = 512;

/** Grants a lease for a new key, renews it, and watches the key until the lease is revoked or has expired. */
export async function useLease({ kv, leases }: Client, turn: number, end: 'revoke' | 'expire'): Promise<void> {
  const key = numbered('leased/', turn);
  const lease = await leases.create(TTL_SECONDS);
  await kv.put(key, randomValue(), { lease });
  const batches = kv.watch({ prefix: key }, { signal: AbortSignal.timeout(PATIENCE_MS) });
  // The first batch is empty, and confirms the watch.
  await batches.next();

  let renewedAt = 0;
  for (let i = 0; i < RENEWALS; i++) {
    await setTimeout(1000);
    renewedAt = performance.now();
    await leases.renew(lease);
  }
  if (end === 'revoke') await leases.revoke(lease);

  for await (const { changes } of batches) {
    if (!changes.some(({ type }) => type === 'delete')) continue;
    if (end === 'expire' && performance.now() - renewedAt < 1000 * TTL_SECONDS)
      throw new Error(`The lease of ${key} has expired early.`);
    return;
  }
  throw new Error(`${key} has outlived its lease.`);
}

/** Opens a new client, watches its own write, and disconnects with the watch still open. */
export async function useConnection(store: HyperSyncCluster, turn: number): Promise<void> {
  const prefix = `${numbered('connections/', turn % CONNECTION_KEYS)}/`;
  const [key, value] = [`${prefix}key`, randomValue()];
  const event = Promise.withResolvers<Change>();
  const alarm = globalThis.setTimeout(() => event.reject(new Error(`The event of ${key} is lost.`)), PATIENCE_MS);
  const client = connectInTurn(store, turn);
  try {
    const watching = client.watch(prefix, { onChange: event.resolve, onError: event.reject });
    const [revision, change] = await Promise.all([watching.then(() => client.put(key, value)), event.promise]);
    requireEntry('A watch', change, { key, value, revision });
  } finally {
    clearTimeout(alarm);
    client.close();
  }
}

/** Goes through each listener of each member. */
function connectInTurn(store: HyperSyncCluster, turn: number): StoreClient {
  const memberIndex = Math.floor(turn / 3) % store.processes.length;
  if (turn % 3 === 0) return new RestClient(store.api(memberIndex));
  if (turn % 3 === 1) return new EtcdClient(etcdConnection(...store.etcdApi.target([memberIndex])));
  const [address, credentials] = store.target([memberIndex]);
  return new LibraryClient(clientOf([address], credentials));
}

/** Compacts the history, and checks that the revision before has gone. */
export async function compact({ kv }: Client, revision: number): Promise<void> {
  await kv.compact(revision);
  try {
    await kv.get('key', { revision: revision - 1 });
  } catch (error) {
    if (errorFrom(error).code === codes.revisionCompacted) return;
    throw error;
  }
  throw new Error(`The history before revision ${revision} is still there after its compaction.`);
}
