import { expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { storm } from './storms.ts';

/** `npm run migrations -- --storms N` runs many seeds. */
it('a cluster keeps every guarantee while members crash and are partitioned during migrations', async () => {
  expect((await storm({ seed: SEED })).value.epochs.length).toBeGreaterThan(1);
});
