import { SUSPECT_PHI, type Input, type MechanismInit, type NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { proposalStatement } from '../src/chain/attestation.ts';
import { makeBlock } from '../src/chain/block.ts';
import { advance, genesisState, proposerOf } from '../src/chain/transition.ts';
import { HISTORY_EPOCHS } from '../src/slashing/slasher.ts';
import { makeSetup } from '../src/state.ts';
import { Cluster, EPOCH, SLOT } from './cluster.ts';

class Paced extends Cluster {
  constructor(weights: Readonly<Record<NodeId, number>> | number, config: Record<string, unknown> = {}) {
    super(weights, { weakSubjectivityEpochs: 0, ...config });
  }

  /** Returns the proposer of a slot, as long as the weights are the initial ones. */
  proposerAt(slot: number): NodeId {
    const { rules } = makeSetup(this.init('n1', 0), new Map());
    return proposerOf(advance(genesisState(rules), slot, rules), slot, rules);
  }

  epochOf(id: NodeId): number {
    return Math.floor(Number(this.detail(id, 'slot')) / 4);
  }

  announce(from: NodeId, to: NodeId, epoch: number): void {
    const { genesis } = this;
    this.inject(from, to, {
      t: 'status',
      finalizedSlot: -1,
      finalizedRoot: genesis,
      headSlot: -1,
      head: genesis,
      epoch,
    });
    this.settle();
  }

  kill(node: NodeId): void {
    this.crash(node);
    for (const id of this.ids) if (id !== node) this.input(id, { t: 'suspicion', node, phi: SUSPECT_PHI });
  }

  decideWithin(micros: number, id: NodeId, text: string): void {
    const ticket = this.propose(id, text);
    this.advance(micros);
    expect(this.host(id).outcomes.get(ticket)?.kind).toBe('committed');
  }
}

function atVersion(featureVersion: number): typeof Paced {
  return class extends Paced {
    protected override init(id: NodeId, applied: number): MechanismInit {
      return { ...super.init(id, applied), featureVersion };
    }
  };
}

class WithoutClocks extends Paced {
  protected override clock(): Input<'total-order'> {
    return { t: 'clock', earliest: 0, latest: 1000 * SLOT };
  }
}

describe('slots that follow messages', () => {
  it.each([1, 2, 4, 7])('finalize the operations of %i members without any time passing, and then rest', (n) => {
    const cluster = new Paced(n);
    for (const text of ['a', 'b', 'c']) expect(cluster.decide('n1', text)?.kind).toBe('committed');
    for (const id of cluster.ids) expect(cluster.values(id)).toEqual(['a', 'b', 'c']);
    cluster.sent.length = 0;
    cluster.advance(10 * EPOCH);
    expect(cluster.sent.filter(({ message }) => message.t !== 'status')).toEqual([]);
    expect(cluster.epochOf('n1')).toBe(7);
  });

  it('need no wall clock', () => {
    const cluster = new WithoutClocks(4);
    expect(cluster.host('n1').mechanism.status().ready).toBe(true);
    expect(cluster.decide('n1', 'a')?.kind).toBe('committed');
  });

  it.each(['n1', 'n2', 'n3', 'n4'])('do not wait for %s if it is reported as unreachable', (down) => {
    const cluster = new Paced(4);
    cluster.kill(down);
    for (let i = 0; i < 40; i++) expect(cluster.decide(down === 'n1' ? 'n2' : 'n1', `${i}`)?.kind).toBe('committed');
  });

  it('give a silent proposer one slot', () => {
    const cluster = new Paced(4);
    const silent = cluster.proposerAt(4);
    const writer = cluster.ids.find((id) => id !== silent)!;
    cluster.crash(silent);
    cluster.decide(writer, 'a');
    cluster.advance(SLOT - 1);
    expect(cluster.detail(writer, 'slot')).toBe(4);
    cluster.advance(1);
    expect(cluster.detail(writer, 'slot')).toBeGreaterThan(4);
    cluster.until(() => cluster.values(writer).length === 1, 3 * EPOCH);
  });

  it('do not let a member that is cut off run ahead, so it counts again when it returns', () => {
    const cluster = new Paced(4);
    cluster.passes = ({ from, to }) => from !== 'n1' && to !== 'n1';
    cluster.propose('n1', 'a');
    cluster.advance(50 * EPOCH);
    expect(cluster.epochOf('n1')).toBe(2);
    cluster.passes = () => true;
    cluster.kill('n4');
    cluster.until(() => cluster.values('n2').length === 1, 4 * EPOCH);
  });

  it('follow more than a third of the stake into a later epoch, but no less', () => {
    const cluster = new Paced(6);
    for (const from of ['n5', 'n6']) cluster.announce(from, 'n1', 1000);
    expect(cluster.epochOf('n1')).toBe(1);
    cluster.announce('n4', 'n1', 50);
    expect(cluster.epochOf('n1')).toBe(50);
  });

  it.each([
    [7, 'count only from their slot on', 1],
    [12, 'are dropped beyond the next epoch', 0],
  ])('blocks that come early (slot %i) %s', (slot, _, stored) => {
    const cluster = new Paced(4);
    const proposer = cluster.proposerAt(slot);
    const victim = cluster.ids.find((id) => id !== proposer)!;
    const empty = { bundles: [], attestations: [], evidence: [], requests: [] };
    const block = makeBlock({ slot, proposer, parentRoot: cluster.genesis, ...empty }, cluster.shape.table);
    const signature = cluster.sign(proposer, proposalStatement(slot, block.root));
    cluster.inject(proposer, victim, { t: 'block', signed: { block, signature } });
    cluster.settle();
    expect(cluster.detail(victim, 'unfinalizedBlocks')).toBe(stored);
    expect(cluster.detail(victim, 'headSlot')).toBe(-1);
    expect(cluster.decide(victim, 'a')?.kind).toBe('committed');
  });

  it('fetch no block that is merely slower than the word of it', () => {
    const cluster = new Paced(4);
    const slow = cluster.ids.find((id) => id !== cluster.proposerAt(4))!;
    cluster.inject(cluster.proposerAt(4), slow, {
      t: 'status',
      finalizedSlot: -1,
      finalizedRoot: cluster.genesis,
      headSlot: 4,
      head: new Uint8Array(32),
      epoch: 1,
    });
    const fetches = () => cluster.sent.filter(({ message }) => message.t === 'fetch').length;
    cluster.settle();
    cluster.advance(SLOT / 4 - 1);
    expect(fetches()).toBe(0);
    cluster.advance(1);
    expect(fetches()).toBe(1);
  });

  it('resume after all members have lost power at any point of a write', () => {
    for (let passed = 0; passed < 70; passed += 3) {
      const cluster = new Paced(4);
      let left = passed;
      cluster.passes = () => left-- > 0;
      cluster.decide('n1', 'a');
      for (const id of cluster.ids) cluster.crash(id);
      cluster.passes = () => true;
      for (const id of cluster.ids) cluster.restart(id);
      cluster.decideWithin(4 * EPOCH, 'n2', 'b');
      for (const id of cluster.ids) expect(cluster.host(id).evidence).toEqual([]);
    }
  });

  it('bring a member back that has missed many epochs', () => {
    const cluster = new Paced(4);
    cluster.kill('n4');
    for (let i = 0; i < 30; i++) cluster.decide('n1', `${i}`);
    cluster.restart('n4');
    cluster.advance(2 * SLOT);
    expect(cluster.values('n4')).toHaveLength(30);
    cluster.advance(3 * EPOCH);
    cluster.kill('n3');
    cluster.decideWithin(2 * EPOCH, 'n4', 'last');
  });

  it('go on until an exit has taken effect', () => {
    const cluster = new Paced(5, { standby: 'n5' });
    expect(cluster.detail('n1', 'validators')).toBe(4);
    expect(cluster.detail('n1', 'resting')).toBe(true);
  });

  it('go on until a large holder has left both validator sets, so that it can be switched off', () => {
    const cluster = new Paced({ a: 1, b: 1, c: 1, d: 1, e: 10 }, { weighting: 'stake', standby: 'e' });
    expect(cluster.detail('e', 'validating')).toBe(false);
    cluster.kill('e');
    cluster.decideWithin(EPOCH, 'a', 'x');
  });

  it('expose double voters although one side of the fork is further ahead than the slasher remembers', () => {
    const [ahead, behind] = [new Paced(4), new Paced(4)];
    ahead.kill('n2');
    behind.kill('n1');
    for (let i = 0; i < HISTORY_EPOCHS; i++) ahead.decide('n1', `${i}`);
    behind.decide('n2', 'other');
    ahead.inject(
      'n2',
      'n1',
      behind.sent.findLast(({ from, message }) => from === 'n2' && message.t === 'status')!.message,
    );
    ahead.settle();
    behind.inject('n1', 'n2', ahead.sent.findLast(({ message }) => message.t === 'testimony')!.message);
    behind.settle();
    expect(new Set(behind.host('n2').evidence.map(({ culprit }) => culprit))).toEqual(new Set(['n3', 'n4']));
  });
});

it.each([
  ['feature version 4', () => new (atVersion(4))(4)],
  ['the inactivity leak', () => new Paced(4, { leakAfterEpochs: 8 })],
  ['a weak subjectivity period', () => new Paced(4, { weakSubjectivityEpochs: 1_000_000 })],
])('slots follow the clock with %s, and a status has the fields of release 0.4.0', (_, create) => {
  const cluster = create();
  expect(cluster.decide('n1', 'a')).toBeUndefined();
  cluster.until(() => cluster.values('n1').length === 1);
  expect(cluster.detail('n1', 'slot')).toBe(cluster.slot);
  expect(cluster.sent.filter(({ message }) => 'epoch' in message)).toEqual([]);
});

it('a member refuses to exit at feature version 5, and advises to raise it', () => {
  const cluster = new (atVersion(5))(5, { standby: 'n5', exitDelayEpochs: 1 });
  for (const text of ['a', 'b', 'c']) cluster.decideWithin(EPOCH, 'n5', text);
  expect(cluster.sent.filter(({ message }) => message.t === 'requests')).toEqual([]);
  expect(cluster.detail('n1', 'validators')).toBe(5);
  expect(cluster.detail('n5', 'standbyRefused')).toContain('hypersync feature-version raise');
});
