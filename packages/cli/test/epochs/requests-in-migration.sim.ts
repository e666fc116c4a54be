import { toUtf8 } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';

/** Migrates from Raft to quorum while each member repeats the requests that `requestsOf` gives it. */
const repeatDuringMigration = (requestsOf) =>
  inServedCluster({ mechanisms: ['raft', 'quorum'] }, async ({ members }) => {
    const [a] = members;
    await a.cli('put color blue');
    const over = new AbortController();
    const clients = members.flatMap(requestsOf).map(async (request) => {
      while (!over.signal.aborted) await request();
    });
    const migration = a.cli('migrate start --to quorum --allow-weaker').finally(() => over.abort());
    await Promise.all([migration, ...clients]);
    expect(a.node.descriptor.id).toBe('quorum');
  });

describe('a migration that takes the built-in store away', () => {
  it('fails no read of a key', () =>
    repeatDuringMigration((member) => [
      async () => expect(await member.rest('GET', '/v1/values/color')).toMatchObject({ values: ['blue'] }),
      async () => {
        const { entries } = await member.node.store.execute({ type: 'range', key: toUtf8('color') });
        expect(entries).toHaveLength(1);
      },
    ]));

  it('fails no put or delete', () =>
    repeatDuringMigration(({ node: { id, store } }) =>
      [1, 2, 3].map((client) => async () => {
        const key = toUtf8(`${id}/${client}`);
        await store.execute({ type: 'put', key, value: toUtf8('red') });
        expect(await store.execute({ type: 'delete', key })).toMatchObject({ deleted: 1 });
      }),
    ));
});
