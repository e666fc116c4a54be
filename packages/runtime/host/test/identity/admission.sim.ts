// @module-tag slow
import { expect, it } from 'vitest';
import { decodePeerMessage, encodePeerMessage } from '../../src/epoch/peer-messages.ts';
import { inCluster, put, ready, setMembers, startBlank, valuesAt } from './cluster.ts';

it.for(['raft', 'crdt'])('%s: one member cannot readmit a node whose name the other sees in two processes', (id) =>
  inCluster(id, 'abc', {}, async (world) => {
    await ready(world, 'abc');
    let turn = 0;
    world.forge = ({ from, to, bytes }) => {
      const message = decodePeerMessage(bytes);
      if (from !== 'c' || to !== 'b' || message?.t !== 'identity') return bytes;
      return encodePeerMessage({ ...message, process: String(turn++ % 2).repeat(32) });
    };
    await startBlank(world, 'c');
    await world.simulation.pass(10_000);
    expect(world.node('a').epoch.number).toBe(1);

    world.forge = ({ bytes }) => bytes;
    await ready(world, 'abc', 60_000);
  }),
);

it('a rebuilt founder whose configuration lists only itself acknowledges no write before its peers have called', () =>
  inCluster('raft', 'a', { joiners: ['b', 'c'], identity: { listensFirst: true } }, async (world) => {
    await Promise.all([world.join('b'), world.join('c')]);
    await setMembers(world, 'a', 'abc');
    await put(world, 'a', 'blue');
    world.separate(['a']);
    const started = startBlank(world, 'a', 'host');
    await world.simulation.pass(200);
    const writing = Promise.allSettled([put(world, 'a', 'red')]);
    await world.simulation.pass(300);
    world.heal();
    await started;
    await ready(world, 'abc');
    const [{ status }] = await writing;
    expect(await valuesAt(world, 'b')).toEqual([status === 'fulfilled' ? 'red' : 'blue']);
  }));
