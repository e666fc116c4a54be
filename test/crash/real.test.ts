import { availableParallelism } from 'node:os';
import { rememberSignatures } from '@hypersync/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { KillRig, SAMPLED_POINTS } from './real.ts';
import { makeScenarios, type Scenario } from './scenarios.ts';

const NAMES = ['install', 'upgrade', 'rollback', 'gc'] as const;
const rig = new KillRig();
let scenarios: readonly Scenario[];

beforeAll(rememberSignatures);
beforeAll(async () => {
  scenarios = await makeScenarios(rig.box, 'basic', ['gossip']);
  await rig.open();
});
afterAll(() => rig.close());

// This timeout only guards against hangs on a busy machine.
it.for(NAMES)(
  '%s survives SIGKILL between its changes to the disk',
  { timeout: 400_000 },
  async (name, { annotate }) => {
    const scenario = scenarios.find((one) => one.name === name);
    if (scenario === undefined) throw new Error(`no scenario ${name}`);
    const tally = await rig.killEverywhere(scenario, availableParallelism());
    await annotate(`${tally.points} kill points, ${tally.old} old, ${tally.new} new`);
    expect(tally.points).toBeGreaterThanOrEqual(SAMPLED_POINTS);
    expect(tally.old + tally.new).toBe(tally.points);
  },
);
