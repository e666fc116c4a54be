import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { runCampaign } from '@hypersync/testkit/consensus';
import { isComplete, ledgerOf, seedLedgers } from '../sim/ledger.ts';
import { simulatedMechanisms, simulationOfMechanism } from '../sim/simulations.ts';

it('the summary of the recorded simulations is generated from their records', () => {
  expect(readFileSync(seedLedgers.page, 'utf8')).toBe(seedLedgers.text());
});

it.each(simulatedMechanisms())(
  '%s passes its first recorded seed, and has no goal that its record lacks',
  { tags: ['slow'] },
  async (mechanism) => {
    const simulation = await simulationOfMechanism(mechanism);
    const ledger = seedLedgers.read(mechanism)!;
    const { broken, decisions } = runCampaign(simulation, ledger.from, 1);
    expect(broken).toBeNull();
    expect(decisions).toBeGreaterThan(0);
    expect(isComplete(simulation, ledger)).toBe(true);
  },
);

it('a record is incomplete without enough seeds or without a goal', async () => {
  const simulation = await simulationOfMechanism('raft');
  const ledger = seedLedgers.read('raft')!;
  expect(isComplete(simulation, { ...ledger, seeds: 999 })).toBe(false);
  expect(isComplete(simulation, { ...ledger, coverage: { ...ledger.coverage, seal: 0 } })).toBe(false);
});

it('the hash of a record depends on the order of its traces', async () => {
  const totals = runCampaign(await simulationOfMechanism('raft'), 1, 2);
  const reversed = { ...totals, hashes: totals.hashes.toReversed() };
  expect(ledgerOf('raft', 1, reversed).hash).not.toBe(ledgerOf('raft', 1, totals).hash);
});
