import {
  OUTAGE_KINDS,
  simulate,
  sizeWithFaulty,
  type ComplianceOptions,
  type Outage,
  type SimulationOptions,
} from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

interface Scenario extends Outage {
  readonly isBusy: boolean;
}

const SCENARIOS: readonly Scenario[] = OUTAGE_KINDS.flatMap((kind) =>
  (['follower', 'leader'] as const).flatMap((member) =>
    [true, false].flatMap((hasRequest) => [false, true].map((isBusy) => ({ kind, member, hasRequest, isBusy }))),
  ),
);

/** Each kind of outage once. A pending request makes the member time out, and an idle cluster sends it the least. */
const SAMPLE = SCENARIOS.filter(
  ({ kind, member, hasRequest, isBusy }) =>
    hasRequest && isBusy === (kind === 'paused') && (member === 'leader') === (kind === 'inbound-cut'),
);

function optionsOf(simulation: ComplianceOptions, { isBusy, ...outage }: Scenario, seed: number): SimulationOptions {
  const { plugin, config = {}, invariants = [], space, workload } = simulation;
  return {
    plugin,
    config,
    invariants,
    ...(space === undefined ? {} : { space }),
    nodes: Math.max(3, sizeWithFaulty(simulation, 1)),
    seed,
    faults: 'none',
    outage,
    duration: 5_000_000,
    recoverWithin: 5_000_000,
    workload: { ...workload, clients: isBusy ? 2 : 0, think: [50_000, 150_000] },
  };
}

describe('a member that fell out of step', () => {
  it.each(simulatedMechanisms())('is ready again and counts toward the quorum of %s', async (id) => {
    const simulation = await simulationOfMechanism(id);
    for (const [i, scenario] of (IS_LONG ? SCENARIOS : SAMPLE).entries()) {
      const { coverage } = simulate(optionsOf(simulation, scenario, i + 1));
      expect(coverage['loss after an outage'], JSON.stringify(scenario)).toBeGreaterThan(0);
    }
  });
});
