// @module-tag slow
import { expect, it } from 'vitest';
import { hashKey } from '@hypersync/consensus-kit';
import { Cluster, EPOCH, SLOT } from './cluster.ts';

const FINAL = 6 * EPOCH;

/** Has the first three members finalize one block per value, in consecutive slots, while "n4" is down. */
function decideWithoutLastMember(cluster: Cluster, values: readonly string[]): void {
  cluster.crash('n4');
  for (const value of values) {
    cluster.propose('n1', value);
    cluster.settle();
    cluster.advance(SLOT);
  }
  cluster.until(() => cluster.values('n1').length === values.length);
  cluster.advance(2 * EPOCH);
}

it.for([0, 1, 2, 3])('finalizes the rest of the epoch in which an installed snapshot ends (slot %i)', (offset) => {
  const cluster = new Cluster(4);
  cluster.advance(offset * SLOT);
  decideWithoutLastMember(cluster, ['a', 'b']);
  for (const id of ['n1', 'n2', 'n3']) cluster.input(id, { t: 'compact', index: 1, state: Uint8Array.of(1) });
  cluster.settle();

  cluster.restart('n4');
  cluster.advance(FINAL);
  expect(cluster.values('n4').at(-1)).toBe('b');
});

it('fetches the rest of a chain when a whole reply holds only blocks that it has', () => {
  const cluster = new Cluster(4);
  const values = ['a', 'b', 'c'].map((letter) => letter.repeat(1_000_000));
  decideWithoutLastMember(cluster, values);

  // The first reply arrives, and then the link fails until the member has given up.
  cluster.passes = ({ message }) => message.t !== 'fetch' || message.after === -1;
  cluster.restart('n4');
  cluster.settle();
  expect(cluster.values('n4')).toEqual([]);
  cluster.passes = ({ from, to }) => from !== 'n4' && to !== 'n4';
  cluster.advance(3 * EPOCH);

  cluster.passes = () => true;
  cluster.advance(FINAL);
  expect(cluster.values('n4').length).toBe(3);
});

it('does not let a faulty peer make it skip a part of the chain that others send', () => {
  const cluster = new Cluster(4);
  decideWithoutLastMember(cluster, ['a']);
  cluster.restart('n4');
  cluster.propose('n4', 'b');
  cluster.passes = ({ from, to }) => from !== 'n4' && to !== 'n4';
  cluster.sent.length = 0;
  cluster.advance(FINAL);
  const own = cluster.sent.flatMap(({ message }) => (message.t === 'block' ? [message.signed] : [])).at(-1)!;

  // Only "n3" is heard from unasked, and it answers with a late block of the member's own fork.
  const head = new Uint8Array(Buffer.from(String(cluster.detail('n1', 'headRoot')), 'hex'));
  const headSlot = Number(cluster.detail('n1', 'headSlot'));
  cluster.passes = ({ from, to, message }) =>
    (from === 'n4' && message.t === 'fetch' && hashKey(message.root) === hashKey(head)) ||
    (to === 'n4' && from !== 'n3' && message.t === 'blocks');
  cluster.inject('n3', 'n4', { t: 'status', finalizedSlot: -1, finalizedRoot: cluster.genesis, headSlot, head });
  cluster.settle();
  cluster.inject('n3', 'n4', { t: 'blocks', blocks: [own] });
  cluster.advance(3 * EPOCH);
  expect(cluster.values('n4')).toEqual(['a']);
});
