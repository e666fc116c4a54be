import { expect, it } from 'vitest';
import { copyFiles } from '../../../../../test/world/host.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const OTHERS = ['b', 'c', 'd'];
const OPTIONS = { timeoutMs: 60_000 };

/** Runs a scenario in a ready cluster, with a host "a2" that has a copy of the files of "a" and does not run yet. */
async function withCopy(mechanism: string, scenario: (world: World) => Promise<void>): Promise<void> {
  const nodes = ['a', ...OTHERS];
  const member = (id: string) => ({ publicKey: id });
  await inWorld({ mechanisms: [mechanism], nodes, member, identity: {}, reporting: true }, async (world) => {
    await world.node('a').propose({ key: 'color', value: 'blue' }, OPTIONS);
    await world.simulation.pass(1000);
    world.addHost('a2', await copyFiles(world.host('a')));
    world.isJudged = (host) => host !== 'a2';
    await scenario(world);
  });
}

const isConnected = (world: World, host: string): boolean => world.node(host).peers.every((peer) => peer.connected);

it.for(['pbft', 'raft'])('a refused copy gives up its votes under %s, and restarts never seat it', (mechanism) =>
  withCopy(mechanism, async (world) => {
    await world.restart('a2');
    await world.waitFor(() => /is a duplicate/.test(world.node('a2').identity.waiting ?? ''), 10_000, 'the copy votes');
    await world.simulation.pass(5000);
    for (const host of ['a2', 'b'])
      expect(world.node(host).identity.alarms).toMatchObject([{ kind: 'duplicate-member', peer: 'a' }]);

    // The copy wins the race for every peer that restarts, and for all of them when the original restarts.
    for (const id of OTHERS) {
      world.cut('a', id);
      await world.restart(id);
      world.network.heal();
      world.cut('a', id);
      await world.waitFor(() => world.node('a2').peers.some((peer) => peer.connected), 10_000, 'the copy is refused');
      world.heal();
      await world.waitFor(() => isConnected(world, 'a'), 10_000, 'the copy keeps the link');
    }
    world.kill('a');
    await world.waitFor(() => isConnected(world, 'a2'), 10_000, 'the copy is refused');
    await world.restart('a');
    await world.node('a').propose({ key: 'color', value: 'red' }, OPTIONS);
    expect([world.node('a').epoch.number, world.node('a2').isReady]).toEqual([1, false]);
  }),
);

it('a copy that only one peer has refused sends no vote when that peer restarts and accepts it', () =>
  withCopy('pbft', async (world) => {
    const receivers = new Set<string>();
    world.loses = ({ from, to }) => {
      if (from === 'a2' && world.node('a2').peers.some((peer) => peer.connected)) receivers.add(to);
      return false;
    };
    for (const id of ['c', 'd']) world.cut('a2', id);
    await world.restart('a2');
    await world.simulation.pass(500);
    world.cut('a', 'b');
    await world.restart('b');
    await world.waitFor(() => world.node('a2').peers[0]!.connected, 10_000, 'the copy is refused');
    await expect(world.node('a2').propose({ key: 'color', value: 'red' }, { timeoutMs: 10_000 })).rejects.toThrow();
    await world.node('a').propose({ key: 'color', value: 'green' }, OPTIONS);
    expect([...receivers]).toEqual([]);
    expect(world.node('a2').identity.alarms).toMatchObject([{ kind: 'duplicate-member', peer: 'a' }]);

    world.kill('a2');
    world.heal();
    await world.waitFor(() => isConnected(world, 'a'), 10_000, 'the original is refused');
    world.kill('d');
    await world.node('a').propose({ key: 'color', value: 'white' }, OPTIONS);
  }));

it('a member that moves before its former host is suspected keeps its votes', () =>
  withCopy('pbft', async (world) => {
    world.network.cutPower('a');
    world.kill('a');
    Object.assign(world.host('a2'), await copyFiles(world.host('a')));
    await world.restart('a2');
    await world.simulation.pass(500);
    expect(world.node('a2').peers.map(({ problem }) => problem?.slice(0, 7))).toEqual(OTHERS.map(() => 'HS-2216'));
    await world.node('a2').propose({ key: 'color', value: 'red' }, OPTIONS);
    expect([world.node('a2').epoch.number, world.node('b').identity.alarms]).toEqual([1, []]);
  }));
