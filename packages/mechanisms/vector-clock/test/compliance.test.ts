import { mechanismCompliance, simulate } from '@hypersync/testkit/consensus';
import { expect, it } from 'vitest';
import { complianceSample } from '../../../../test/sim/compliance-sample.ts';
import { simulation } from './simulation.ts';

mechanismCompliance(complianceSample(simulation));

it('keeps its guarantee through faults and a seal in the formats of feature version 3', () => {
  const run = { nodes: 3, seed: 2, featureVersion: 3, faults: 'swarm', seal: true, duration: 2_000_000 } as const;
  const { plugin, config = {}, workload = {}, invariants = [] } = simulation;
  expect(simulate({ plugin, config, workload, invariants, ...run, attackers: [] }).acknowledged).toBeGreaterThan(10);
});
