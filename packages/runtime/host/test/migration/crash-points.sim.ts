import { describe, expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { crashAt } from './crash-points.ts';

const conditions = { seed: SEED };

/** A sample of crash points. `npm run migrations -- --crashes` tries all of them. */
describe('a member that crashes during a migration', () => {
  it.each([
    ['raft', 'paxos', 'follower', 'before it tells (ready, in epoch 1) #1'],
    ['raft', 'paxos', 'asked', 'before it tells (prepare, in epoch 1) #2'],
    ['raft', 'paxos', 'leader', 'before it keeps epoch 2 #1'],
    ['paxos', 'raft', 'asked', 'after it kept epoch 2 #1'],
    ['paxos', 'raft', 'leader', 'before a flush (epoch 2) #1'],
    ['paxos', 'raft', 'follower', 'before it drops the last epoch #1'],
    ['raft', 'pbft', 'leader', 'before it tells (at, in epoch 2) #2'],
    ['crdt', 'raft', 'follower', 'before it keeps epoch 2 #1'],
    ['quorum', 'raft', 'asked', 'after a flush (epoch 2) #1'],
  ] as const)(
    '%s to %s, %s, %s: members agree, and no write is lost or duplicated',
    async (from, to, victim, point) => {
      expect((await crashAt({ from, to, victim }, point, conditions)).points.at(-1)).toBe(point);
    },
  );

  it('has reproducible steps, from the first request until the previous epoch is dropped', async () => {
    const scenario = { from: 'raft', to: 'paxos', victim: 'asked' } as const;
    const { points } = await crashAt(scenario, null, conditions);
    const some = [
      'before it tells (prepare, in epoch 1) #3',
      'before it sends (epoch 1) #1',
      'after a flush (epoch 1) #1',
      'before it tells (vouch, in epoch 2) #1',
      'after it dropped the last epoch #1',
    ];
    expect(points).toEqual(expect.arrayContaining(some));
    expect((await crashAt(scenario, points.at(-1)!, conditions)).points).toEqual(points);
  });
});
