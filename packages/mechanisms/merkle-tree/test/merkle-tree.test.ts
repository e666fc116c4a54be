import { describe, expect, it } from 'vitest';
import { FrontierCut } from '@hypersync/consensus-kit';
import { batchesOf } from '@hypersync/consensus-kit/leaderless';
import type { ConvergentOp, Outcome } from '@hypersync/interface';
import plugin, { decodeProof, verifyInclusion } from '../src/index.ts';
import { messageCost, type Row } from '../src/row.ts';
import { rootHash } from '../src/search-tree.ts';
import { encodeMessage } from '../src/wire.ts';
import { Cluster } from '@hypersync/testkit/replica-cluster';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const put = (key: string, value: string): ConvergentOp => ({ kind: 'put', key, value: bytes(value) });
const del = (key: string): ConvergentOp => ({ kind: 'delete', key });

const cluster = (n = 3, config = {}, featureVersion?: number): Cluster<'convergent'> =>
  new Cluster(plugin, ['a', 'b', 'c', 'd', 'e'].slice(0, n), config, featureVersion);

function values(outcome: Outcome<'convergent'> | undefined): string[] {
  if (outcome?.kind !== 'values') throw new Error(`no values: ${outcome?.kind}`);
  return outcome.values.map((value) => new TextDecoder().decode(value));
}

const root = (c: Cluster<'convergent'>, id: string): string => c.node(id).status().position!.root;

