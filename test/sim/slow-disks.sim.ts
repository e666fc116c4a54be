import { campaignRun, runSimulation } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { seedRange } from '../seed.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

const SEEDS = IS_LONG ? 20 : 1;

/**
 * Disks much slower than the timeouts, so that many messages are sent and retried before a write is durable, combined
 * with frequent crashes. No mechanism can stay live here, but all must stay safe.
 */
const SLOW_DISKS = {
  diskLatency: [20_000, 300_000],
  faults: { crash: 30, 'power-cut': 10, loss: 0.05 },
  recoverWithin: 5_000_000,
  ignore: ['liveness'],
} as const;

describe('disks slower than the timeouts, with repeated power cuts', () => {
  it.each(simulatedMechanisms())('%s stays safe', async (id) => {
    const simulation = await simulationOfMechanism(id);
    let cuts = 0;
    for (const seed of seedRange(SEEDS)) {
      const { attackers: _, ...options } = campaignRun(simulation, seed).options;
      const { violation, faults } = runSimulation({ ...options, ...SLOW_DISKS });
      expect(violation, `seed ${seed}`).toBeNull();
      cuts += faults['power-cut'];
    }
    expect(cuts).toBeGreaterThan(0);
  });
});
