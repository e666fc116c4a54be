import type { KeyWatchBatch } from '@hypersync/kv-model';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeCommand, type Command } from '../src/kv/commands/command.ts';
import { throwIfRefused } from '../src/kv/model/refusal.ts';
import { Watcher, type WatcherOptions } from '../src/kv/watches/watchers.ts';
import { DEFAULT_RULES, Replica } from './replica.ts';

const key = Buffer.from('key');
const VALUE_BYTES = 8192;
const COMPACTED = 12;

/** Overwrites a key with values that fill a segment each and then with two small ones, and compacts the large ones. */
async function compactedReplica(featureVersion: number): Promise<Replica> {
  const replica = new Replica({ bytes: VALUE_BYTES, records: 256 }, { ...DEFAULT_RULES, featureVersion });
  onTestFinished(() => replica.store.close());
  const run = async (command: Command): Promise<void> => {
    throwIfRefused(replica.apply(encodeCommand(command)));
    replica.captureIfDue();
    await replica.write();
  };
  while (replica.store.state.keyspace.state.revision < COMPACTED - 1)
    await run({ type: 'put', key, value: Buffer.alloc(VALUE_BYTES) });
  for (const value of ['compacted', 'next']) await run({ type: 'put', key, value: Buffer.from(value) });
  await run({ type: 'compact', revision: COMPACTED });
  while (replica.store.state.isReclaiming) await run({ type: 'maintain' });
  return replica;
}

/** Returns the revision of each change from `first` on, and that of the value which it replaced. */
function watchFrom({ store }: Replica, first: number, options?: WatcherOptions): (number | undefined)[][] {
  const watcher = new Watcher({ key, previous: true }, first - 1, () => {}, options);
  const batches: KeyWatchBatch[] = [];
  while (watcher.isBehind) batches.push(watcher.next(store.state.keyspace));
  return batches.flatMap(({ changes }) => changes.map((one) => [one.entry.modRevision, one.previous?.modRevision]));
}

describe('a watch with previous values from the compaction revision', () => {
  const NEXT_CHANGE = [COMPACTED + 1, COMPACTED];

  it('gets them at feature version 2', async () => {
    expect(watchFrom(await compactedReplica(2), COMPACTED)).toEqual([[COMPACTED, COMPACTED - 1], NEXT_CHANGE]);
  });

  it('is told where it can start once they have been reclaimed', async () => {
    const replica = await compactedReplica(3);
    expect(() => watchFrom(replica, COMPACTED)).toThrow(
      expect.objectContaining({
        code: 'HS-2401',
        message: expect.stringContaining(`the oldest available revision is ${COMPACTED}.`),
        details: { reason: 'compacted', revision: COMPACTED + 1 },
      }),
    );
    expect(watchFrom(replica, COMPACTED + 1)).toEqual([NEXT_CHANGE]);
  });

  it.each([2, 3])('can go without the compacted ones at feature version %i', async (featureVersion) => {
    const changes = watchFrom(await compactedReplica(featureVersion), COMPACTED, { omitsCompactedPrevious: true });
    expect(changes).toEqual([[COMPACTED, undefined], NEXT_CHANGE]);
  });
});
