// @module-tag slow
import { describe, expect, it } from 'vitest';
import { makeBatch, type Batch } from '../src/wire/batch.ts';
import { Cluster, TIMEOUT } from './cluster.ts';

function decideMany(cluster: Cluster, count: number, from = 0): void {
  for (let i = 0; i < count; i++) cluster.decide('n1', `v${from + i}`);
}

/** Delivers all messages except those to n4. */
function withoutN4(cluster: Cluster): void {
  cluster.passes = ({ from, to }) => from !== 'n4' && to !== 'n4';
}

describe('checkpoints', () => {
  it('become stable every K sequence numbers and discard older state, on disk too', () => {
    const cluster = new Cluster();
    decideMany(cluster, 9);
    expect(cluster.detail('n3', 'stable')).toBe(8);
    const slots = [...cluster.host('n3').image.keys()].filter((key) => key.startsWith('slot/'));
    expect(slots).toEqual(['slot/00000000000009']);
  });

  it('stop the primary at the high watermark while none becomes stable', () => {
    const cluster = new Cluster();
    cluster.passes = ({ message }) => message.t !== 'CHECKPOINT' && message.t !== 'META-DATA';
    decideMany(cluster, 20);
    expect(cluster.detail('n1', 'assigned')).toBe(12);
    expect(cluster.values('n1').length).toBe(12);
    cluster.passes = () => true;
    cluster.advance(3 * TIMEOUT);
    expect(cluster.values('n1').length).toBe(20);
  });

  it('need matching digests from more than two thirds of the weight', () => {
    const cluster = new Cluster();
    cluster.passes = ({ message }) => message.t !== 'CHECKPOINT';
    decideMany(cluster, 4);
    const number = 4;
    const lie = new Uint8Array(32).fill(6);
    for (const [from, digest] of [
      ['n2', lie],
      ['n3', lie],
    ] as const) {
      const signature = cluster.signStatement(from, { t: 'CHECKPOINT', number, digest });
      cluster.inject(from, 'n4', { t: 'CHECKPOINT', number, digest, signature });
    }
    cluster.settle();
    expect(cluster.detail('n4', 'stable')).toBe(0);
    const own = cluster.sentBy('n2', 'CHECKPOINT')[0]!;
    const honest = { ...own, signature: cluster.signStatement('n1', own) };
    cluster.inject('n1', 'n4', honest);
    cluster.settle();
    expect(cluster.detail('n4', 'stable')).toBe(0); // n1 and n4 agree, n2 and n3 do not
    cluster.passes = () => true;
    cluster.advance(2_000_000);
    expect(cluster.detail('n3', 'stable')).toBe(4);
  });

  it('that certify a conflicting log halt the replica, because a third must be faulty', () => {
    const cluster = new Cluster();
    cluster.passes = ({ message }) => message.t !== 'CHECKPOINT' && message.t !== 'META-DATA';
    decideMany(cluster, 4);
    const digest = new Uint8Array(32).fill(6);
    const proof = cluster.certificate({ t: 'CHECKPOINT', number: 4, digest }, ['n2', 'n3', 'n4']);
    cluster.inject('n2', 'n1', { t: 'META-DATA', proof, first: 5, digests: [] });
    cluster.settle();
    expect(cluster.host('n1').mechanism.status()).toMatchObject({ ready: false, detail: { broken: true } });
    const before = cluster.sentBy('n1', 'COMMIT').length;
    cluster.propose('n1', 'x');
    cluster.settle();
    cluster.advance(5 * TIMEOUT);
    expect(cluster.sentBy('n1', 'COMMIT').length).toBe(before);
    expect(cluster.sentBy('n1', 'VIEW-CHANGE')).toEqual([]);
    expect(cluster.host('n1').mechanism.nextDeadline()).toBeGreaterThan(cluster.now);
    expect(cluster.values('n2').length).toBe(5); // the others have replaced it
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.sent.length = 0;
    cluster.propose('n2', 'y');
    cluster.settle();
    cluster.advance(5 * TIMEOUT);
    expect(cluster.detail('n1', 'broken')).toBe(true);
    for (const t of ['PREPARE', 'COMMIT', 'CHECKPOINT', 'VIEW-CHANGE'] as const)
      expect(cluster.sentBy('n1', t)).toEqual([]);
  });
});

