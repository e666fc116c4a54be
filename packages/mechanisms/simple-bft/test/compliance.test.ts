import { expect, test } from 'vitest';
import { mechanismCompliance, runSimulation } from '@hypersync/testkit/consensus';
import { complianceSample } from '../../../../test/sim/compliance-sample.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { paper, simulation } from './simulation.ts';

mechanismCompliance(complianceSample(simulation));

test.each(IS_LONG ? [1, 2] : [1])(
  'keeps the guarantees of the paper against an equivocating member, seed %i',
  (seed) => {
    const report = runSimulation({ ...paper, seed });
    expect(report.violation?.message).toBeUndefined();
    expect(report.decisions).toBeGreaterThan(0);
  },
);
