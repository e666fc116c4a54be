// @module-tag slow
import { Prng } from '@hypersync/consensus-kit';
import { Cluster } from '@hypersync/testkit/log-cluster';
import { expect, it } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import plugin from '../src/index.ts';
import { decodeMessage } from '../src/messages.ts';
import { heritage } from '../src/state-transfer.ts';

const IDS = ['a', 'b', 'c'];
const KEYS = 1500;
const VALUE_BYTES = 2000;

/** Returns a cluster whose replicas keep their differences, and the values that it has acknowledged. */
function start(featureVersion = 4) {
  const cluster = new Cluster(plugin, IDS, { featureVersion, config: { repairIntervalMs: 60_000 } });
  const values = new Map<string, string>();
  const write = (numbers: readonly number[], text: string, absent = '') => {
    cluster.passes = ({ to }) => to !== absent;
    for (const [i, number] of numbers.entries()) {
      // Each step of a replica takes time in proportion to its open writes.
      if (i % 50 === 49) cluster.run(10_000);
      const key = `k${String(number).padStart(5, '0')}`;
      values.set(key, text);
      cluster.propose(absent === 'a' ? 'b' : 'a', { kind: 'write', key, value: Buffer.alloc(VALUE_BYTES, text) });
    }
    cluster.run(50_000);
  };
  return { cluster, values, write };
}

/** Ends the epoch without "b", checks the final states, and returns the messages that this took. */
function seal({ cluster, values }: ReturnType<typeof start>) {
  cluster.crash('b');
  cluster.heal();
  cluster.log = [];
  cluster.stop('a');
  cluster.until(() => ['a', 'c'].every((id) => cluster.site(id).sealed !== null));
  for (const id of ['a', 'c']) {
    const entries = heritage.entries(cluster.site(id).sealed!.state)!;
    expect(new Map(entries.map((one) => [one.key, String.fromCharCode(one.values[0]![0]!)]))).toEqual(values);
  }
  return cluster.log.filter(({ to }) => to !== 'b');
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

it('replicas that differ little exchange little at the end of an epoch', () => {
  const replicas = start();
  replicas.write(range(0, KEYS), 'x');
  replicas.write([7, 900], 'y', 'c');
  replicas.write([1300, KEYS], 'z', 'a');
  const sentBytes = seal(replicas).reduce((sum, { bytes }) => sum + bytes.length, 0);
  expect(sentBytes).toBeLessThan((KEYS * VALUE_BYTES) / 10);
});

it.for(range(SEED, SEED + 6))('the final state has every write, wherever the replicas differ (seed %i)', (seed) => {
  const random = new Prng(seed);
  const replicas = start();
  for (const text of 'stuvwxyz') {
    const from = random.between(0, KEYS);
    const numbers = range(from, from + [1, 30, 700][random.between(0, 2)]!);
    replicas.write(numbers, text, ['a', 'c', ''][random.between(0, 2)]);
  }
  seal(replicas);
});

it('replicas send no ranges before feature version 4', () => {
  const replicas = start(3);
  replicas.write(range(0, 10), 'x');
  const messages = seal(replicas).map(({ bytes }) => decodeMessage(1, bytes)!);
  expect(messages.filter((message) => 'ranges' in message)).toEqual([]);
});
