// @module-tag slow
import { describe, expect, it } from 'vitest';
import { EventCluster, numbered } from './event-cluster.ts';

const UNKNOWN_GAP = { origin: null, count: null };
const WAIT = { type: 'call', name: 'events.read', input: { waitMs: 5_000 } } as const;

describe('a cursor', () => {
  it('resumes without duplicates at a member that is behind, in an earlier epoch or restarted', () => {
    const cluster = new EventCluster('abc');
    cluster.continueEpoch(['a', 'b', 'c', 'd'], { absent: ['c'] });
    cluster.settle();
    cluster.publish('d', 'online');
    cluster.publish('c', 'offline');
    const atAbsent = cluster.drain('c', cluster.drain('d').cursor);
    expect(atAbsent).toMatchObject({ values: ['offline'], gaps: [] });
    cluster.enter('c');
    cluster.publish('b', 'last');
    cluster.settle();
    cluster.restart('a');
    expect(cluster.drain('a', atAbsent.cursor)).toMatchObject({ values: ['last'], gaps: [] });
  });

  it('pages through a burst that is longer than the read history', () => {
    const cluster = new EventCluster('a');
    const values = numbered('x'.repeat(4_000), 200);
    cluster.publish('a', ...values);
    expect(cluster.call('a', 'events.read')).toMatchObject({ events: { length: 62 } });
    expect(cluster.drain('a')).toMatchObject({ values, gaps: [] });
  });

  it('from before a seal yields a gap, and no event twice', () => {
    const before = new EventCluster('a');
    before.publish('a', 'old');
    const { cursor } = before.drain('a');
    before.stop('a');
    const after = new EventCluster('a', {
      epoch: 2,
      inheritance: { kind: 'own', state: before.site('a').sealed!.state },
    });
    after.publish('a', 'new');
    expect(after.drain('a', cursor)).toMatchObject({ values: ['new'], gaps: [UNKNOWN_GAP] });
    expect(after.drain('a').values).toEqual(['old', 'new']);
  });

  it.each([1, 5])('from another cluster yields a gap, and the %i events of this one', (count) => {
    const lost = new EventCluster('a');
    lost.publish('a', ...numbered('old', 3));
    const rebuilt = new EventCluster('a');
    const values = numbered('new', count);
    rebuilt.publish('a', ...values);
    expect(rebuilt.drain('a', lost.drain('a').cursor)).toMatchObject({ values, gaps: [UNKNOWN_GAP] });
  });

  it('is refused if it is damaged', () => {
    const cluster = new EventCluster('a');
    const { cursor } = cluster.drain('a');
    for (const damaged of ['', '?', cursor.slice(0, -4), `${cursor.slice(0, 3)}z${cursor.slice(4)}`]) {
      expect(() => cluster.drain('a', damaged)).toThrow('cursor is damaged');
    }
  });
});

describe('a waiting read', () => {
  it('ends without events after waitMs, also on a single node', () => {
    const cluster = new EventCluster('a');
    const ticket = cluster.request('a', WAIT);
    cluster.run(4_999_000);
    expect(cluster.outcome('a', ticket)).toBeUndefined();
    cluster.run(1_000);
    expect(cluster.outcome('a', ticket)).toMatchObject({ result: { output: { events: [] } } });
  });

  it('is one of at most 1,024, all of which an event wakes', () => {
    const cluster = new EventCluster('ab');
    const tickets = Array.from({ length: 1_024 }, () => cluster.request('a', WAIT));
    expect(cluster.ask('a', WAIT)).toMatchObject({ reason: 'overloaded' });
    cluster.publish('b', 'x'.repeat(10_000));
    cluster.run(100_000);
    expect(new Set(tickets.map((ticket) => cluster.outcome('a', ticket)?.kind))).toEqual(new Set(['result']));
  });

  it('is sent to the next epoch by a seal', () => {
    const cluster = new EventCluster('a');
    const ticket = cluster.request('a', WAIT);
    cluster.stop('a');
    expect(cluster.outcome('a', ticket)).toMatchObject({ reason: 'sealed' });
  });
});
