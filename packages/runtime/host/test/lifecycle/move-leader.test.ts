// @module-tag slow
import * as shape from '@hypersync/base/shape';
import { describe, expect, it } from 'vitest';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];

async function withCluster(mechanism: string, scenario: (world: World) => Promise<void>, nodes = FOUR): Promise<void> {
  await inWorld({ mechanisms: [mechanism], nodes, reporting: true }, async (world) => {
    await world.node('a').propose({ key: 'k', value: 'v' });
    await world.simulation.pass(1000);
    await scenario(world);
  });
}

describe.each(['raft', 'paxos', 'pbft'])('under %s', (mechanism) => {
  const move = (world: World, to?: string, down?: string) => {
    const followers = FOUR.filter((id) => id !== world.node(id).leader && id !== down);
    return Promise.all(
      followers.slice(0, mechanism === 'pbft' ? 2 : 1).map((id) => world.node(id).leadership.move(to)),
    );
  };

  it('followers move the leadership to any member, and no write is lost', () =>
    withCluster(mechanism, async (world) => {
      for (const to of ['d', 'c', 'a', 'b', 'b']) {
        const writes = FOUR.map((id) => world.node(id).propose({ key: id, value: to }));
        await Promise.all([move(world, to), ...writes]);
        await world.simulation.pass(500);
        for (const id of FOUR) {
          expect(world.node(id).leader).toBe(to);
          expect((await world.node(to).read(id)).values).toEqual([new TextEncoder().encode(to)]);
        }
      }
    }));

  it('an unknown or unhealthy member is refused as a target, and skipped without one', () =>
    withCluster(mechanism, async (world) => {
      await move(world, 'a');
      world.kill('b');
      await world.simulation.pass(3000);
      for (const to of ['b', 'z']) await expect(move(world, to, 'b')).rejects.toMatchObject({ code: 'HS-2090' });
      expect((await move(world, undefined, 'b'))[0]).toEqual({ previous: 'a', leader: 'c' });
    }));
});

it.each([
  ['tendermint', /rotates its leader/],
  ['crdt', /has no leader/],
])('%s says why its leader cannot be moved', (mechanism, why) =>
  withCluster(mechanism, (world) => expect(world.node('a').leadership.move('b')).rejects.toThrow(why)),
);

describe('one member of a Byzantine cluster', () => {
  it('cannot take the leadership', () =>
    withCluster('pbft', async (world) => {
      await expect(world.node('b').leadership.move('b')).rejects.toMatchObject({ code: 'HS-2092' });
      expect(world.node('c').leader).toBe('a');
    }));

  it('can give its own leadership to any of three others', () =>
    withCluster('pbft', async (world) => {
      expect(await world.node('a').leadership.move('d')).toEqual({ previous: 'a', leader: 'd' });
    }));

  it('cannot pass its leadership around to itself by naming different targets', () =>
    withCluster('pbft', async (world) => {
      const { peerCalls, member } = world.node('a');
      for (const [id, to] of ['bc', 'cd', 'da', 'db', 'dz'])
        await peerCalls.call(id!, 'moving the leader', shape.encode({ epoch: 1, term: 0, to }));
      await member.driver.transfer(null);
      await world.simulation.pass(3000);
      expect(await world.node('b').status()).toMatchObject({ leader: 'd', term: 3 });
    }));

  it('cannot skip its successor where it may have an accomplice', () =>
    withCluster(
      'pbft',
      async (world) => {
        await expect(world.node('a').leadership.move('c')).rejects.toMatchObject({ code: 'HS-2092' });
        expect(await world.node('a').leadership.move()).toEqual({ previous: 'a', leader: 'b' });
      },
      [...FOUR, 'e', 'f', 'g'],
    ));
});
