import { describe, expect, it } from 'vitest';
import { type AttackerName, ATTACKERS, simulate } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import { simulation } from './simulation.ts';

const config = { ...simulation.config, authentication: 'signatures' };
const { plugin, invariants = [] } = simulation;

describe('with signature authentication', () => {
  it('all guarantees hold through crashes and losses until the epoch ends', () => {
    for (const seed of IS_LONG ? [1, 2, 3, 4, 5, 6] : [1, 2]) {
      const faults = seed % 2 === 0 ? 'swarm' : { 'power-cut': 6, 'slow-disk': 4, loss: 0.1 };
      const report = simulate({ plugin, nodes: 4, seed, config, invariants, seal: true, faults, duration: 2_000_000 });
      expect(report.acknowledged).toBeGreaterThan(10);
    }
  });

  it.each(Object.keys(ATTACKERS) as AttackerName[])('a member that is %s cannot forge rumours of others', (name) => {
    for (const seed of IS_LONG ? [1, 2] : [1]) {
      const run = { plugin, nodes: 5, seed, config, duration: 1_000_000 };
      expect(simulate({ ...run, attackers: [ATTACKERS[name]] }).acknowledged).toBeGreaterThan(10);
    }
  });
});