describe('a replica that lags behind', () => {
  it('receives retransmitted votes while those suffice to catch up', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    decideMany(cluster, 3);
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    expect(cluster.values('n4')).toEqual(['v0', 'v1', 'v2']);
    expect(cluster.detail('n4', 'stable')).toBe(0);
  });

  it('gets the batches below a stable checkpoint by their certified digests', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    decideMany(cluster, 10);
    expect(cluster.detail('n4', 'executed')).toBe(0);
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    expect(cluster.values('n4')).toEqual(cluster.values('n1'));
    expect(cluster.host('n4').installed).toBe(0);
    expect(cluster.detail('n4', 'stable')).toBe(8);
  });

  it('rejects digests that do not lead to the checkpoint, and bodies that do not match their digest', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    decideMany(cluster, 10);
    cluster.passes = ({ from }) => from === 'n4';
    const certified = cluster.sentBy('n1', 'CHECKPOINT').find(({ number }) => number === 8)!;
    const proof = cluster.certificate({ t: 'CHECKPOINT', number: 8, digest: certified.digest }, ['n1', 'n2', 'n3']);
    const digests = Array.from({ length: 8 }, (_, i) => new Uint8Array(32).fill(i + 1));
    cluster.inject('n2', 'n4', { t: 'META-DATA', proof, first: 1, digests });
    const batch = makeBatch([cluster.request('n2', 1, 'false')]);
    cluster.inject('n2', 'n4', { t: 'DATA', batches: [batch] });
    cluster.settle();
    cluster.advance(50_000);
    expect(cluster.sentBy('n4', 'FETCH')).toEqual([]);
    expect(cluster.values('n4')).toEqual([]);
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    expect(cluster.values('n4')).toEqual(cluster.values('n1'));
  });

  it('installs a snapshot if the batches are truncated, and continues from there', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    decideMany(cluster, 12);
    cluster.compact(12);
    expect(cluster.detail('n1', 'snapshotIndex')).toBe(12);
    expect(cluster.detail('n1', 'logBatches')).toBe(0);
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    expect(cluster.host('n4').installed).toBe(12);
    cluster.decide('n4', 'after');
    expect(cluster.values('n4')).toEqual(['after']);
    expect(cluster.host('n4').delivered[0]!.position.index).toBe(13);
  });

  it('gives the primary a whole timeout for the requests that are pending after a snapshot', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    cluster.propose('n4', 'pending');
    decideMany(cluster, 12);
    cluster.compact(12);
    cluster.advance(2 * TIMEOUT);
    expect(cluster.detail('n4', 'complaint')).toBe('timeout');
    cluster.passes = ({ from, message }) => from !== 'n4' || message.t !== 'REQUEST';
    cluster.until(() => cluster.host('n4').installed === 12);
    cluster.advance(TIMEOUT / 2);
    expect(cluster.detail('n4', 'complaint')).toBe('');
    cluster.advance(TIMEOUT);
    expect(cluster.detail('n4', 'complaint')).toBe('timeout');
  });

  it('does not blame the primary for forwarded requests that a snapshot resolved', () => {
    const cluster = new Cluster(4, { viewChangeTimeoutMs: 5000 });
    cluster.passes = ({ from, to, message }) => from !== 'n4' && (to !== 'n4' || message.t === 'REQUEST');
    for (let i = 0; i < 12; i++) cluster.decide('n2', `v${i}`);
    cluster.advance(100_000);
    expect(cluster.sentBy('n4', 'REQUEST').length).toBeGreaterThan(0);
    cluster.compact(12);
    cluster.passes = () => true;
    cluster.advance(2_500_000);
    expect(cluster.host('n4').installed).toBe(12);
    cluster.advance(60_000_000, 500_000); // nothing to do
    cluster.decide('n2', 'after');
    cluster.advance(100_000);
    expect(cluster.values('n4')).toEqual(['after']);
    expect(cluster.detail('n4', 'view')).toBe(0);
  });

  it('gets batches instead of a snapshot for as long as checkpointRetention keeps them', () => {
    const cluster = new Cluster(4, { checkpointRetention: 3 });
    withoutN4(cluster);
    decideMany(cluster, 12);
    cluster.compact(12);
    expect(cluster.detail('n1', 'logBatches')).toBe(12);
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    expect(cluster.host('n4').installed).toBe(0);
    expect(cluster.values('n4').length).toBe(12);
    decideMany(cluster, 12, 12);
    cluster.compact(20);
    // 8 up to the end, 3 intervals of 4 below 20, less what is not stable yet
    expect(cluster.detail('n1', 'logBatches')).toBe(16);
  });

  it('gets a snapshot once large batches have been dropped within one checkpoint interval', () => {
    const cluster = new Cluster(4, { checkpointInterval: 128, watermarkWindow: 256, checkpointRetention: 1 });
    withoutN4(cluster);
    for (let index = 1; index <= 8; index++) {
      cluster.propose('n1', String(index).repeat(800_000));
      cluster.settle();
      if (index % 4 === 0) cluster.compact(index);
    }
    expect(cluster.detail('n1', 'logBatches')).toBeLessThanOrEqual(4);

    cluster.restart('n2');
    cluster.passes = () => true;
    cluster.advance(1_500_000);
    decideMany(cluster, 1);
    expect(cluster.host('n4').installed).toBe(8);
    expect(cluster.values('n4')).toEqual(cluster.values('n2').slice(-1));
  });

  it('fetches from other peers if the first does not answer', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    decideMany(cluster, 10);
    cluster.passes = ({ from, message }) => !(from === 'n1' && message.t === 'DATA');
    cluster.advance(1_500_000);
    expect(cluster.values('n4').length).toBe(10);
  });

  it('is not stalled by a peer that trickles data and withholds the next batch', () => {
    const cluster = new Cluster(4, { watermarkWindow: 40, checkpointInterval: 20 });
    withoutN4(cluster);
    decideMany(cluster, 30);
    const answer: Batch[] = [];
    cluster.passes = ({ from, message }) => {
      if (from !== 'n1' || message.t !== 'DATA') return true;
      if (answer.length === 0) answer.push(...message.batches);
      return false;
    };
    while (answer.length === 0) cluster.advance(1000);
    const asked = cluster.now;
    for (let wait = 15_000; wait < 2_000_000; wait *= 1.9) {
      cluster.advance(asked + wait - cluster.now, 1000);
      cluster.inject('n1', 'n4', { t: 'DATA', batches: [answer.pop()!] });
    }
    expect(cluster.values('n4').length).toBe(30);
  });

  it('costs the others only a few replies, however many FETCH or STATUS messages it sends', () => {
    const cluster = new Cluster();
    withoutN4(cluster);
    for (const text of ['a', 'b', 'c']) cluster.decide('n1', text.padEnd(2 ** 20));
    cluster.advance(TIMEOUT); // what was asked before is forgotten
    const digests = cluster.sentBy('n1', 'PRE-PREPARE').map(({ digest }) => digest);
    expect(cluster.flood('n4', 'n1', { t: 'FETCH', digests }).made).toBeLessThan(10);
    cluster.advance(TIMEOUT);
    expect(cluster.flood('n4', 'n1', cluster.sentBy('n4', 'STATUS')[0]!).sent).toBeLessThan(100);
  });

  it.each([
    ['others have committed it', () => true],
    ['it is needed to prepare', (t: string) => t !== 'COMMIT'],
  ])('without a request that its origin gave to others only, fetches the batch when %s', (_when, passes) => {
    const cluster = new Cluster();
    cluster.passes = ({ to, message }) => to !== 'n3' || (message.t !== 'REQUEST' && passes(message.t));
    cluster.propose('n2', 'x');
    cluster.settle();
    cluster.advance(40_000);
    expect(cluster.sentBy('n3', 'FETCH').length).toBeGreaterThan(0);
    expect(cluster.sentBy('n3', 'PREPARE').length).toBeGreaterThan(0);
    expect(cluster.detail('n3', 'view')).toBe(0);
  });
});

it('a replica with much to fetch does not keep backing off when peers exhaust their serving budget', () => {
  const cluster = new Cluster(4, { maxValueBytes: 2 ** 20, maxBatchBytes: 2 ** 21 });
  withoutN4(cluster);
  for (let i = 0; i < 40; i++) cluster.decide('n1', 'x'.repeat(2 ** 20 - 10) + i);
  cluster.passes = () => true;
  const until = (count: number) => {
    while (cluster.host('n4').delivered.length < count && cluster.now < 100 * TIMEOUT) cluster.advance(10_000);
    return cluster.now;
  };
  const first = until(1); // by then it has heard what the others have
  expect((until(40) - first) / TIMEOUT).toBeLessThan(2);
  expect(cluster.values('n4').length).toBe(40);
});
