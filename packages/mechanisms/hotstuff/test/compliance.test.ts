import { ATTACKERS, mechanismCompliance, simulate } from '@hypersync/testkit/consensus';
import { expect, it } from 'vitest';
import { complianceSample } from '../../../../test/sim/compliance-sample.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { simulation, threeChain } from './simulation.ts';

mechanismCompliance(complianceSample(simulation));
if (IS_LONG) mechanismCompliance(threeChain);

it.each(['equivocating', 'forking'] as const)('the three-chain rule stays safe and live with a %s attacker', (name) => {
  const { plugin, config = {}, invariants = [] } = threeChain;
  const attackers = [ATTACKERS[name]];
  const report = simulate({ plugin, config, invariants, attackers, nodes: 4, seed: 1, duration: 2_000_000 });
  expect(report.decisions).toBeGreaterThan(0);
});
