import { describe, expect, it } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { SignState } from '../src/sign-state.ts';
import { Cluster, names } from './cluster.ts';

const PLAYED = ['n1', 'n2', 'n3'] as const;

function alone() {
  const cluster = new Cluster(4, { byzantine: PLAYED });
  const [a, b] = [cluster.block('n1', 'a'), cluster.block('n1', 'b')];
  const output = () => cluster.sentBy('n4', names({ a, b }));
  return { cluster, a, b, output };
}

describe('last sign state', () => {
  it('allows signing only at a later height, round or step', () => {
    const state = new SignState();
    state.mark(3, 1, 'prevote');
    const admitted = [
      [2, 9, 'precommit', false],
      [3, 0, 'precommit', false],
      [3, 1, 'propose', false],
      [3, 1, 'prevote', false],
      [3, 1, 'precommit', true],
      [3, 2, 'propose', true],
      [4, 0, 'propose', true],
    ] as const;
    for (const [height, round, step, expected] of admitted) expect(state.admits(height, round, step)).toBe(expected);
    expect(() => state.mark(3, 1, 'prevote')).toThrow(RangeError);
  });

  it('a vote is neither sent nor counted before it is durable', () => {
    const { cluster, a, output } = alone();
    cluster.flushes = () => false;
    cluster.say('n1', cluster.proposal('n1', 0, a));
    cluster.say('n1', cluster.votes(['n1', 'n2'], 'prevote', 0, a));
    cluster.settle();
    expect(output()).toEqual([]);
    expect(cluster.host('n4').mechanism.ownVotes()).toEqual([]);
    expect(cluster.detail('n4', 'lockedRound')).toBe(-1);
    cluster.flush('n4');
    cluster.settle();
    expect(output()).toEqual(['prevote 0 a']);
    expect(cluster.detail('n4', 'lockedRound')).toBe(0);
  });

  it('repeats the same statements after a restart, and no others', () => {
    const { cluster, a, b, output } = alone();
    cluster.say('n1', cluster.proposal('n1', 0, a));
    cluster.settle();
    cluster.crash('n4');
    cluster.sent = [];
    cluster.restart('n4');
    cluster.say('n1', cluster.proposal('n1', 0, b));
    cluster.settle();
    cluster.pass(300);
    expect(output()).toEqual(['prevote 0 a']);
    expect(cluster.accused('n4')).toEqual([]);
  });

  it('a statement that was not fsynced was never sent', () => {
    const { cluster, a, b, output } = alone();
    cluster.flushes = () => false;
    cluster.say('n1', cluster.proposal('n1', 0, a));
    cluster.settle();
    cluster.crash('n4');
    cluster.flushes = () => true;
    cluster.restart('n4');
    cluster.say('n1', cluster.proposal('n1', 0, b));
    cluster.settle();
    expect(output()).toEqual(['prevote 0 b']);
  });

  it('after a restart, a locked node rejects other values and proposes the locked one with its proof', () => {
    const { cluster, a, b, output } = alone();
    cluster.say('n1', cluster.proposal('n1', 0, a));
    cluster.say('n1', cluster.votes(['n1', 'n2'], 'prevote', 0, a));
    cluster.settle();
    cluster.crash('n4');
    cluster.restart('n4');
    cluster.settle();
    expect([cluster.detail('n4', 'lockedRound'), cluster.detail('n4', 'validRound')]).toEqual([0, 0]);
    cluster.say('n2', cluster.votes(['n1', 'n2'], 'prevote', 1, null));
    cluster.say('n2', cluster.proposal('n2', 1, b));
    cluster.settle();
    expect(output().filter((text) => text.startsWith('prevote 1'))).toEqual(['prevote 1 nil']);
    cluster.say('n2', cluster.votes(PLAYED, 'prevote', 3, null));
    cluster.settle();
    const proposal = cluster.sent.findLast(({ message }) => message.t === 'proposal')?.message;
    expect(proposal).toMatchObject({ round: 3, polRound: 0, outline: { key: a.key } });
  });

  it('a restarted proposer repeats its proposal and makes no second one', () => {
    const cluster = new Cluster(4, { byzantine: ['n2', 'n3', 'n4'] });
    cluster.propose('n1', 'a');
    cluster.settle();
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.propose('n1', 'b');
    cluster.settle();
    cluster.pass(60);
    const proposed = cluster.sent.flatMap(({ message }) => (message.t === 'proposal' ? [message.outline.key] : []));
    expect(proposed.length).toBeGreaterThan(3);
    expect(new Set(proposed).size).toBe(1);
  });

  it('a corrupt durable image is rejected', () => {
    const { cluster, a } = alone();
    cluster.say('n1', cluster.proposal('n1', 0, a));
    cluster.say('n1', cluster.votes(['n1', 'n2'], 'prevote', 0, a));
    cluster.settle();
    const whole = new Map(cluster.host('n4').image);
    for (const [key, value] of whole) {
      if (key === 'incarnation') continue;
      cluster.host('n4').image = new Map(whole).set(key, value.slice(1));
      expect(() => {
        cluster.restart('n4');
        cluster.settle();
      }, key).toThrow(/damaged/);
    }
    const lock = [...whole.keys()].find((key) => key.startsWith('pol/'))!;
    whole.delete(lock);
    cluster.host('n4').image = whole;
    expect(() => {
      cluster.restart('n4');
      cluster.settle();
    }).toThrow(/lock of round 0/);
  });
});

describe('a whole cluster that loses power', () => {
  it('decides after the restart what was precommitted before it', () => {
    const cluster = new Cluster(4);
    cluster.passes = ({ message }) =>
      !(message.t === 'votes' && message.votes.some(({ vote }) => vote.type === 'precommit'));
    cluster.propose('n1', 'a');
    cluster.settle();
    for (const id of cluster.ids) expect(cluster.detail(id, 'lockedRound')).toBe(0);
    for (const id of cluster.ids) cluster.crash(id);
    cluster.passes = () => true;
    for (const id of cluster.ids) cluster.restart(id);
    cluster.settle();
    for (const id of cluster.ids) expect(cluster.values(id)).toEqual(['a']);
    expect(cluster.ids.map((id) => cluster.accused(id))).toEqual([[], [], [], []]);
  });
});

describe('a snapshot', () => {
  it('is identical on all nodes, even if they have since advanced through empty heights', () => {
    const cluster = new Cluster(4);
    cluster.propose('n1', 'x');
    cluster.settle();
    const compact = (...ids: NodeId[]): void => {
      for (const id of ids) cluster.input(id, { t: 'compact', index: 1, state: new Uint8Array([7]) });
      cluster.settle();
    };
    compact('n1', 'n2');
    cluster.read('n1'); // a place in the order, and no decision
    cluster.settle();
    cluster.pass(100);
    compact('n3', 'n4');
    for (const id of cluster.ids) expect(cluster.detail(id, 'checkpointIndex')).toBe(1);
  });
});
