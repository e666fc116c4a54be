import { describe, expect, it } from 'vitest';
import type { ConvergentOp } from '@hypersync/interface';
import plugin from '../src/index.ts';
import { encodeMessage } from '../src/wire.ts';
import { Cluster } from '@hypersync/testkit/replica-cluster';

const IDS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const publish = (value: string): ConvergentOp => ({ kind: 'publish', value: new TextEncoder().encode(value) });
const cluster = (n = 3, config = {}, featureVersion?: number): Cluster<'convergent'> =>
  new Cluster(plugin, IDS.slice(0, n), config, featureVersion);
const texts = (values: readonly Uint8Array[]): string[] => values.map((value) => new TextDecoder().decode(value));
const order = (c: Cluster<'convergent'>, id: string): string[] =>
  texts(c.delivered.get(id)!.map((decision) => decision.value));
const detail = (c: Cluster<'convergent'>, id: string) => c.node(id).status().detail;

describe('rumours', () => {
  it('reach every member exactly once, in a few rounds', () => {
    const c = cluster(8);
    for (let i = 0; i < 5; i++) c.propose(IDS[i]!, publish(`r${i}`));
    c.elapse(600_000);
    for (const id of c.ids) expect(order(c, id).toSorted()).toEqual(['r0', 'r1', 'r2', 'r3', 'r4']);
  });

  it('reach members that missed every push through push-pull anti-entropy', () => {
    const c = cluster(5);
    c.elapse(100_000);
    c.propose('a', publish('lost'));
    c.drop();
    c.elapse(500_000, (flight) => !plugin.describeMessage(flight.bytes).startsWith('gossip') || flight.to !== 'e');
    c.drop();
    c.elapse(10_000_000);
    expect(order(c, 'e')).toEqual(['lost']);
  });

  it('are refused by a member that has learned that the epoch ended without it', () => {
    const c = cluster(3);
    c.step('a', { t: 'stop', ticket: 100, sign: { nextEpoch: 2, metadata: new Uint8Array(0) }, lost: ['c'] });
    c.elapse(200_000, ({ from, to }) => from !== 'c' && to !== 'c');
    c.drop();
    c.propose('c', publish('unaware'));
    c.elapse(60_000_000);
    for (const value of ['first', 'second'])
      expect(c.outcomes.get(c.propose('c', publish(value)))).toMatchObject({ kind: 'rejected', reason: 'sealed' });
  });

  it('are delivered once despite duplication and reordering', () => {
    const c = cluster(2);
    for (let i = 1; i <= 3; i++) {
      c.propose('a', publish(`${i}`));
      c.now += 200_000;
    }
    const flights = c.drop().filter((flight) => plugin.describeMessage(flight.bytes).startsWith('gossip'));
    for (const flight of [...flights.toReversed(), ...flights]) {
      c.step('b', { t: 'message', from: 'a', bytes: flight.bytes });
    }
    expect(order(c, 'b').toSorted()).toEqual(['1', '2', '3']);
    expect(c.node('b').status().position!.frontier).toEqual({ a: 3 });
  });

  it('are neither sent nor acknowledged before they are durable', () => {
    const c = cluster(2);
    c.run();
    c.manualDisk.add('a');
    const ticket = c.propose('a', publish('x'));
    expect([c.outcomes.get(ticket), c.flights, order(c, 'a')]).toEqual([undefined, [], []]);
    c.sync('a');
    expect(c.outcomes.get(ticket)?.kind).toBe('committed');
    expect(order(c, 'a')).toEqual(['x']);
    expect(c.flights.some((flight) => plugin.describeMessage(flight.bytes).startsWith('gossip'))).toBe(true);
  });

  it('are redelivered after a crash that may have interrupted their delivery', () => {
    const c = cluster(2);
    c.manualDisk.add('b');
    c.propose('a', publish('x'));
    c.run();
    for (const { writes } of c.unsynced.get('b')!)
      for (const write of writes) if (write.op === 'put') c.images.get('b')!.set(write.key, write.value);
    c.manualDisk.clear();
    expect(order(c, 'b')).toEqual([]);
    c.crash('b');
    c.step('b', { t: 'time' });
    expect(order(c, 'b')).toEqual(['x']);
  });

  it('are rejected with a reason if invalid, at feature version 3', () => {
    const c = cluster(2, { maxUnstableRumours: 16 }, 3);
    const outcome = (op: ConvergentOp) => c.outcomes.get(c.propose('a', op));
    expect(outcome({ kind: 'put', key: 'k', value: new Uint8Array(0) })).toMatchObject({ reason: 'unsupported' });
    expect(outcome({ kind: 'publish', value: new Uint8Array(1_048_577) })).toMatchObject({ reason: 'too-large' });
    for (let i = 0; i < 16; i++) expect(outcome(publish(`${i}`))?.kind).toBe('committed');
    expect(outcome(publish('one too many that b lacks'))).toMatchObject({ reason: 'overloaded', retryable: true });
    c.elapse(3_000_000);
    expect(outcome(publish('now'))?.kind).toBe('committed');
    c.stop('a');
    expect(outcome(publish('late'))).toMatchObject({ reason: 'sealed' });
  });

  it('are published once if a session retries', () => {
    const c = cluster(2);
    const first = c.propose('a', publish('x'), 3, 1);
    const again = c.propose('a', publish('x'), 3, 1);
    c.elapse(1_000_000);
    const elsewhere = c.propose('b', publish('x'), 3, 1);
    c.elapse(1_000_000);
    expect(c.outcomes.get(again)).toEqual(c.outcomes.get(first));
    expect(c.outcomes.get(elsewhere)?.kind).toBe('committed');
    expect(order(c, 'b')).toEqual(['x']);
  });

  it('cause no more traffic once all members have them', () => {
    const c = cluster(3);
    for (let i = 0; i < 30; i++) c.propose(c.ids[i % 3]!, publish(`${i}`));
    c.elapse(30_000_000);
    expect(detail(c, 'a')).toMatchObject({ queued: 0, promised: 0 });
    const kinds: string[] = [];
    c.elapse(10_000_000, ({ bytes }) => kinds.push(plugin.describeMessage(bytes).split(' ')[0]!) > 0);
    const count = (kind: string): number => kinds.filter((each) => each === kind).length;
    expect(count('ping')).toBeLessThan(40);
    expect(count('gossip')).toBe(0);
    expect(count('digest')).toBeLessThan(20);
  });

  it('are ignored if a peer sends them in the name of the receiver', () => {
    // Member a has published only in the other cluster, whose b answers this a's digest with that rumour.
    const [here, elsewhere] = [cluster(2), cluster(2)];
    elsewhere.propose('a', publish('numbered by another life'));
    elsewhere.run();
    for (const { bytes } of here
      .node('a')
      .clone()
      .step(30_000_000, [{ t: 'time' }]).send) {
      elsewhere.step('b', { t: 'message', from: 'a', bytes });
    }
    for (const { bytes } of elsewhere.drop(({ from }) => from === 'b')) {
      here.step('a', { t: 'message', from: 'b', bytes });
    }
    expect(order(here, 'a')).toEqual([]);
    expect(here.node('a').status()).toMatchObject({ position: { frontier: {} }, detail: { malformed: 1 } });
  });

  it('stop spreading although every message is duplicated', () => {
    const c = cluster(2, { maxBatchBytes: 4_096 });
    for (let i = 0; i < 100; i++) c.propose('a', publish('x'.repeat(1_000)));
    c.drop();
    c.now += 20_000_000;
    c.step('b', { t: 'time' });
    expect(c.runTwice(500)).toBeGreaterThan(25);
    expect(order(c, 'b').length).toBe(100);
  });

  it('keep their sequence numbers across a crash', () => {
    const c = cluster(2);
    c.propose('a', publish('one'));
    c.crash('a');
    const ticket = c.propose('a', publish('two'));
    expect(c.outcomes.get(ticket)).toMatchObject({ kind: 'committed', position: { frontier: { a: 2 } } });
    c.elapse(2_000_000);
    expect(order(c, 'b').toSorted()).toEqual(['one', 'two']);
  });

  it('can be published after a restart while up-to-date peers are unreachable, at feature version 3', () => {
    const c = cluster(2, { maxUnstableRumours: 16, history: 2 }, 3);
    for (let i = 0; i < 3; i++) {
      for (let n = 0; n < 10; n++) c.propose('a', publish(`${n}`));
      c.elapse(5_000_000);
    }
    c.crash('a');
    expect(c.outcomes.get(c.propose('a', publish('after')))?.kind).toBe('committed');
  });

  it('can be read by origin while they are recent, at feature version 3', () => {
    const c = cluster(2, { history: 2 }, 3);
    for (let i = 1; i <= 4; i++) c.propose('a', publish(`${i}`));
    c.elapse(5_000_000);
    for (const id of c.ids) {
      const outcome = c.read(id, 'a');
      expect(outcome?.kind === 'values' && texts(outcome.values)).toEqual(['3', '4']);
    }
    expect(detail(c, 'a')['kept']).toBe(2);
  });
});

