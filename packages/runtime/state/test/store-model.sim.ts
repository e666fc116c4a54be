import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { Trial } from './trial.ts';

const COMMANDS = 600;
const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => 1000 * (SEED - 1) + i + 1);

describe.each([2, 3, 4])('at feature version %i', (featureVersion) => {
  it('the store answers like the model, and its replicas write identical checkpoints', async () => {
    const seen = new Set<string>();
    for (const seed of seeds(IS_LONG ? 40 : 2)) {
      const trial = new Trial(seed, featureVersion);
      await trial.run(COMMANDS);
      for (const what of trial.counts.keys()) seen.add(what);
    }
    const outcomes = ['txn', 'revoke', 'expire', 'restore-commit', 'full', 'compacted'];
    expect([...seen]).toEqual(expect.arrayContaining([...outcomes, 'merging', 'dropped', 'watched', 'paused']));
    expect(seen.has('relocated')).toBe(featureVersion >= 3);
  });
});

it.each(seeds(IS_LONG ? 6 : 1))(
  'replicas that keep or lose their index files answer like the model (seed %i)',
  async (seed) => {
    const directory = mkdtempSync(join(tmpdir(), 'hypersync-store-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const trial = new Trial(seed, 2 + (seed % 2), directory);
    await trial.run(COMMANDS);
    expect(trial.counts.get('dropped')).toBeGreaterThan(0);
  },
);
