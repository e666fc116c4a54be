/** @file Runs each mechanism with the timeouts that `hypersync recommend` names, at that round-trip time. */
import { loadCatalog, recommend } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import type { World } from '../../../../../test/world/world.ts';
import { inCluster, put, ready } from '../identity/cluster.ts';

const catalog = loadCatalog();
const ANY = { consistency: 'eventual', faults: 'crash', memoryBytes: null, cpuCores: null, tier: null } as const;

const CASES = catalog.rules.timeouts!.flatMap(({ mechanism, upToMs }) =>
  [300, upToMs].flatMap((roundTripMs) => {
    const all = recommend(catalog, { ...ANY, nodes: 5, failures: 1, roundTripMs });
    const { settings } = all.find((one) => one.mechanism === mechanism)!;
    return settings === undefined ? [] : { mechanism, roundTripMs, settings };
  }),
);

/** Writes through each of these members, and returns how many round trips the mechanism took for the slowest write. */
async function slowestWrite(world: World, ids: string, roundTripMs: number): Promise<number> {
  let slowestMs = 0;
  for (const id of ids.repeat(2)) {
    const began = world.simulation.ms;
    await put(world, id, `${id} ${began}`);
    // The host collects the signatures of a receipt in one round trip after the decision.
    const receiptMs = world.node(id).member.state.keepsProvenance ? roundTripMs : 0;
    slowestMs = Math.max(slowestMs, world.simulation.ms - began - receiptMs);
    await world.simulation.pass(roundTripMs);
  }
  return slowestMs / roundTripMs;
}

it.each(CASES)('$mechanism serves at $roundTripMs ms with $settings, also after a failure', async (wanted) => {
  const { mechanism, roundTripMs, settings } = wanted;
  await inCluster(mechanism, 'abcde', { realDurations: true, config: settings }, async (world) => {
    world.network.latencyMs = roundTripMs / 2;
    await ready(world, 'abcde', 60_000);
    await world.simulation.pass(20 * roundTripMs);
    expect(await slowestWrite(world, 'abcde', roundTripMs)).toBeLessThan(4);

    const failed = world.node('a').leader ?? 'a';
    const others = 'abcde'.replace(failed, '');
    world.network.cutPower(failed);
    world.kill(failed);
    await world.simulation.pass(30 * roundTripMs);
    await ready(world, others);
    expect(await slowestWrite(world, others, roundTripMs)).toBeLessThan(4);
  });
});
