import { expect, test } from 'vitest';
import { mechanismCompliance, runSimulation } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import { leaving, simulation } from './simulation.ts';

mechanismCompliance({ ...simulation, short: !IS_LONG });

test.each(IS_LONG ? [1, 2] : [1])('keeps its guarantees while a member leaves, seed %i', (seed) => {
  const report = runSimulation({ ...leaving, seed });
  expect(report.violation?.message).toBeUndefined();
  expect(report.coverage['left']).toBe(1);
});
