import { describe, expect, it } from 'vitest';
import { type AttackerName, ATTACKERS, runSimulation, simulate, VIOLATION_KINDS } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import plugin from '../src/index.ts';

const config = { authentication: 'signatures', collectIntervalMs: 200 };

/** These attackers write in their own name and may equivocate. */
const EQUIVOCATORS: readonly string[] = ['equivocating', 'double-voting'];

describe('with signature authentication', () => {
  it('all guarantees hold through crashes and losses until the epoch ends', () => {
    for (const seed of IS_LONG ? [1, 2, 3, 4, 5, 6] : [1, 2]) {
      const faults = seed % 2 === 0 ? 'swarm' : { 'power-cut': 6, 'slow-disk': 4, loss: 0.1 };
      const run = { plugin, nodes: 4, seed, config, seal: true, faults, workload: { keys: 24 } } as const;
      expect(simulate({ ...run, duration: 2_000_000 }).acknowledged).toBeGreaterThan(10);
    }
  });

  it.each(Object.keys(ATTACKERS) as AttackerName[])('a member that is %s cannot forge rows of others', (name) => {
    for (const seed of IS_LONG ? [1, 2] : [1]) {
      const run = { plugin, nodes: 5, seed, config, attackers: [ATTACKERS[name]], duration: 1_000_000 };
      const ignore = EQUIVOCATORS.includes(name) ? VIOLATION_KINDS.filter((kind) => kind !== 'validity') : [];
      const report = runSimulation({ ...run, ignore });
      expect(report.violation).toBeNull();
      expect(report.acknowledged).toBeGreaterThan(10);
    }
  });
});
