import { loadCatalog } from '@hypersync/manifest';
import { simulate } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

/** Intercontinental links with 10 Mbit/s. The faults add message loss and a long absence of one member. */
const WIDE_AREA = { latency: [80_000, 100_000], bandwidth: 1_250_000 } as const;
const DURATION = IS_LONG ? 10_000_000 : 5_000_000;
const TROUBLE = { loss: 0.3, absence: 0.5 };
/** Seed 2 runs without faults. */
const SEEDS = IS_LONG ? [1, 2, 3] : [1];

describe('wide-area network with the default settings', () => {
  const { mechanisms } = loadCatalog();

  it.each(simulatedMechanisms())('%s serves requests and brings every node up to date', async (id) => {
    const { plugin, workload, invariants, space } = await simulationOfMechanism(id);
    const { defaults: config, profile } = mechanisms.find((mechanism) => mechanism.id === id)!;
    for (const seed of SEEDS) {
      const { acknowledged } = simulate({
        ...WIDE_AREA,
        duration: DURATION,
        plugin,
        seed,
        config,
        nodes: Math.max(3, profile.minNodes),
        faults: seed === 2 ? 'none' : TROUBLE,
        workload: { ...workload, valueBytes: 4000 },
        ...(invariants === undefined ? {} : { invariants }),
        ...(space === undefined ? {} : { space }),
      });
      expect(acknowledged).toBeGreaterThan(5);
    }
  });
});
