import { beforeAll, describe, expect, it } from 'vitest';
import { countPoints, dieAt } from './crash-points.ts';
import { mechanismsAt } from './world.ts';

/** Steps that every run has. `npm run migrations -- --crashes` goes through all. */
describe.concurrent('a member that dies while the cluster goes on to another mechanism', () => {
  let made: Awaited<ReturnType<typeof mechanismsAt>>;
  beforeAll(async () => {
    made = await mechanismsAt(['raft', 'paxos', 'pbft', 'crdt', 'quorum']);
  });

  it.each([
    ['raft', 'paxos', 'follower', 'before it tells (ready, in epoch 1) #1'],
    ['raft', 'paxos', 'asked', 'before it tells (prepare, in epoch 1) #2'],
    ['raft', 'paxos', 'leader', 'before it keeps epoch 2 #1'],
    ['paxos', 'raft', 'asked', 'after it kept epoch 2 #1'],
    ['paxos', 'raft', 'leader', 'before a flush (epoch 2) #1'],
    ['raft', 'pbft', 'leader', 'before it tells (at, in epoch 2) #2'],
    ['crdt', 'raft', 'follower', 'before it keeps epoch 2 #1'],
    ['quorum', 'raft', 'asked', 'after a flush (epoch 2) #1'],
  ] as const)(
    '%s to %s, %s, %s: all agree, nothing is lost, nothing happens twice',
    async (from, to, victim, point) => {
      expect(await dieAt(made, { from, to, victim }, point)).toBe(true);
    },
  );

  it('has its steps counted from the first question until the last epoch is dropped', async () => {
    const points = await countPoints(made, { from: 'raft', to: 'paxos', victim: 'asked' });
    const some = [
      'before it tells (prepare, in epoch 1) #3',
      'after a flush (epoch 1) #1',
      'before it tells (vouch, in epoch 2) #1',
      'after it dropped the last epoch #1',
    ];
    expect(points).toEqual(expect.arrayContaining(some));
  });
});
