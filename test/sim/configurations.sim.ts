import { Prng } from '@hypersync/consensus-kit';
import type { MechanismPlugin } from '@hypersync/interface';
import { loadCatalog } from '@hypersync/manifest';
import { campaignRun, runSimulation } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { seedRange } from '../seed.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

type Config = Readonly<Record<string, unknown>>;

/** An extreme configuration may decide nothing, so seed 1, which is known to decide, always runs. */
const SEEDS = new Set([1, ...seedRange(IS_LONG ? 3 : 1)]);
const MAX_EVENTS = IS_LONG ? 50_000 : 5000;
const CHANGES = 4;
const FACTORS = [0.01, 0.1, 0.25, 0.5, 2, 4, 10, 100];
const SMALL = [0, 1, 2];

/**
 * A plugin must be safe with every configuration that it accepts. Liveness is not checked, because it depends on the
 * timeouts.
 */
describe('extreme configurations', () => {
  const { mechanisms } = loadCatalog();

  it.each(simulatedMechanisms())('%s is safe with configurations that it accepts', async (id) => {
    // Proof-of-stake's own scenario has partitions in which an enabled inactivity leak gives up safety by design.
    const { ownScenario: _, ...simulation } = await simulationOfMechanism(id);
    const { defaults } = mechanisms.find((mechanism) => mechanism.id === id)!;
    let decisions = 0;
    for (const seed of SEEDS) {
      const { options } = campaignRun(simulation, seed);
      const nodes = options.members?.length ?? options.nodes!;
      const usual = { ...defaults, ...options.config };
      const config = drawConfig(options.plugin, usual, nodes, new Prng(seed, 4711));
      expect(config).not.toEqual(usual);
      const report = runSimulation({ ...options, config, ignore: ['liveness'], maxEvents: MAX_EVENTS });
      expect(report.violation, `seed ${seed}, ${JSON.stringify(config)}`).toBeNull();
      decisions += report.decisions;
    }
    expect(decisions).toBeGreaterThan(0);
  });
});

/** Makes `CHANGES` large random changes to numeric settings, keeping only changes that the plugin accepts. */
function drawConfig(plugin: MechanismPlugin, usual: Config, nodes: number, random: Prng): Config {
  const numbers = Object.keys(usual).filter((key) => typeof usual[key] === 'number');
  let config = usual;
  for (let changes = 0; changes < CHANGES;) {
    const key = random.pick(numbers);
    const scaled = Math.round((usual[key] as number) * random.pick(FACTORS));
    const changed = { ...config, [key]: random.chance(1, 6) ? random.pick(SMALL) : scaled };
    if (changed[key] === config[key] || plugin.validateConfig(changed, nodes).length > 0) continue;
    config = changed;
    changes++;
  }
  return config;
}
