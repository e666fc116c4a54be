import { expect, it } from 'vitest';
import { Load } from '../../../../../test/world/load.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const NODES = ['a', 'b', 'c', 'd'];

/** Each mechanism with a stable leader, and the setting after which the members would replace a silent leader. */
const TIMEOUTS = { pbft: 'viewChangeTimeoutMs', paxos: 'electionTimeoutMs', raft: 'electionTimeoutMs' };
const TIMEOUT_MS = 1000;

it.each(Object.entries(TIMEOUTS))('under %s, writes continue while each leader stops', async (id, setting) => {
  await inWorld({ mechanisms: [id], nodes: NODES, config: { [setting]: TIMEOUT_MS } }, async (world) => {
    const { simulation } = world;
    for (let stops = 0; stops < NODES.length; stops++) {
      await Promise.all(NODES.map((node) => world.node(node).propose({ key: node, value: 'v' })));
      const leader = world.node('a').leader!;
      const others = NODES.filter((node) => node !== leader);
      const load = new Load(world, others, { pauseMs: 10, reads: false, timeoutMs: 10 * TIMEOUT_MS });
      await simulation.pass(50);
      const start = simulation.ms;
      await world.node(leader).stop();
      expect(simulation.ms - start).toBeLessThan(TIMEOUT_MS / 5);
      await simulation.pass(100);
      await load.end();
      expect(load.gapSince(start)).toBeLessThan(TIMEOUT_MS / 10);
      expect(world.node(others[0]!).leader).not.toBe(leader);
      await world.restart(leader);
    }
  });
});
