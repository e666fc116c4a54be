// @module-tag slow
import { Prng } from '@hypersync/consensus-kit';
import { describe, expect, it } from 'vitest';
import { bytes, EventCluster, numbered } from './event-cluster.ts';

const SMALL = { maxUnstableRumours: 16, history: 4 };

describe.each(['channel', 'signatures'])('with %s authentication,', (authentication) => {
  const config = { ...SMALL, authentication };

  it('a returning member reports what was evicted as a gap, and its own events are merged', () => {
    const cluster = new EventCluster('abc', { config });
    cluster.partition(['a', 'b']);
    cluster.publish('c', 'offline');
    const { cursor } = cluster.drain('c');
    cluster.publish('a', ...numbered('a', 100));
    cluster.run(1_000_000);
    for (const id of 'ab') expect(cluster.site(id).disk.size).toBeLessThan(25);
    cluster.settle();
    cluster.restart('c');
    const gaps = [{ origin: 'a', count: 84 }];
    expect(cluster.drain('c', cursor)).toMatchObject({ values: numbered('a', 100).slice(84), gaps });
    expect(cluster.drain('a').values).toContain('offline');
    expect(cluster.digest('c')).toBe(cluster.digest('a'));
  });

  it('a new member refuses requests until it has the inherited, restored and retained data', () => {
    const entries = ['siblings', 'value', 'z'].map((key) => ({ key, values: numbered(key, 600).map(bytes) }));
    const cluster = new EventCluster('ab', { config, inheritance: { kind: 'keyed', entries } });
    for (const key of ['z', 'value']) {
      cluster.restore('b', [{ key, values: [{ value: bytes('restored') }] }]);
      cluster.publish('b', ...numbered('b', 30));
    }
    cluster.settle();
    const held = cluster.holdBulk('a', 'c');
    cluster.continueEpoch(['a', 'c']);
    cluster.run(100_000);
    for (const message of held.splice(0)) cluster.deliver(message);
    cluster.restart('c');
    expect(cluster.site('c').mechanism.status()).toMatchObject({ role: 'joining', ready: false });
    expect(() => cluster.publish('c', 'early')).toThrow('no-quorum');
    cluster.heal();
    cluster.until(() => cluster.site('c').mechanism.status().ready);
    cluster.restart('c');
    expect(cluster.save('c')).toEqual(cluster.save('a'));
  });

  it.each([1, 2, 3])('a roaming subscriber gets each event once or as a gap, and all seal alike (seed %i)', (seed) => {
    const cluster = new EventCluster('abc', { config, seed });
    const prng = new Prng(seed);
    const pages = [cluster.drain('a')];
    let published = 0;
    for (let round = 0; round < 60; round++) {
      const [away, id] = [prng.pick(['a', 'b', 'c']), prng.pick(['a', 'b', 'c'])];
      cluster.passes = ({ from, to }) => from !== away && to !== away && prng.chance(3, 4);
      const values = numbered(`${round}/`, prng.nextInt(24));
      const publish = (value: string) => cluster.ask(id, { type: 'call', name: 'events.publish', input: { value } });
      published += values.filter((value) => publish(value)?.kind === 'result').length + 1;
      cluster.restore(id, [{ key: 'value', values: [{ value: bytes(`restored ${round}`) }] }]);
      cluster.run(prng.nextInt(400_000));
      if (prng.chance(1, 4)) cluster.restart(id);
      pages.push(cluster.drain(away, pages.at(-1)!.cursor));
    }
    cluster.stop('a');
    cluster.settle();
    pages.push(cluster.drain('a', pages.at(-1)!.cursor));
    const values = pages.flatMap((page) => page.values);
    const missed = pages.flatMap(({ gaps }) => gaps).reduce((sum, { count }) => sum + count!, 0);
    expect(new Set(values).size).toBe(values.length);
    expect(values.length + missed).toBe(published);
    expect(values).toEqual(expect.arrayContaining(numbered('restored ', 60)));
    for (const id of 'bc') expect(cluster.site(id).sealed!.state).toEqual(cluster.site('a').sealed!.state);
  });
});

