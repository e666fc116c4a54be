import { codes, errorFrom, toUtf8 } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { inServedCluster, type SimulatedMember } from '../../../../test/world/served-cluster.ts';

describe.each([
  ['raft', 'quorum'],
  ['quorum', 'raft'],
  ['crdt', 'raft'],
])('a migration from %s to %s', (from, to) => {
  /** Migrates while each member repeats the requests that `requestsOf` gives it. */
  const repeatDuringMigration = (requestsOf: (member: SimulatedMember) => (() => Promise<void>)[]) =>
    inServedCluster({ mechanisms: [from, to] }, async ({ members }) => {
      const [a] = members;
      for (const member of members) await member.cli('put color blue');
      const over = new AbortController();
      const clients = members.flatMap(requestsOf).map(async (request) => {
        while (!over.signal.aborted) await request();
      });
      const migration = a.cli(`migrate start --to ${to} --allow-weaker`).finally(() => over.abort());
      await Promise.all([migration, ...clients]);
      expect(a.node.descriptor.id).toBe(to);
    });

  it('fails no read of a key or a range', () =>
    repeatDuringMigration((member) => [
      async () => expect(await member.rest('GET', '/v1/values/color')).toMatchObject({ values: ['blue'] }),
      async () => {
        const { entries } = await member.node.store.execute({ type: 'range', key: toUtf8('c'), end: toUtf8('d') });
        expect(entries).toHaveLength(1);
      },
    ]));

  it('refuses no put or delete', () =>
    repeatDuringMigration(({ node: { id, store } }) =>
      [1, 2, 3].map((client) => async () => {
        const key = toUtf8(`${id}/${client}`);
        try {
          await store.execute({ type: 'put', key, value: toUtf8('red') });
          expect(await store.execute({ type: 'delete', key })).toMatchObject({ deleted: 1 });
        } catch (error) {
          // Without total order, a write that the end of the epoch interrupts cannot be repeated safely.
          if (errorFrom(error).code !== codes.writeOutcomeUnknown) throw error;
        }
      }),
    ));
});
