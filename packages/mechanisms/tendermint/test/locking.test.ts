import { describe, expect, it } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import type { Block } from '../src/chain/block.ts';
import { offenceOf } from '../src/evidence.ts';
import { Cluster, names } from './cluster.ts';

/** n4 runs; n1, n2, n3 are played. Proposers of rounds 0, 1, 2, 3, ...: n1, n2, n3, n4, ... */
const PLAYED: readonly NodeId[] = ['n1', 'n2', 'n3'];

function stage() {
  const cluster = new Cluster(4, { byzantine: PLAYED });
  const [a, b] = [cluster.block('n1', 'a'), cluster.block('n2', 'b')];
  const known = names({ a, b });
  return { cluster, a, b, output: () => cluster.sentBy('n4', known), lock: () => cluster.detail('n4', 'lockedRound') };
}

type Stage = ReturnType<typeof stage>;

/** A round in which the block wins a proof of lock, but nothing is decided. */
function winsLock({ cluster }: Stage, round: number, block: Block, pol = null as null | { round: number }): void {
  const proof = pol === null ? null : cluster.certificate(PLAYED, 'prevote', pol.round, block);
  cluster.say(PLAYED[round % 3]!, cluster.proposal(PLAYED[round % 3]!, round, block, proof));
  cluster.say('n1', cluster.votes(['n1', 'n2'], 'prevote', round, block, pol?.round ?? -1));
  cluster.settle();
}

/** The played members move on to the next round. */
function fails({ cluster }: Stage, round: number): void {
  cluster.say('n1', cluster.votes(PLAYED, 'precommit', round, null));
  cluster.settle();
  cluster.pass(100);
}

/** What the votes of a node, taken two by two, prove against it. */
function contradictions({ sent }: Cluster, id: NodeId): string[] {
  const votes = sent.flatMap(({ message }) => (message.t === 'votes' ? message.votes : []));
  const output = votes.filter(({ voter }) => voter === id).map(({ vote }) => ({ kind: 'vote' as const, vote }));
  return output.flatMap((one) => output.flatMap((other) => offenceOf(one, other) ?? []));
}

