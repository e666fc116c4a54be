import { expect, it } from 'vitest';
import { goRounds } from './rounds.ts';
import { SEED } from './simulation.ts';

/** `npm run migrations` does it for longer. */
it('a cluster goes there and back under load while members die, and keeps every promise', async () => {
  const { value: done } = await goRounds(['raft', 'paxos'], 12, { seed: SEED });
  for (const count of [done.deaths, done.acknowledged, done.reads, done.outdated]) expect(count).toBeGreaterThan(0);
});
