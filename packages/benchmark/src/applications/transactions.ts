/** @file Compare-and-swap transactions. */
import type { EtcdCalls } from './etcd-client.ts';
import type { Entry } from './store-client.ts';
import { numbered, randomValue, requireEntry, uniquePrefix, type Workload } from './workload.ts';

export const SWAPS_IN_FLIGHT = 64;
/** One attempt in this many expects a wrong revision, as if another client had won. */
const CONFLICT_INTERVAL = 10;

/** Replaces a key's value if the key is at this revision, and returns the new entry. It throws if the guard fails. */
export async function swap(
  client: EtcdCalls,
  key: string,
  expected: number,
  value: string,
  lease?: number,
): Promise<Entry> {
  const { succeeded, revision } = await client.writeIf({ key, guard: 'revision', expected, value, lease });
  if (!succeeded || revision <= expected) throw new Error(`A swap of ${key} at revision ${expected} failed.`);
  return { key, value, revision };
}

/**
 * Creates a workload of compare-and-swap transactions. Each transaction in flight has its own key, so that its outcome
 * is known in advance.
 */
export async function swaps(client: EtcdCalls): Promise<Workload> {
  const prefix = uniquePrefix('swapped');
  const create = async (index: number): Promise<{ entry: Entry }> => ({
    entry: await swap(client, numbered(prefix, index), 0, randomValue()),
  });
  const owners = await Promise.all(Array.from({ length: SWAPS_IN_FLIGHT }, (_, index) => create(index)));
  let attempts = 0;
  let writes = 0;
  const attempt = async (owner: { entry: Entry }): Promise<void> => {
    const { key, revision } = owner.entry;
    const value = randomValue();
    if (++attempts % CONFLICT_INTERVAL === 0) {
      const { current } = await client.writeIf({ key, guard: 'revision', expected: revision - 1, value });
      return requireEntry('A swap with a wrong revision', current, owner.entry);
    }
    owner.entry = await swap(client, key, revision, value);
    writes++;
  };
  return {
    async run(timer) {
      writes = 0;
      await Promise.all(owners.map((owner) => timer.repeat(() => attempt(owner))));
      return writes;
    },
    async finish() {
      for (const { entry } of owners) requireEntry('A read', await client.get(entry.key), entry);
    },
  };
}
