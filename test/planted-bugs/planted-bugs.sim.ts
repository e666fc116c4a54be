import { describe, expect, it } from 'vitest';
import { simulationOfMechanism } from '../sim/simulations.ts';
import { IS_LONG } from '../strict.ts';
import { mechanismsWithBugs, plantedBugs } from './catalogue.ts';
import { evaluateBugs } from './evaluate.ts';
import { readLedger } from './ledger.ts';
import { search } from './search.ts';

/** This test searches only for the bug that is caught fastest. `npm run planted-bugs` searches for all of them. */
const BUGS_PER_MECHANISM = 1;
const MECHANISMS = mechanismsWithBugs().filter((_, place) => IS_LONG || place % 4 === 0);

describe('the fastest planted bug is caught, and the unmodified code passes', () => {
  it.each(MECHANISMS)('%s', async (mechanism) => {
    const effort = new Map(readLedger(mechanism)?.bugs.map(({ id, seeds }) => [id, seeds]));
    const quickest = plantedBugs(mechanism)
      .filter(({ run }) => run.explorer === undefined && run.check === undefined)
      .toSorted((a, b) => (effort.get(a.id) ?? 1000) - (effort.get(b.id) ?? 1000))
      .slice(0, BUGS_PER_MECHANISM);
    const verdicts = await evaluateBugs(quickest, {
      mechanism,
      limits: { seeds: 200, cpuSeconds: Number.MAX_SAFE_INTEGER },
      jobs: 2,
      switchingOff: false,
    });
    expect(verdicts.length).toBeGreaterThan(0);
    for (const { bug, finding, clean } of verdicts) {
      expect(finding.caught, `Bug ${bug.id} was not caught within ${finding.seeds} seeds.`).not.toBeNull();
      expect(clean, `The unmodified code fails on the seeds that catch bug ${bug.id}.`).toBeNull();
    }
  });
});

it('a removal that takes effect after it has timed out does not count as a caught bug', async () => {
  const run = {
    nodes: 5,
    config: { electionTimeoutMs: 100, heartbeatIntervalMs: 12, leaseMs: 0 },
    latency: [10_000, 30_000],
    faults: { 'partition-symmetric': 16, 'partition-partial': 8 },
  } as const;
  const limits = { seeds: 1, cpuSeconds: Number.MAX_SAFE_INTEGER };
  const finding = search(await simulationOfMechanism('raft'), { run, limits, from: 531 });
  expect(finding).toMatchObject({ caught: null, seeds: 1 });
});