describe('the keyed set', () => {
  it('converges on the later version, and treats a delete as a write', () => {
    const c = cluster();
    c.propose('a', put('k', 'from a'));
    c.propose('b', put('k', 'from b'));
    c.propose('c', put('gone', 'x'));
    c.run();
    c.propose('a', del('gone'));
    c.elapse(1_000_000);
    for (const id of c.ids) {
      expect(values(c.read(id, 'k'))).toEqual(['from b']);
      expect(values(c.read(id, 'gone'))).toEqual([]);
    }
    expect(new Set(c.ids.map((id) => root(c, id))).size).toBe(1);
  });

  it('repairs lost writes by comparing trees, and transfers only the differences', () => {
    const c = cluster(2);
    for (let i = 0; i < 300; i++) c.propose('a', put(`same${i}`, 'x'));
    c.run();
    c.elapse(3_000_000);
    for (let i = 0; i < 5; i++) c.propose('a', put(`new${i}`, 'y'.repeat(50)));
    c.propose('b', put('other', 'z'));
    c.drop();
    let moved = 0;
    c.elapse(3_000_000, (flight) => {
      moved += flight.bytes.length;
      return true;
    });
    expect(root(c, 'a')).toBe(root(c, 'b'));
    expect(values(c.read('a', 'other'))).toEqual(['z']);
    expect(moved).toBeLessThan(16_000); // the rows alone are 300 times 30 bytes, and every page would be more
  });

  it('brings a new member up to date with messages of bounded size', () => {
    const c = cluster(2, { maxPartBytes: 4_096 });
    for (let i = 0; i < 400; i++) c.propose('a', put(`k${i}`, 'x'.repeat(100)));
    c.drop();
    let largest = 0;
    c.elapse(5_000_000, (flight) => {
      largest = Math.max(largest, flight.bytes.length);
      return true;
    });
    expect(root(c, 'b')).toBe(root(c, 'a'));
    expect(largest).toBeLessThan(6_000);
  });

  it('stops sending once all members have converged', () => {
    const c = cluster(3);
    for (let i = 0; i < 30; i++) c.propose(c.ids[i % 3]!, put(`k${i}`, 'x'));
    c.elapse(5_000_000);
    let messages = 0;
    c.elapse(10_000_000, () => ++messages > 0);
    expect(messages).toBeLessThan(40); // a digest per member every two seconds
  });

  it('stops sending although every message is duplicated', () => {
    const c = cluster(2, { maxPartBytes: 4_096 });
    for (let i = 0; i < 100; i++) c.propose('a', put(`k${i}`, 'x'.repeat(1_000)));
    c.drop();
    c.now += 1_000_000;
    c.step('a', { t: 'time' });
    expect(c.runTwice(500)).toBeGreaterThan(25);
    expect(root(c, 'b')).toBe(root(c, 'a'));
  });

  it('proves a write against the root', () => {
    const c = cluster(2);
    for (let i = 0; i < 50; i++) c.propose('a', put(`k${i}`, 'x'));
    const decision = c.delivered.get('a')!.at(-1)!;
    const row = { key: 'k49', counter: 50, author: 'a', sequence: 50, kind: 'value' as const, value: bytes('x') };
    expect(verifyInclusion(decision.position.root, row, decodeProof(decision.certificate)!)).toBe(true);
  });

  it('advances its counter past writes that peers attribute to it, so that new writes are not ignored, at feature version 3', () => {
    const c = cluster(3, {}, 3);
    c.run();
    const none = [0, 0, 0];
    const digest = (counter: number) => {
      const matrix = [none, [counter, 0, 0], none];
      const message = {
        type: 'digest',
        matrix,
        root: rootHash(null),
        cut: new FrontierCut(3),
        answered: true,
      } as const;
      for (const to of ['a', 'c']) c.step(to, { t: 'message', from: 'b', bytes: encodeMessage(1, message) });
    };
    digest(Number.MAX_SAFE_INTEGER); // after which there is nothing
    expect(c.node('a').status().detail).toMatchObject({ writes: 0, malformed: 1 });
    digest(7);
    c.propose('a', put('k', 'x'));
    expect(c.node('a').status().position).toMatchObject({ frontier: { a: 8 } });
    c.elapse(1_000_000);
    for (const id of ['b', 'c']) expect(values(c.read(id, 'k'))).toEqual(['x']);
    digest(2 ** 52); // no later one would be read
    expect(c.outcomes.get(c.propose('a', put('k', 'y')))).toMatchObject({ reason: 'sealed' });
    c.propose('b', del('k'));
    c.elapse(20_000_000);
    c.crash('a');
    for (const id of c.ids) expect(values(c.read(id, 'k'))).toEqual([]);
  });

  it('rejects writes only to a key that has reached the maximum version, at feature version 3', () => {
    const c = cluster(3, {}, 3);
    c.propose('a', put('k', 'x'));
    c.run();
    const value = bytes('for ever');
    const last: Row = { key: 'k', counter: 2 ** 52, author: 'b', sequence: 1, kind: 'value', value };
    for (const to of ['a', 'c'])
      c.step(to, { t: 'message', from: 'b', bytes: encodeMessage(1, { type: 'write', rows: [last] }) });
    for (const op of [put('k', 'y'), del('k')])
      expect(c.outcomes.get(c.propose('a', op))).toMatchObject({ reason: 'superseded' });
    c.propose('a', put('gone', 'x'));
    c.elapse(1_000_000);
    c.propose('c', del('gone'));
    c.elapse(20_000_000);
    c.propose('a', put('gone', 'again'));
    for (const id of c.ids) c.crash(id);
    c.elapse(1_000_000);
    expect(new Set(c.ids.map((id) => root(c, id))).size).toBe(1);
    for (const id of c.ids)
      expect([values(c.read(id, 'gone')), values(c.read(id, 'k'))]).toEqual([['again'], ['for ever']]);
  });

  it('collects tombstones once nothing older can arrive, at feature version 3', () => {
    const c = cluster(3, {}, 3);
    for (let i = 0; i < 20; i++) c.propose('a', put(`k${i}`, 'x'));
    c.run();
    for (let i = 0; i < 20; i++) c.propose('b', del(`k${i}`));
    c.elapse(20_000_000);
    for (const id of c.ids) expect(c.node(id).status().detail).toMatchObject({ tombstones: 0, rows: 1 });
    expect(new Set(c.ids.map((id) => root(c, id))).size).toBe(1);
    c.propose('c', put('k3', 'again'));
    c.elapse(1_000_000);
    for (const id of c.ids) expect(values(c.read(id, 'k3'))).toEqual(['again']);
  });

  it('keeps tombstones while an unreachable member may hold an older write', () => {
    const c = cluster();
    c.propose('a', put('k', 'x'));
    c.run();
    c.propose('c', put('k', 'older than the delete'));
    c.drop((flight) => flight.from === 'c');
    c.propose('a', put('pad', 'x')); // so that the delete is later than what c wrote
    c.run((flight) => flight.to !== 'c' && flight.from !== 'c');
    c.propose('b', del('k'));
    c.elapse(20_000_000, (flight) => flight.to !== 'c' && flight.from !== 'c');
    expect(c.node('a').status().detail['tombstones']).toBe(1);
    c.elapse(20_000_000);
    for (const id of c.ids) expect(values(c.read(id, 'k'))).toEqual([]);
    expect(c.node('a').status().detail['tombstones']).toBe(0);
  });
});

