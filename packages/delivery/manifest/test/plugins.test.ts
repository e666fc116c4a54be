import { applicationOperations, type MechanismPlugin } from '@hypersync/interface';
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { DECLARED_USAGE } from '../src/generated/declared-usage.ts';
import { NODE_MEMORY_MIB } from '../src/generated/node-memory.ts';
import { effectiveConfig, loadCatalog, tierCovers } from '../src/index.ts';

const catalog = loadCatalog();
const written = catalog.mechanisms.filter(({ id }) =>
  existsSync(new URL(`../../../mechanisms/${id}/src/index.ts`, import.meta.url)),
);

/** Like the catalog, this test refers to mechanisms only by name. */
async function pluginOf(id: string): Promise<MechanismPlugin> {
  const module = (await import(/* @vite-ignore */ `@hypersync/mechanism-${id}`)) as { default: MechanismPlugin };
  return module.default;
}

test('the comparison below finds at least one plugin', () => {
  expect(written.length).toBeGreaterThanOrEqual(8);
});

describe.each(written.map((mechanism) => [mechanism.id, mechanism] as const))('%s', (id, mechanism) => {
  const { profile } = mechanism;

  test('its plugin accepts the configuration of every tier, for the smallest and the largest cluster', async () => {
    const plugin = await pluginOf(id);
    for (const tier of catalog.tiers.filter((candidate) => tierCovers(candidate.id, mechanism.firstTier))) {
      const config = effectiveConfig(catalog, tier.id, id);
      const limits = [tier.maxNodes, profile.maxNodes].filter((nodes) => nodes > 0);
      for (const nodes of [profile.minNodes, limits.length === 0 ? 1000 : Math.min(...limits)]) {
        expect(plugin.validateConfig(config, nodes), `${tier.id}, ${nodes} nodes`).toEqual([]);
      }
    }
  });

  test('the operations and limits that the set-up has generated match its descriptor', async () => {
    const { descriptor } = await pluginOf(id);
    expect(DECLARED_USAGE.get(id)).toEqual({
      operations: applicationOperations(descriptor),
      limits: descriptor.limits,
    });
  });

  test('its profile covers the measured memory of a node', () => {
    expect(NODE_MEMORY_MIB.get(id)).toBeLessThanOrEqual(profile.memoryBytes / 2 ** 20);
  });

  test('its plugin refuses a misspelled key', async () => {
    const plugin = await pluginOf(id);
    const config = { ...effectiveConfig(catalog, 'qm-imperium', id), noSuchKey: 1 };
    expect(plugin.validateConfig(config, profile.minNodes).map((problem) => problem.key)).toEqual(['noSuchKey']);
  });

  test('its profile and the capability matrix match its descriptor', async () => {
    const { descriptor } = await pluginOf(id);
    const { faults, capabilities } = descriptor;
    const share = faults.liveness.numerator / faults.liveness.denominator;
    expect({ id, guarantee: mechanism.guarantee, ...mechanism.capabilities }).toEqual({
      id: descriptor.id,
      guarantee: descriptor.guarantee,
      faults: faults.model,
      tolerates: share === 1 ? 'any' : share === 0.5 ? 'under-half' : share === 0 ? 'none' : 'under-third',
      timing: descriptor.timing,
      finality: descriptor.finality,
      leader: capabilities.leader,
      linearizable: descriptor.reads.includes('linearizable'),
      weights: capabilities.weights,
    });
    // A crash-tolerant mechanism may run below its smallest useful size, for development.
    expect(profile.minNodes).toBeGreaterThanOrEqual(faults.model === 'crash' ? 1 : faults.minNodes);
  });
});
