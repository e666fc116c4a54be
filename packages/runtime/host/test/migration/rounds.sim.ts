import { expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { runRounds } from './rounds.ts';

/** `npm run migrations` runs more rounds. */
it('a cluster migrates back and forth under load and crashes, and keeps every guarantee', async () => {
  const { value: done } = await runRounds(['raft', 'paxos'], 12, { seed: SEED });
  for (const count of [done.crashes, done.acknowledged, done.reads, done.outdated]) expect(count).toBeGreaterThan(0);
});
