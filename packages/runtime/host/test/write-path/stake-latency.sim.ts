import { expect, it } from 'vitest';
import type { World } from '../../../../../test/world/world.ts';
import { inCluster, put, ready, valuesAt } from '../identity/cluster.ts';

const DEFAULTS = { realDurations: true };

async function slowestWriteMs(world: World, writes: number): Promise<number> {
  let slowestMs = 0;
  for (let i = 0; i < writes; i++) {
    const began = world.simulation.ms;
    await put(world, 'a', `value ${i}`);
    slowestMs = Math.max(slowestMs, world.simulation.ms - began);
    await world.simulation.pass(130 * i);
  }
  return slowestMs;
}

it('proof-of-stake waits for no slot to pass, also after one of four members has crashed', () =>
  inCluster('proof-of-stake', 'abcd', DEFAULTS, async (world) => {
    await ready(world, 'abcd');
    expect(await slowestWriteMs(world, 10)).toBeLessThan(100);
    world.kill('d');
    expect(await slowestWriteMs(world, 20)).toBeLessThan(100);
  }));

it('proof-of-stake takes less than a second for a write between continents', () =>
  inCluster('proof-of-stake', 'abcd', DEFAULTS, async (world) => {
    await ready(world, 'abcd');
    world.network.latencyMs = 100;
    expect(await slowestWriteMs(world, 10)).toBeLessThan(1000);
  }));

it('proof-of-stake follows the clock, in an old epoch, and no longer after the raise', () =>
  inCluster('proof-of-stake', 'abcd', { ...DEFAULTS, featureVersion: 4 }, async (world) => {
    await world.simulation.pass(2000);
    expect(await slowestWriteMs(world, 1)).toBeGreaterThan(5000);
    await world.migrate({ mechanism: 'proof-of-stake', featureVersion: 5 }, {});
    await ready(world, 'abcd');
    expect(await valuesAt(world, 'd')).toEqual(['value 0']);
    expect(await slowestWriteMs(world, 3)).toBeLessThan(100);
  }));

it('proof-of-stake waits for no slot in a cluster that has migrated to it', () =>
  inCluster('raft', 'abcd', { ...DEFAULTS, mechanisms: ['raft', 'proof-of-stake'] }, async (world) => {
    await ready(world, 'abcd');
    await world.migrate({ mechanism: 'proof-of-stake' }, {});
    await ready(world, 'abcd');
    expect(await slowestWriteMs(world, 3)).toBeLessThan(100);
  }));
