import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { unmet, type CampaignTotals } from '@hypersync/testkit/consensus';
import { ledgerOf, seedLedgers } from '../sim/ledger.ts';
import { simulatedMechanisms, simulationOfMechanism } from '../sim/simulations.ts';

describe('the recorded simulation results', () => {
  it('match their summary table', () => {
    expect(readFileSync(seedLedgers.page, 'utf8')).toBe(seedLedgers.text());
  });

  it.each(simulatedMechanisms().filter((id) => seedLedgers.read(id) !== null))(
    'cover every fault and coverage goal of %s',
    async (mechanism) => {
      const { faults, coverage, seeds } = seedLedgers.read(mechanism)!;
      const totals = { faults, coverage } as unknown as CampaignTotals;
      expect(unmet(await simulationOfMechanism(mechanism), totals)).toEqual([]);
      expect(seeds).toBeGreaterThanOrEqual(1000);
    },
  );

  it('have a hash that depends on the trace hashes and their order', () => {
    const totals = (hashes: string[]): CampaignTotals => ({
      seeds: hashes.length,
      events: 1,
      messages: 1,
      messageBytes: 1,
      decisions: 1,
      acknowledged: 1,
      faults: {},
      coverage: {},
      mixes: {},
      hashes,
      broken: null,
    });
    const hash = (...hashes: string[]): string => ledgerOf('x', 1, totals(hashes)).hash;
    expect(hash('a', 'b')).toBe(hash('a', 'b'));
    expect(hash('a', 'b')).not.toBe(hash('b', 'a'));
  });
});