describe('members', () => {
  const away = (id: string) => (flight: { from: string; to: string }) => flight.from !== id && flight.to !== id;

  it('that crash are suspected and then declared dead by all members', () => {
    const c = cluster(5);
    c.elapse(120_000_000, away('e'));
    for (const id of ['a', 'b', 'c', 'd']) expect(detail(c, id)['members']).toContain('e=dead');
  });

  it('that restart become alive again with a higher incarnation', () => {
    const c = cluster(5);
    c.elapse(120_000_000, away('e'));
    c.drop();
    c.crash('e');
    c.elapse(60_000_000);
    for (const id of c.ids) expect(detail(c, id)['members']).toMatch(/e=alive@([1-9])/);
  });

  it.each(['suspect', 'left'] as const)(
    'survive a false claim with an incarnation too high to refute (%s)',
    (health) => {
      const c = cluster(3);
      c.elapse(1_000_000);
      for (const incarnation of [2 ** 53 - 2, 2 ** 52]) {
        const claims = [{ member: 0, health, incarnation, accuser: 0 }];
        const lie = encodeMessage(1, { claims, body: { type: 'graft' } });
        for (const to of ['a', 'c']) c.step(to, { t: 'message', from: 'b', bytes: lie });
        c.crash('a');
        c.elapse(60_000_000);
        for (const id of c.ids) expect(detail(c, id)).toMatchObject({ alive: 3, malformed: 0 });
      }
    },
  );

  it('are not suspected because of one bad link', () => {
    const c = cluster(5);
    c.elapse(
      60_000_000,
      (flight) => !(flight.from === 'a' && flight.to === 'b') && !(flight.from === 'b' && flight.to === 'a'),
    );
    for (const id of c.ids) expect(detail(c, id)).toMatchObject({ dead: 0, suspect: 0 });
  });
});

