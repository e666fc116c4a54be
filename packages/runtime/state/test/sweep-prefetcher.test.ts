import { endOfTurn } from '@hypersync/base/event-loop';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BlockCache } from '../src/kv/index/block-cache.ts';
import { sweep } from '../src/kv/keyspace/cleaner.ts';
import { complete } from '../src/machine/work.ts';
import { prefixed, StoreOnDisk } from './index-fixture.ts';

const keys = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/** Returns a store whose index file has all keys, and whose first segments have been prefetched. */
async function prefetchedStore(): Promise<StoreOnDisk> {
  const store = new StoreOnDisk({ bytes: 4096, records: 16 });
  store.write(keys('a', 400), 'old');
  await store.checkpoint();
  for (let turn = 0; turn < 10; turn++) await endOfTurn();
  return store;
}

it('sweeps the oldest segment without reading a block of the index', async () => {
  const store = await prefetchedStore();
  // A write to the file empties its cache of recent lookups.
  store.write(keys('b', 400), '');
  await store.checkpoint();
  const readBlock = vi.spyOn(BlockCache.prototype, 'get');
  onTestFinished(() => readBlock.mockRestore());

  const { keyspace } = store;
  expect(complete(sweep(keyspace, keyspace.log.segments[0]!))).toBeGreaterThan(0);
  expect(readBlock).not.toHaveBeenCalled();
});

it('does not bring back a value that was replaced or deleted after its prefetch', async () => {
  const store = await prefetchedStore();
  store.write(['a0'], 'new');
  store.write(['a1'], null);
  store.compact();
  store.write(['a2'], null);
  store.write(keys('b', 400), '');
  await store.checkpoint();

  const { keyspace } = store;
  complete(sweep(keyspace, keyspace.log.segments[0]!));
  expect(keys('a', 4).map((key) => store.value(key))).toEqual(['new', undefined, undefined, 'old']);
  expect(keyspace.index.count(keyspace.state.active.id, prefixed('a'))).toBe(398);
});