it('a burst beyond the retention reaches a live member in full', () => {
  const cluster = new EventCluster('ab', { config: { maxUnstableBytes: 2 ** 21 } });
  cluster.settle();
  const op = { kind: 'publish', value: new Uint8Array(200_000) } as const;
  const burst = Array.from(
    { length: 25 },
    (_, i) => ({ t: 'propose', ticket: i + 1, op, session: 0, sequence: 0 }) as const,
  );
  cluster.step('a', burst);
  cluster.settle();
  expect(cluster.site('b').decisions.length).toBe(25);
});

it('a member that is cut off refuses an event rather than evict one that no other member has', () => {
  const cluster = new EventCluster('ab', { config: SMALL });
  cluster.crash('b');
  cluster.publish('a', ...numbered('a', 16));
  expect(() => cluster.publish('a', 'refused')).toThrow('overloaded');
  cluster.restart('a');
  expect(() => cluster.publish('a', 'refused')).toThrow('overloaded');
  cluster.start('b');
  cluster.settle();
  expect(cluster.drain('b')).toMatchObject({ values: numbered('a', 16), gaps: [] });
  cluster.publish('a', 'accepted');
});

it('a member that goes away delays publishing once, by 1.5 s', () => {
  const cluster = new EventCluster('abc', { config: { ...SMALL, probeIntervalMs: 60_000 } });
  cluster.crash('b');
  cluster.publish('a', ...numbered('early', 16));
  cluster.run(2_000_000);
  const began = cluster.now;
  cluster.publish('a', ...numbered('a', 16));
  expect(cluster.now - began).toBe(1_500_000);
});

it('retains at most 32 MiB in total, at the expense of the largest origin', () => {
  const cluster = new EventCluster('abc', { config: { maxUnstableBytes: 2 ** 30, history: 0 } });
  cluster.publish('b', ...numbered('b', 10));
  cluster.settle();
  cluster.crash('b');
  cluster.settle();
  for (let i = 0; i < 40; i++) {
    cluster.propose('a', { kind: 'publish', value: new Uint8Array(2 ** 20) });
    cluster.run(1_000_000);
  }
  expect(cluster.site('a').mechanism.status()).toMatchObject({ ready: true, detail: { rumours: 50, kept: 41 } });
});

it('members agree after the history is raised while one of them is behind', () => {
  const cluster = new EventCluster('ab', { config: SMALL });
  cluster.publish('a', ...numbered('early', 16));
  cluster.settle();
  cluster.crash('b');
  cluster.publish('a', ...numbered('late', 10));
  cluster.continueEpoch(['a', 'b'], { config: { history: 100 } });
  cluster.settle();
  expect(cluster.digest('b')).toBe(cluster.digest('a'));
});

it('a removed member is not listed, contacted or awaited by a seal', () => {
  const cluster = new EventCluster('abcd');
  cluster.continueEpoch(['b', 'c', 'd']);
  cluster.log = [];
  cluster.transfer('d', null);
  cluster.settle();
  const members = [
    { id: 'b', state: 'alive' },
    { id: 'c', state: 'alive' },
    { id: 'd', state: 'left' },
  ];
  expect(cluster.call('b', 'members.list')).toMatchObject({ members });
  cluster.stop('b', 3);
  cluster.until(() => cluster.site('b').sealed !== null);
  expect(cluster.log.filter(({ to }) => to === 'a')).toEqual([]);
});

it('at feature version 3, a member with a full backlog is not ready and says why', () => {
  const cluster = new EventCluster('ab', { config: SMALL, featureVersion: 3 });
  const { mechanism } = cluster.site('a');
  cluster.partition();
  expect(() => cluster.publish('a', ...numbered('a', 17))).toThrow('overloaded');
  expect(mechanism.status().ready).toBe(false);
  expect(mechanism.status().detail['refusal']).toContain('feature-version raise');
  cluster.settle();
  expect(mechanism.status().ready).toBe(true);
  expect(cluster.drain('a').gaps).toEqual([{ origin: 'a', count: 12 }]);
});

it('pruning goes on after a restart that follows the pruning of the last event', () => {
  const cluster = new EventCluster('a', { config: { history: 0 }, featureVersion: 3 });
  for (const value of ['first', 'second']) {
    cluster.publish('a', value);
    cluster.step('a', [{ t: 'time' }]);
    expect(cluster.site('a').mechanism.status().detail['kept']).toBe(0);
    cluster.restart('a');
  }
});
