import { afterAll, describe, expect, it } from 'vitest';
import { explore, FAULT_KINDS, runCampaign, worldOf } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../strict.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';
import { worldsOf } from './worlds.ts';

/** The first seed, chosen to avoid the seeds of the compliance suites. */
const FROM = 1_000_000;
/**
 * Seeds per mechanism. Byzantine runs are slower because of signatures and larger clusters, and geometric runs are
 * slowest.
 */
const SEEDS = IS_LONG ? { crash: 6, byzantine: 2, approximate: 1 } : { crash: 1, byzantine: 1, approximate: 1 };
/** Raft is cheap to simulate, so it runs enough seeds to inject every kind of fault. */
const RAFT_SEEDS = 16;
const MAX_STATES = IS_LONG ? 1000 : 120;

/** The compliance suites simulate every mechanism, so only the scheduled run has a campaign for each. */
const CAMPAIGNS = IS_LONG ? simulatedMechanisms() : ['raft', 'tendermint', 'quorum', 'crdt', 'geometric-consensus'];

const rows: string[] = [];
const struck = new Set<string>();

describe('a sample of the long searches', () => {
  it.each(CAMPAIGNS)('%s has no violations', async (mechanism) => {
    const simulation = await simulationOfMechanism(mechanism);
    const { guarantee, faults: bounds } = simulation.plugin.descriptor;
    const usual = SEEDS[guarantee === 'approximate' ? guarantee : bounds.model];
    const seeds = mechanism === 'raft' ? RAFT_SEEDS : usual;
    const totals = runCampaign(simulation, FROM, seeds);
    const { broken, events, decisions, faults } = totals;
    expect(broken, `replay: npm run sim -- --mechanism ${mechanism} --from ${broken?.seed} --seeds 1`).toBeNull();
    expect(totals.hashes).toHaveLength(seeds);
    expect(new Set(totals.hashes).size).toBe(seeds);
    const strikes = Object.values(faults).reduce((sum, count) => sum + count, 0);
    for (const [kind, count] of Object.entries(faults)) if (count > 0) struck.add(kind);
    const numbers = [seeds, events, decisions, strikes].map((one) => one.toLocaleString('en').padStart(11));
    rows.push(`${mechanism.padEnd(24)}${numbers.join('')}`);
  });

  it.each(simulatedMechanisms())('%s has no violations in its first explorer scenario', async (mechanism) => {
    const simulation = await simulationOfMechanism(mechanism);
    const { states, violation } = explore({ ...worldOf(simulation, worldsOf(simulation)[0]!), maxStates: MAX_STATES });
    expect(violation, violation?.path.join('; ')).toBeNull();
    expect(states).toBeGreaterThan(100);
  });

  it('injected every kind of fault', () => {
    expect(FAULT_KINDS.filter((kind) => !struck.has(kind))).toEqual([]);
  });

  afterAll(() => {
    if (!IS_LONG) return;
    const head = ['seeds', 'events', 'decisions', 'faults'].map((one) => one.padStart(11)).join('');
    process.stdout.write(`\n${'mechanism'.padEnd(24)}${head}\n${rows.join('\n')}\n`);
  });
});
