import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { inWorld, type World } from '../../../../../../test/world/world.ts';
import { TICK_MS } from '../../../src/lifecycle/timeouts.ts';

const NETWORKED = { reporting: true, identity: {} } as const;
const FOUR = ['a', 'b', 'c', 'd'];

const awaitReady = (world: World, ids: readonly NodeId[]): Promise<void> =>
  world.waitFor(() => ids.every((id) => world.node(id).isReady), 10_000, 'the members are not ready');

it.each(['raft', 'pbft', 'quorum', 'crdt'])(
  '%s: a new member serves when its addition is reported',
  async (mechanism) => {
    await inWorld({ ...NETWORKED, mechanisms: [mechanism], nodes: FOUR, joiners: ['e'] }, async (world) => {
      await awaitReady(world, FOUR);
      await world.join('e');
      for (const id of FOUR) world.network.impair(id, 'e', { delayMs: 40 });
      await world.migrate({ mechanism, members: [...FOUR, 'e'].map((id) => world.member(id)) }, {});
      expect(world.node('e').unreadiness).toBeNull();
    });
  },
);

it.each(['raft', 'crdt'])(
  '%s: an addition is reported within a tick after the new member serves',
  async (mechanism) => {
    await inWorld({ ...NETWORKED, mechanisms: [mechanism], nodes: FOUR, joiners: ['e'] }, async (world) => {
      await awaitReady(world, FOUR);
      await world.join('e');
      const members = [...FOUR, 'e'].map((id) => world.member(id));
      const [reportedAt, readyAt] = await Promise.all(
        [world.node('a').migration.start({ mechanism, members }), awaitReady(world, ['e'])].map(async (done) => {
          await done;
          return performance.now();
        }),
      );
      expect(reportedAt! - readyAt!).toBeLessThan(TICK_MS + 20);
    });
  },
);

it.each(['raft', 'crdt'])(
  '%s: a new member that announces no readiness counts once it runs the epoch',
  async (mechanism) => {
    const options = {
      reporting: true,
      mechanisms: [mechanism],
      nodes: FOUR,
      joiners: ['e'],
    } as const;
    await inWorld(options, async (world) => {
      await awaitReady(world, FOUR);
      await world.join('e');
      for (const id of FOUR) world.network.impair(id, 'e', { delayMs: 40 });
      const members = [...FOUR, 'e'].map((id) => world.member(id));
      expect(await world.node('a').migration.start({ mechanism, members })).not.toHaveProperty('unready');
      expect(world.node('e').epoch.number).toBe(2);
    });
  },
);

it('the result names a new member that has failed before it served', () =>
  inWorld({ ...NETWORKED, mechanisms: ['raft'], nodes: FOUR, joiners: ['e'] }, async (world) => {
    await awaitReady(world, FOUR);
    await world.join('e');
    world.onBoundary = (id, what) => {
      if (id === 'e' && what === 'before it keeps epoch 2') world.kill('e');
    };
    const members = [...FOUR, 'e'].map((id) => world.member(id));
    expect(await world.node('a').migration.start({ mechanism: 'raft', members })).toMatchObject({ unready: ['e'] });
    expect(world.node('a').epoch.members).toEqual(members);
  }));

it.each(['raft', 'quorum', 'crdt'])(
  '%s: a member that a rival change has removed reports no success',
  async (mechanism) => {
    await inWorld({ ...NETWORKED, mechanisms: [mechanism], nodes: [...FOUR, 'e'] }, async (world) => {
      await awaitReady(world, [...FOUR, 'e']);
      const { members } = world.node('a').epoch;
      const targets = ['c', 'd'].map((kept) => members.filter(({ id }) => id === kept || id === 'e'));
      const results = await Promise.allSettled(
        ['a', 'b'].map((via, i) => world.node(via).migration.start({ mechanism, members: targets[i]! })),
      );

      await world.waitFor(() => world.node('e').epoch.number === 2, 5_000, 'no change has happened');
      const succeeded = targets.filter((_, i) => results[i]!.status === 'fulfilled');
      expect(succeeded).toEqual([world.node('e').epoch.members]);
    });
  },
);
