import { expect, test } from 'vitest';
import { mechanismCompliance, runSimulation } from '@hypersync/testkit/consensus';
import { complianceSample } from '../../../../test/sim/compliance-sample.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { leaving, simulation } from './simulation.ts';

mechanismCompliance(complianceSample(simulation));

test.each(IS_LONG ? [1, 2] : [1])('keeps its guarantees while a member leaves, seed %i', (seed) => {
  const report = runSimulation({ ...leaving, seed });
  expect(report.violation?.message).toBeUndefined();
  expect(report.coverage['left']).toBe(1);
});