describe('a member that stops gracefully', () => {
  const leave = (c: Cluster<'convergent'>, id: string, to: string | null = null): string | undefined => {
    c.step(id, { t: 'transfer', ticket: 900, to });
    c.run(); // its announcement is in flight
    return c.outcomes.get(900)?.kind;
  };
  const after = (c: Cluster<'convergent'>, gone: string): void =>
    c.elapse(60_000_000, (flight) => flight.from !== gone && flight.to !== gone);

  it('announces its leave in its last step and is not suspected', () => {
    const c = cluster(8);
    c.elapse(5_000_000);
    expect(leave(c, 'd')).toBe('committed');
    after(c, 'd');
    for (const id of c.ids.filter((other) => other !== 'd'))
      expect(detail(c, id)).toMatchObject({ left: 1, suspect: 0, dead: 0, refuted: 0 });
  });

  it('is alive in all views after it returns', () => {
    const c = cluster(5);
    c.elapse(5_000_000);
    leave(c, 'd');
    after(c, 'd');
    c.start('d');
    c.elapse(20_000_000);
    for (const id of c.ids) expect(detail(c, id)).toMatchObject({ alive: 5, left: 0 });
  });

  it('rejects a transfer to a named member', () => {
    expect(leave(cluster(3), 'a', 'b')).toBe('rejected');
  });
});

describe('the end of the epoch', () => {
  it('gives every member the same cut and state', () => {
    const c = cluster(4);
    c.propose('a', publish('x'));
    c.drop();
    const ticket = c.stop('b');
    c.elapse(10_000_000);
    expect(c.outcomes.get(ticket)?.kind).toBe('committed');
    const [first, ...others] = [...c.sealed.values()];
    expect(others.length).toBe(3);
    for (const other of others) expect(other).toEqual(first);
    expect(first!.position.frontier).toEqual({ a: 1 });
    // A sealed member has left, so it is never suspected.
    c.elapse(60_000_000, (flight) => flight.from !== 'd' && flight.to !== 'd');
    for (const id of ['a', 'b', 'c']) expect(detail(c, id)).toMatchObject({ left: 4, suspect: 0, dead: 0 });
  });
});

describe('the durable image', () => {
  it('is rejected if it is foreign or corrupt', () => {
    const c = cluster(2);
    c.propose('a', publish('x'), 3, 1);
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
