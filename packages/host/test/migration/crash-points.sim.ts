import { describe, expect, it } from 'vitest';
import { dieAt } from './crash-points.ts';
import { SEED } from './simulation.ts';

const conditions = { seed: SEED };

/** `npm run migrations -- --crashes` goes through all steps. */
describe('a member that dies while the cluster goes on to another mechanism', () => {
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
    '%s to %s, %s, %s: all agree, nothing is lost, nothing happens twice',
    async (from, to, victim, point) => {
      expect((await dieAt({ from, to, victim }, point, conditions)).points.at(-1)).toBe(point);
    },
  );

  it('has its steps counted from the first question until the last epoch is dropped, and they come again in that order', async () => {
    const way = { from: 'raft', to: 'paxos', victim: 'asked' } as const;
    const { points } = await dieAt(way, null, conditions);
    const some = [
      'before it tells (prepare, in epoch 1) #3',
      'before it sends (epoch 1) #1',
      'after a flush (epoch 1) #1',
      'before it tells (vouch, in epoch 2) #1',
      'after it dropped the last epoch #1',
    ];
    expect(points).toEqual(expect.arrayContaining(some));
    expect((await dieAt(way, points.at(-1)!, conditions)).points).toEqual(points);
  });
});
