// @module-tag slow
import { expect, it } from 'vitest';
import { Cluster, DELTA } from './cluster.ts';

it('catches up with a chain that needs several replies, and fetches each block once', () => {
  const cluster = new Cluster(4);
  cluster.crash('n4');
  for (const [i, letter] of ['a', 'b', 'c'].entries()) {
    cluster.propose('n1', letter.repeat(1_000_000));
    cluster.settle();
    cluster.until(() => cluster.host('n1').delivered.length > i);
  }
  cluster.sent.length = 0;

  cluster.restart('n4');
  cluster.advance(DELTA);
  expect(cluster.values('n4').map((value) => value[0])).toEqual(['a', 'b', 'c']);
  const fetched = cluster.sent.flatMap(({ message }) => (message.t === 'blocks' ? message.blocks : []));
  expect(fetched.filter(({ bundles }) => bundles.length > 0).length).toBe(3);
});
