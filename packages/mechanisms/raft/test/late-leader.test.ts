import { Cluster } from '@hypersync/testkit/log-cluster';
import { describe, expect, test } from 'vitest';
import plugin from '../src/index.ts';

const SECOND = 1_000_000;

/** Starts a cluster that "a" leads. */
function start() {
  const cluster = new Cluster(plugin, ['a', 'b', 'c']);
  const status = (id: string) => cluster.site(id).mechanism.status();
  cluster.run(SECOND / 2);
  expect(status('a')).toMatchObject({ role: 'leader', term: 1 });
  const pauseLeader = (micros: number) => {
    cluster.site('a').alive = false;
    cluster.run(micros);
    cluster.site('a').alive = true;
    cluster.step('a', [{ t: 'time' }]);
  };
  return { cluster, status, pauseLeader };
}

describe('a leader whose heartbeats are late', () => {
  test.each([1.1, 5])('keeps its term after a pause of %s s in which no other leader was elected', (seconds) => {
    const { cluster, status, pauseLeader } = start();
    cluster.crash('c');
    pauseLeader(seconds * SECOND);
    cluster.run(5 * SECOND);
    for (const id of ['a', 'b']) expect(status(id)).toMatchObject({ leader: 'a', term: 1 });
  });

  test('keeps its term after all members were paused together', () => {
    const { cluster, status } = start();
    cluster.now += 5 * SECOND;
    cluster.run(5 * SECOND);
    for (const id of ['a', 'b', 'c']) expect(status(id)).toMatchObject({ leader: 'a', term: 1 });
  });

  test('steps down within a round trip if another leader was elected', () => {
    const { cluster, status, pauseLeader } = start();
    pauseLeader(5 * SECOND);
    cluster.run(3000);
    expect(status('a')).toMatchObject({ role: 'follower', term: status('b').term });
    expect(status('b').term).toBeGreaterThan(1);
  });

  test('steps down after at most twenty unanswered heartbeats, however late each is', () => {
    const { cluster, status, pauseLeader } = start();
    cluster.partition(['a'], ['b', 'c']);
    for (let i = 0; i < 20; i++) pauseLeader(2 * SECOND);
    expect(status('a')).toMatchObject({ leader: null, ready: false });
  });
});
