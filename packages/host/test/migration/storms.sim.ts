import { expect, it } from 'vitest';
import { SEED } from './simulation.ts';
import { storm } from './storms.ts';

/** `npm run migrations -- --storms N` goes through many seeds. */
it('a cluster whose members die and are cut off while it moves keeps every promise', async () => {
  expect((await storm({ seed: SEED })).value.epochs.length).toBeGreaterThan(1);
});
