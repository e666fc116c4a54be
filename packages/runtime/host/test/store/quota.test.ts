import { expect, it, onTestFinished } from 'vitest';
import { encodeWrite } from '@hypersync/kv-model';
import { KeyValue } from '@hypersync/state';
import { hostWith } from '../../../api/test/running.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';

const value = new Uint8Array(300_000);

it('a full state rejects only the writes that would grow it', async () => {
  const config = { maxSnapshotBytes: 1024 * 1024 };
  const cluster = await startCluster({
    host: await hostWith('raft'),
    mechanism: 'raft',
    nodes: 3,
    config,
    workers: 'shared',
  });
  onTestFinished(() => cluster.stop());
  const write = (key: string, held: Uint8Array | null) => cluster.propose({ key, value: held }, { node: 'n1' });
  for (const key of ['a', 'b', 'b']) await write(key, value);
  await expect(write('c', value)).rejects.toMatchObject({ code: 'HS-2060' });
  expect((await cluster.read('c')).values).toEqual([]);
  await write('a', null);
  await write('c', value);
});

it('a loaded or restored state knows its size, and can shrink when it is over the quota', () => {
  const [loaded, restored] = [new KeyValue(), new KeyValue()];
  loaded.load([{ key: 'a', values: [value] }]);
  restored.restore(loaded.snapshot());
  for (const machine of [loaded, restored]) {
    const outgrows = (key: string): boolean => machine.outgrows(encodeWrite({ key, value: Uint8Array.of(1) }), 200);
    expect([outgrows('a'), outgrows('b')]).toEqual([false, true]);
  }
});