describe('a member', () => {
  it('keeps acknowledged writes across a crash, and never reuses a write number', () => {
    const c = cluster(2);
    c.propose('a', put('k', 'one'));
    c.crash('a');
    expect(values(c.read('a', 'k'))).toEqual(['one']);
    const ticket = c.propose('a', put('k', 'two'));
    expect(c.outcomes.get(ticket)).toMatchObject({ kind: 'committed', position: { frontier: { a: 2 } } });
    c.elapse(1_000_000);
    expect(values(c.read('b', 'k'))).toEqual(['two']);
  });

  it('seals the same state as all other members', () => {
    const c = cluster(3);
    c.propose('a', put('k', 'v'));
    c.drop();
    const ticket = c.stop('b');
    c.elapse(3_000_000);
    expect(c.outcomes.get(ticket)?.kind).toBe('committed');
    const [first, ...others] = [...c.sealed.values()];
    expect(others.length).toBe(2);
    for (const other of others) expect(other).toEqual(first);
  });

  it('accepts rows only from their author, and buffers out-of-order rows', () => {
    const c = cluster(3);
    c.elapse(1_000); // past the first digests
    c.drop();
    for (let i = 1; i <= 3; i++) c.propose('a', put(`k${i}`, 'v'));
    const writes = c.drop().filter((flight) => flight.to === 'b');
    c.step('b', { t: 'message', from: 'c', bytes: writes[0]!.bytes });
    expect(c.node('b').status().detail).toMatchObject({ rows: 0, malformed: 1 });
    for (const index of [2, 1]) c.step('b', { t: 'message', from: 'a', bytes: writes[index]!.bytes });
    expect(c.node('b').status().detail).toMatchObject({ rows: 0, early: 2 });
    c.step('b', { t: 'message', from: 'a', bytes: writes[0]!.bytes });
    expect(c.node('b').status().detail).toMatchObject({ rows: 3, early: 0 });
  });

  it('rejects invalid proposals with a reason, at feature version 3', () => {
    const c = cluster(2, { maxStateBytes: 1_048_576 }, 3);
    const outcome = (op: ConvergentOp) => c.outcomes.get(c.propose('a', op));
    const big = (key: string): ConvergentOp => ({ kind: 'put', key, value: new Uint8Array(1_048_576) });
    expect(outcome({ kind: 'publish', value: bytes('x') })).toMatchObject({ reason: 'unsupported' });
    expect(outcome(put('\u0000a', 'x'))).toMatchObject({ reason: 'invalid' });
    expect(outcome(put('\ud800', 'x'))).toMatchObject({ reason: 'invalid' });
    expect(outcome(put('é'.repeat(121), 'x'))).toMatchObject({ reason: 'too-large' });
    expect(outcome({ kind: 'put', key: 'k', value: new Uint8Array(1_048_577) })).toMatchObject({ reason: 'too-large' });
    expect(outcome(big('k'))?.kind).toBe('committed');
    expect(outcome(big('l'))).toMatchObject({ reason: 'overloaded', retryable: false });
    expect(outcome(del('unknown'))).toMatchObject({ reason: 'overloaded' }); // else tombstones alone could fill it
    expect(outcome(del('k'))?.kind).toBe('committed');
    expect(outcome(big('l'))?.kind).toBe('committed');
    c.stop('a');
    expect(outcome(put('k', 'v'))).toMatchObject({ reason: 'sealed' });
  });

  it('answers a retry without writing again', () => {
    const c = cluster(2);
    const first = c.propose('a', put('k', 'v'), 4, 1);
    c.propose('a', put('k', 'w'), 4, 2);
    const again = c.propose('a', put('k', 'v'), 4, 1);
    expect(c.outcomes.get(again)).toEqual(c.outcomes.get(first));
    expect(values(c.read('a', 'k'))).toEqual(['w']);
  });

  it('answers a batch with one position and one broadcast, and deduplicates within it', () => {
    const c = cluster(2);
    c.run();
    const write = (ticket: number, op: ConvergentOp, sequence: number) =>
      ({ t: 'propose', ticket, op, session: 4, sequence }) as const;
    c.step(
      'a',
      write(1, put('k', 'v'), 1),
      write(2, put('k', 'w'), 2),
      write(3, put('k', 'v'), 1),
      write(4, put('l', 'x'), 3),
    );
    const outcomes = [1, 2, 3, 4].map((ticket) => c.outcomes.get(ticket));
    for (const outcome of outcomes) expect(outcome).toEqual(outcomes[0]);
    expect(outcomes[0]).toMatchObject({ kind: 'committed', position: { frontier: { a: 3 } } });
    expect(c.drop().filter((flight) => plugin.describeMessage(flight.bytes).startsWith('write')).length).toBe(1);
    const told = c.delivered.get('a')!.map(({ key, value, certificate }) => [key, text(value), certificate.length > 0]);
    // A row that is overwritten within the batch is delivered without a proof.
    expect(told).toEqual([
      ['k', 'v', false],
      ['k', 'w', true],
      ['l', 'x', true],
    ]);
  });

  it('splits a batch that exceeds the message size limit', () => {
    const rows = Array.from({ length: 5 }, (_, i) => ({
      key: `k${i}`,
      counter: 1,
      author: 'a',
      sequence: i + 1,
      kind: 'value' as const,
      value: new Uint8Array(i === 2 ? 500 : 50),
    }));
    expect([...batchesOf(rows, 250, messageCost)].map((batch) => batch.map((row) => row.sequence))).toEqual([
      [1, 2],
      [3],
      [4, 5],
    ]);
  });
});

const text = (value: Uint8Array): string => new TextDecoder().decode(value);

describe('the durable image', () => {
  it('is rejected if it is foreign or corrupt', () => {
    const c = cluster(2);
    c.propose('a', put('k', 'v'), 3, 1);
    c.stop('a');
    const image = c.images.get('a')!;
    const create = (ids: readonly string[], epoch: number, from: ReadonlyMap<string, Uint8Array>) => () => {
      const members = ids.map((id) => ({ id, weight: 1 }));
      plugin.create({ self: 'a', members, epoch, seed: 1, now: 0, config: {}, applied: 0 }, from);
    };
    expect(create(['a', 'b'], 1, image)).not.toThrow();
    expect(create(['a', 'b'], 2, image)).toThrow('another epoch');
    expect(create(['a', 'c'], 1, image)).toThrow('other members');
    expect(image.size).toBeGreaterThan(4);
    for (const key of image.keys()) {
      const damaged = new Map(image).set(key, new Uint8Array([255]));
      expect(create(['a', 'b'], 1, damaged), key).toThrow(RangeError);
    }
  });
});
