// @module-tag slow
import { expect, it } from 'vitest';
import { inCluster, put, ready } from '../identity/cluster.ts';
import type { World } from '../../../../../test/world/world.ts';

const VALUE_BYTES = 8000;
const VALUES = 50;
/** What the member misses takes 40 s to cross its link. */
const BYTES_PER_MS = 10;

async function restartBehindSlowLink(world: World, id: string) {
  world.kill(id);
  const write = (key: string) => world.node('a').propose({ key, value: 'x'.repeat(VALUE_BYTES) });
  await Promise.all(Array.from({ length: VALUES }, (_, i) => write(`k${i}`)));
  world.throttle(id, BYTES_PER_MS);
  await world.restart(id);
}

async function longestPauseOfWrites(world: World) {
  let longestMs = 0;
  for (let i = 0; i < 40; i++) {
    const began = performance.now();
    await put(world, 'a', 'blue');
    longestMs = Math.max(longestMs, performance.now() - began);
    await world.simulation.pass(100);
  }
  return longestMs;
}

const CASES = [
  ['the log', {}],
  ['a checkpoint', { shortLogs: true, geometry: { bytes: 16_384, records: 512 } }],
] as const;

it.for(CASES)('paxos: a former leader that lacks %s does not hold up writes', ([, options]) =>
  inCluster('paxos', 'abc', options, async (world) => {
    await ready(world, 'abc');
    await restartBehindSlowLink(world, 'c');
    expect(await longestPauseOfWrites(world)).toBeLessThan(200);
    expect(world.node('c').isReady).toBe(false);
  }),
);

it.for(CASES)('paxos: a member that lacks %s does not hold up a failover', ([, options]) =>
  inCluster('paxos', 'abcde', options, async (world) => {
    await ready(world, 'abcde');
    await restartBehindSlowLink(world, 'd');
    await world.simulation.pass(1000);
    world.kill('e');
    expect(await longestPauseOfWrites(world)).toBeLessThan(3000);
    expect(world.node('d').isReady).toBe(false);
  }),
);
