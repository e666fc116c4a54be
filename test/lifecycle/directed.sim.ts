// A sample of `--crashes`, `--rounds` and `--pairs`.
import { describe, expect, it } from 'vitest';
import { SEED } from '../seed.ts';
import { IS_LONG, IS_STRICT } from '../strict.ts';
import { ORDERED } from '../world/mechanisms.ts';
import { crashAt, migrateOnce, migrateRepeatedly } from './directed.ts';
import { expectPromisesKept } from './expect-life.ts';
import { checkStep } from './steps.ts';

const INLINE = { seed: SEED, state: 'inline' } as const;
const STORE = { seed: SEED, state: 'store' } as const;
const PAIRS = ORDERED.map((from, i) => [from, ORDERED[(i + 1) % ORDERED.length]!] as const);

describe('a member that crashes during a migration', () => {
  it.each([
    ['raft', 'paxos', 'follower', 'before it tells (ready) #1'],
    ['raft', 'paxos', 'asked', 'before it tells (prepare) #2'],
    ['raft', 'paxos', 'leader', 'before it keeps epoch 2 #1'],
    ['paxos', 'raft', 'asked', 'after it kept epoch 2 #1'],
    ['paxos', 'raft', 'leader', 'before a flush (epoch 2) #1'],
    ['paxos', 'raft', 'follower', 'before it drops the last epoch #1'],
    ['raft', 'pbft', 'leader', 'before it tells (at) #2'],
    ['crdt', 'raft', 'follower', 'before it keeps epoch 2 #1'],
    ['quorum', 'raft', 'asked', 'after a flush (epoch 2) #1'],
  ] as const)('from %s to %s loses no write if it is the %s, %s', async (from, to, victim, step) => {
    expectPromisesKept(await crashAt({ from, to, victim }, step, INLINE));
  });

  it.each(IS_LONG ? PAIRS : PAIRS.slice(0, IS_STRICT ? 2 : 1))(
    'from %s to %s loses no write while it writes the checkpoint that ends the epoch',
    async (from, to) => {
      const leader = { from, to, victim: 'leader' } as const;
      const { steps: all } = await crashAt(leader, null, STORE);
      // A file or --at can name each of them.
      for (const step of all) checkStep(step);
      const steps = all.filter((step) => /(blob|root).* #1$/.test(step));
      expect(steps.length).toBeGreaterThanOrEqual(4);
      // In the short form, the pairs divide the steps among themselves.
      const chosen = IS_LONG || !IS_STRICT ? steps : steps.filter((_, i) => i % 2 === ORDERED.indexOf(from));
      for (const step of chosen) expectPromisesKept(await crashAt(leader, step, STORE));
    },
  );
});

it('a cluster migrates back and forth under crashes and replayed messages, and keeps every promise', async () => {
  const life = await migrateRepeatedly(['raft', 'paxos'], 12, INLINE);
  expectPromisesKept(life);
  expect(life.mechanisms.length).toBeGreaterThan(12);
  for (const event of ['event crash', 'event replay']) expect(life.tally.get(event, 'done')).toBeGreaterThan(0);
});

it.each(IS_LONG ? PAIRS : PAIRS.slice(1, IS_STRICT ? 3 : 2))(
  'repeated migrations between %s and %s keep every promise with checkpoints',
  async (...between) => {
    const variant = ORDERED.indexOf(between[0]) % 2 === 1 ? ({ ...STORE, state: 'streamed' } as const) : STORE;
    expectPromisesKept(await migrateRepeatedly(between, 3, variant));
  },
);

it('a migration from quorum to crdt is refused, because only a log can reconcile the members', async () => {
  const life = await migrateOnce('quorum', 'crdt', STORE);
  expectPromisesKept(life);
  expect(life.mechanisms).toEqual(['quorum']);
});