describe('locks', () => {
  it('a locked node prevotes no other value without a newer proof of lock (lines 22 to 26)', () => {
    const s = stage();
    winsLock(s, 0, s.a);
    expect(s.output()).toEqual(['prevote 0 a', 'precommit 0 a']);
    expect(s.lock()).toBe(0);
    fails(s, 0);
    s.cluster.say('n2', s.cluster.proposal('n2', 1, s.b));
    s.cluster.settle();
    expect(s.output()).toEqual(['prevote 0 a', 'precommit 0 a', 'prevote 1 nil']);
  });

  it('the locked value itself is prevoted again, with or without a proof', () => {
    const s = stage();
    winsLock(s, 0, s.a);
    fails(s, 0);
    s.cluster.say('n2', s.cluster.proposal('n2', 1, s.a));
    s.cluster.settle();
    expect(s.output().at(-1)).toBe('prevote 1 a');
  });

  it('a proof of lock from a later round unlocks (lines 28 to 31)', () => {
    const s = stage();
    winsLock(s, 0, s.a);
    fails(s, 0);
    fails(s, 1); // without n4 the others have prevoted b
    s.cluster.say('n3', s.cluster.proposal('n3', 2, s.b, s.cluster.certificate(PLAYED, 'prevote', 1, s.b)));
    s.cluster.settle();
    expect(s.output().at(-1)).toBe('prevote 2 b on 1');
    s.cluster.say('n1', s.cluster.votes(['n1', 'n2'], 'prevote', 2, s.b, 1));
    s.cluster.settle();
    expect(s.output().at(-1)).toBe('precommit 2 b');
    expect(s.lock()).toBe(2);
  });

  it('a proof of lock from an earlier round than the lock does not unlock', () => {
    const s = stage();
    fails(s, 0); // without n4 the others have prevoted b
    winsLock(s, 1, s.a);
    expect(s.lock()).toBe(1);
    fails(s, 1);
    s.cluster.say('n3', s.cluster.proposal('n3', 2, s.b, s.cluster.certificate(PLAYED, 'prevote', 0, s.b)));
    s.cluster.settle();
    expect(s.output().at(-1)).toBe('prevote 2 nil');
  });

  it.each(['', ', also after a restart'])(
    'the locked value needs a proof, too, that is not older than a lock left for it%s',
    (restart) => {
      const s = stage();
      winsLock(s, 0, s.a);
      fails(s, 0);
      winsLock(s, 1, s.b);
      // n4 itself refuses, and still sees a proof of lock
      s.cluster.say('n3', s.cluster.votes(['n3'], 'prevote', 1, s.b));
      s.cluster.settle();
      expect([s.output().slice(-2), s.lock()]).toEqual([['prevote 1 nil', 'precommit 1 b'], 1]);
      if (restart !== '') {
        s.cluster.crash('n4');
        s.cluster.restart('n4');
        s.cluster.settle();
      }
      fails(s, 1);
      s.cluster.say('n3', s.cluster.proposal('n3', 2, s.b)); // as if there were none
      s.cluster.settle();
      expect(s.output().at(-1)).toBe('prevote 2 nil');
      fails(s, 2);
      expect(s.output().at(-1)).toBe('prevote 3 b on 1'); // n4 proposes it as it should be
      expect(contradictions(s.cluster, 'n4')).toEqual([]);
    },
  );

  it('a proof of lock without 2f+1 prevotes is ignored', () => {
    const s = stage();
    winsLock(s, 0, s.a);
    fails(s, 0);
    fails(s, 1);
    const pol = s.cluster.certificate(['n1', 'n2'], 'prevote', 1, s.b); // two of four
    s.cluster.say('n3', s.cluster.proposal('n3', 2, s.b, pol));
    s.cluster.settle();
    expect(s.output().some((text) => text.startsWith('prevote 2 b'))).toBe(false);
  });

  it('prevotes that reference different proofs of lock are counted separately', () => {
    const s = stage();
    s.cluster.say('n1', s.cluster.votes(PLAYED, 'prevote', 0, null));
    fails(s, 0);
    s.cluster.say('n2', s.cluster.proposal('n2', 1, s.a));
    s.cluster.say('n1', s.cluster.votes(['n1'], 'prevote', 1, s.a, -1));
    s.cluster.say('n3', s.cluster.votes(['n3'], 'prevote', 1, s.a, 0));
    s.cluster.settle();
    expect(s.output().filter((text) => text.startsWith('precommit 1 a'))).toEqual([]);
    s.cluster.say('n2', s.cluster.votes(['n2'], 'prevote', 1, s.a, -1));
    s.cluster.settle();
    expect(s.output().at(-1)).toBe('precommit 1 a');
  });

  it('a proof of lock that comes too late to lock still becomes the valid value, and is proposed again (lines 36, 42, 16)', () => {
    const s = stage();
    s.cluster.say('n1', s.cluster.proposal('n1', 0, s.a));
    s.cluster.settle();
    s.cluster.say('n1', s.cluster.votes(['n1'], 'prevote', 0, s.a));
    s.cluster.say('n2', s.cluster.votes(['n2'], 'prevote', 0, null));
    s.cluster.settle();
    s.cluster.pass(45); // timeoutPrevote
    expect(s.output()).toEqual(['prevote 0 a', 'precommit 0 nil']);
    s.cluster.say('n3', s.cluster.votes(['n3'], 'prevote', 0, s.a));
    s.cluster.settle();
    expect([s.lock(), s.cluster.detail('n4', 'validRound')]).toEqual([-1, 0]);
    s.cluster.say('n1', s.cluster.votes(PLAYED, 'prevote', 3, null)); // n4 proposes in round 3
    s.cluster.settle();
    const proposal = s.cluster.sent.findLast(({ message }) => message.t === 'proposal')?.message;
    expect(proposal).toMatchObject({
      t: 'proposal',
      round: 3,
      polRound: 0,
      outline: { key: s.a.key },
      pol: { round: 0 },
    });
    expect(s.output()).toContain('prevote 3 a on 0');
  });

  it('the proof of a lock is broadcast while the round is undecided', () => {
    const s = stage();
    winsLock(s, 0, s.a);
    s.cluster.pass(20);
    const told = s.cluster.sent.filter(({ message }) => message.t === 'certificates');
    expect(told.map(({ to }) => to)).toEqual(PLAYED);
  });
});

describe('the hidden lock (a faulty voter shows its prevote to one node only)', () => {
  it('does not prevent a decision, because the proof of lock is sent before the next round ends', () => {
    const cluster = new Cluster(4, { byzantine: ['n4'] });
    // only n1 gets the third prevote
    cluster.passes = ({ from, to, message }) =>
      !(
        message.t === 'votes' &&
        message.votes.every(({ vote }) => vote.round === 0 && vote.type === 'prevote') &&
        to !== 'n1' &&
        from !== to
      );
    cluster.propose('n1', 'a');
    cluster.settle();
    expect(cluster.detail('n1', 'lockedRound')).toBe(0);
    expect(cluster.detail('n2', 'lockedRound')).toBe(-1);
    cluster.propose('n2', 'b');
    cluster.pass(1000);
    for (const id of ['n1', 'n2', 'n3']) expect(cluster.values(id)).toEqual(['a', 'b']);
  });

  it('votes of a validator that has gone silent are relayed to peers that lack them', () => {
    const cluster = new Cluster(4, { byzantine: ['n4'] });
    cluster.passes = ({ message }) => message.t === 'proposal' || message.t === 'bundles';
    cluster.propose('n1', 'a');
    cluster.settle();
    const { outline: block } = cluster.sent.flatMap(({ message }) => (message.t === 'proposal' ? [message] : []))[0]!;
    cluster.say('n4', cluster.votes(['n4'], 'prevote', 0, block), ['n1']);
    cluster.settle();
    cluster.passes = () => true;
    cluster.crash('n3'); // with n3 gone, n4's prevote is needed, and only n1 has it
    cluster.pass(100);
    expect(cluster.detail('n2', 'lockedRound')).toBe(0);
  });
});
