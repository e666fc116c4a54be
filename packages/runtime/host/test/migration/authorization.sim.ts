import { fromUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';
import type { Node } from '../../src/node/node.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const BACK = { mechanism: 'raft' };
const CONSENT = { allowWeaker: true };

it('under a Byzantine mechanism, a migration starts only when a second member is asked', async () => {
  const nodes = ['a', 'b', 'c', 'd'];
  await inWorld({ mechanisms: ['pbft', 'raft'], nodes }, async (world) => {
    const node = (id: string) => world.node(id);
    expect(await node('a').migration.plan(BACK)).toMatchObject({ askers: 2, problem: null });
    const alone = node('a').migration.start(BACK, { ...CONSENT, timeoutMs: 2_000 });
    await expect(alone).rejects.toThrow('directly to at least 2 members');
    await node('b').propose({ key: 'color', value: 'blue' });
    expect(nodes.map((id) => node(id).epoch.number)).toEqual([1, 1, 1, 1]);

    await node('b').migration.start(BACK, CONSENT); // The first member's request still counts.
    expect(await world.notifier.until(() => nodes.every((id) => node(id).epoch.mechanism === 'raft'), 10_000)).toBe(
      true,
    );
    await node('c').propose({ key: 'color', value: 'red' });
  });
});

it('a member that rejects every plan blocks a migration, but not its own removal', async () => {
  const nodes = ['a', 'b', 'c', 'd', 'e'];
  await inWorld({ mechanisms: ['pbft', 'raft'], nodes }, async (world) => {
    const [a, b, byzantine] = ['a', 'b', 'e'].map((id) => world.node(id)) as [Node, Node, Node];
    const receive = byzantine.migration.receive.bind(byzantine.migration);
    byzantine.migration.receive = (from, message) =>
      receive(from, message.t === 'prepare' ? { ...message, epoch: Uint8Array.of(0) } : message);
    expect((await a.migration.plan(BACK)).problem).toMatch(/^Node "e" cannot read the request: /);

    const members = a.epoch.members.filter(({ id }) => id !== 'e');
    await Promise.all([a, b].map((node) => node.migration.start({ ...BACK, members }, CONSENT)));
    expect(a.epoch).toMatchObject({ mechanism: 'raft', members });
  });
});

it('quorum with Byzantine stores keeps serving after one request, and migrates its state after a second', async () => {
  const nodes = ['a', 'b', 'c', 'd'];
  await inWorld({ mechanisms: ['quorum'], nodes }, async (world) => {
    const node = (id: string) => world.node(id);
    await node('a').migration.start({ mechanism: 'quorum', config: { faultyStores: 1 } });
    expect(await world.notifier.until(() => nodes.every((id) => node(id).epoch.number === 2), 10_000)).toBe(true);
    const { number, config, members } = node('a').epoch;
    expect(requiredAuthorizers(node('a').descriptor, { members, config })).toBe(2);

    const next = { mechanism: 'quorum' };
    await expect(node('a').migration.start(next, { timeoutMs: 2_000 })).rejects.toMatchObject({ code: 'HS-2017' });
    await node('a').propose({ key: 'color', value: 'blue' });
    expect(nodes.map((id) => node(id).epoch.number)).toEqual([number, number, number, number]);
    await node('b').migration.start(next); // The first member's request still counts.
    expect(await world.notifier.until(() => nodes.every((id) => node(id).epoch.number === 3), 10_000)).toBe(true);
    expect((await node('c').read('color')).values.map(fromUtf8)).toEqual(['blue']);
  });
});

it('a migration can be cancelled while preparing, and every member sees its phase', async () => {
  const nodes = ['a', 'b', 'c'];
  await inWorld({ mechanisms: ['raft', 'paxos'], nodes }, async (world) => {
    const [a, b] = ['a', 'b'].map((id) => world.node(id)) as [Node, Node];
    expect(a.migration.cancel()).toBe(false);
    const prepares = (is: boolean) => world.notifier.until(() => (b.migration.phase === 'preparing') === is, 5_000);
    await a.migration.plan({ mechanism: 'paxos' });
    expect(await prepares(false)).toBe(true);
    const heard = prepares(true);
    const start = a.migration.start({ mechanism: 'paxos' });
    expect([a.migration.phase, a.migration.cancel()]).toEqual(['preparing', true]);
    await expect(start).rejects.toMatchObject({ code: 'HS-2057' });
    expect([a.epoch.number, await heard, await prepares(false)]).toEqual([1, true, true]);
    await a.migration.start({ mechanism: 'paxos' });
    expect(await world.notifier.until(() => Object.values(b.migration.agreement).every((same) => same), 10_000)).toBe(
      true,
    );
    expect([a.migration.cancel(), Object.keys(b.migration.agreement)]).toEqual([false, ['a', 'c']]);
  });
});
