// @module-tag slow
import { expect, it } from 'vitest';
import { inCluster, ready, setMembers, startBlank } from '../../identity/cluster.ts';
import { MECHANISMS } from '../../../../../../test/world/mechanisms.ts';
import type { World } from '../../../../../../test/world/world.ts';

const CONFIGURED = { addressOf: (id: string) => `${id}.old:7000` };
const MOVED = { address: 'new:7000', fallbackAddress: 'c.old:7000' };

const move = (world: World, addresses: Record<string, string>) =>
  world.migrate({ mechanism: world.node('a').epoch.mechanism, addresses }, {});
const peerAt = (world: World, at: string) => world.node(at).peers.find(({ id }) => id === 'c');

it.for(MECHANISMS)('%s: a new address precedes the configured one, also on a member that was away', (mechanism) =>
  inCluster(mechanism, 'abcd', CONFIGURED, async (world) => {
    await ready(world, 'abcd');
    world.kill('d');
    await move(world, { c: MOVED.address });
    await world.restart('d');
    await world.waitFor(() => world.node('d').epoch.number === 2, 30_000, 'd has not followed');
    await world.restart('a');
    for (const id of 'abd') expect(peerAt(world, id)).toMatchObject(MOVED);
  }),
);

it('a new address outlasts a change of members and a lost disk', () =>
  inCluster('raft', 'abc', { ...CONFIGURED, joiners: ['d'] }, async (world) => {
    await ready(world, 'abc');
    await move(world, { c: MOVED.address });
    await world.join('d');
    await setMembers(world, 'a', 'abcd');
    await ready(world, 'abcd');
    expect(peerAt(world, 'd')).toMatchObject(MOVED);

    for (const id of 'acd') world.kill(id);
    await startBlank(world, 'b');
    expect(peerAt(world, 'b')).toMatchObject(MOVED);
  }));

it('a new address outlasts the weights that governance computes', () =>
  inCluster('pbft', 'abcd', { ...CONFIGURED, governance: {} }, async (world) => {
    await ready(world, 'abcd');
    await move(world, { c: MOVED.address });
    await world.migrate({ mechanism: 'pbft' }, {});
    expect(peerAt(world, 'a')).toMatchObject(MOVED);
  }));

it.for(['raft', 'crdt'])('%s: a member that the quorum needs must be running', (mechanism) =>
  inCluster(mechanism, 'ac', CONFIGURED, async (world) => {
    await ready(world, 'ac');
    world.kill('c');
    await expect(move(world, { c: MOVED.address })).rejects.toThrow('Start "c" at new:7000, and repeat');
    expect(peerAt(world, 'a')?.address).toBe('c.old:7000');
  }),
);

it('a member that moves is asked again if its connection ends before it has answered', () =>
  inCluster('raft', 'ac', CONFIGURED, async (world) => {
    await ready(world, 'ac');
    world.network.impair('a', 'c', 'silent');
    const moving = world.node('a').migration.start({ mechanism: 'raft', addresses: { c: MOVED.address } });
    moving.catch(() => {});
    await world.simulation.pass(200);
    world.kill('c');
    await world.simulation.pass(200);
    world.heal();
    await world.restart('c');
    await moving;
    expect(peerAt(world, 'a')).toMatchObject(MOVED);
  }));

it('refuses an address that cannot be right', () =>
  inCluster('raft', 'abc', CONFIGURED, async (world) => {
    await ready(world, 'abc');
    for (const c of ['', 'x', 'x:0', 'x:65536', 'http://x:1', '0.0.0.0:1', '[::]:1', '10.0.0.256:1', 'x,y:1'])
      await expect(move(world, { c })).rejects.toMatchObject({ code: 'HS-1007' });
    await expect(move(world, { z: 'x:1' })).rejects.toThrow('not a member');
    await expect(move(world, { c: 'b.old:7000' })).rejects.toThrow('cannot share');
    await move(world, { b: '[fd00::2]:7000', c: 'b.old:7000' });
  }));
