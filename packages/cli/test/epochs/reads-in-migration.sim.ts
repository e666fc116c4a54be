import { toUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';

it('reads of a key succeed throughout a migration that takes the built-in store away', () =>
  inServedCluster({ mechanisms: ['raft', 'quorum'] }, async ({ members }) => {
    const [a] = members;
    await a.cli('put color blue');
    const over = new AbortController();
    const repeat = async (read: () => Promise<unknown>, expected: object): Promise<void> => {
      while (!over.signal.aborted) expect(await read()).toMatchObject(expected);
    };
    const readers = members.flatMap((member) => [
      repeat(() => member.rest('GET', '/v1/values/color'), { values: ['blue'] }),
      repeat(() => member.node.store.execute({ type: 'range', key: toUtf8('color') }), { entries: [{}] }),
    ]);
    const migration = a.cli('migrate start --to quorum --allow-weaker').finally(() => over.abort());
    await Promise.all([migration, ...readers]);
    expect(a.node.descriptor.id).toBe('quorum');
  }));
