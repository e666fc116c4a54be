import { Prng } from '@hypersync/consensus-kit';
import type { ScanRequest, StateRequest } from '@hypersync/interface';
import { Cluster, type ClusterMessage, type ClusterOptions } from '@hypersync/testkit/log-cluster';
import { expect, it } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import plugin from '../src/index.ts';

const SECOND = 1_000_000;
const ALL = {
  type: 'scan',
  from: '',
  to: null,
  limit: 1e9,
  maxBytes: 1e9,
  form: 'values',
  level: 'linearizable',
} as const;

function start(options: ClusterOptions = {}, ids = ['a', 'b', 'c']) {
  const cluster = new Cluster(plugin, ids, options);
  const wait = (id: string, ticket: number) => {
    cluster.until(() => cluster.outcome(id, ticket) !== undefined);
    return cluster.outcome(id, ticket)!;
  };
  const ask = (id: string, request: StateRequest) => wait(id, cluster.request(id, request));
  return {
    cluster,
    ask,
    put: (id: string, key: string, text = 'v') =>
      wait(id, cluster.propose(id, { kind: 'write', key, value: Buffer.from(text) })),
    remove: (id: string, key: string) => ask(id, { type: 'delete', key }),
    sizes: () => ids.map((id) => cluster.site(id).mechanism.status().detail['stateBytes']),
    list: (id: string, range: Partial<ScanRequest> = {}) => {
      const outcome = ask(id, { ...ALL, ...range });
      if (outcome.kind !== 'result' || outcome.result.type !== 'scan') throw new Error(JSON.stringify(outcome));
      return outcome.result.entries.map(({ key, values }) => `${key}=${Buffer.from(values[0]!.value).toString()}`);
    },
  };
}

it.for([{}, { faultyStores: 1 }])(
  'lists the writes and deletes that the asked member has missed, with %j',
  (config) => {
    const { cluster, put, remove, list } = start({ config: { ...config, maxHints: 0 } }, ['a', 'b', 'c', 'd']);
    const keys = Array.from({ length: 80 }, (_, i) => `k${100 + i}`);
    for (const key of keys.slice(0, 50)) put('a', key);
    cluster.partition(['a', 'b', 'c']);
    for (const key of keys.slice(0, 40)) remove('a', key);
    for (const key of keys.slice(50)) put('a', key);
    cluster.partition(['b', 'c', 'd']);
    expect(list('d', { limit: 2 })).toEqual(['k140=v', 'k141=v']);
    expect(list('d')).toEqual(keys.slice(40).map((key) => `${key}=v`));
  },
);

it('frees the space of a deleted key on every member, also that of a transferred value', () => {
  const entries = [{ key: 'old', values: [Buffer.from('v')] }];
  const { cluster, put, remove, list, sizes } = start({ inheritance: { kind: 'keyed', entries } });
  put('a', 'new');
  for (const key of ['old', 'new']) expect(remove('b', key)).toMatchObject({ result: { deleted: true } });
  expect(remove('b', 'never')).toMatchObject({ result: { deleted: false } });
  cluster.run(5 * SECOND);
  for (const id of 'abc') cluster.start(id);
  expect(sizes()).toEqual([0, 0, 0]);
  expect(list('c')).toEqual([]);
});

it('keeps a tombstone until an absent member has it', () => {
  const { cluster, put, remove, list, sizes } = start({ config: { maxHints: 0 } });
  put('c', 'k');
  cluster.crash('c');
  remove('a', 'k');
  cluster.run(10 * SECOND);
  cluster.start('c');
  expect(list('c')).toEqual([]);
  cluster.run(5 * SECOND);
  expect(sizes()).toEqual([0, 0, 0]);
});

it('does not drop a tombstone while a read that has found the old value is open', () => {
  const { cluster, put, remove, list } = start();
  put('c', 'k');
  cluster.run(SECOND);
  cluster.passes = ({ from, text }) => from !== 'c' || !text.includes('query ');
  cluster.read('c', 'k');
  remove('a', 'k');
  cluster.run(5 * SECOND);
  cluster.heal();
  cluster.run(SECOND);
  expect(list('c')).toEqual([]);
});

it('leaves deleted keys out of the next epoch', () => {
  const { cluster, put, remove } = start();
  put('a', 'k');
  remove('a', 'k');
  cluster.stop('a');
  cluster.until(() => cluster.site('a').sealed !== null);
  expect(plugin.heritage!.entries(cluster.site('a').sealed!.state)).toEqual([]);
});

it('asks for the feature version to be raised before a delete or a backup', () => {
  const { ask, put, remove, list } = start({ featureVersion: 3 });
  put('a', 'k');
  for (const outcome of [remove('a', 'k'), ask('a', { ...ALL, form: 'saved' })])
    expect(outcome).toMatchObject({ kind: 'rejected', detail: expect.stringContaining('feature-version raise') });
  expect(list('a')).toEqual(['k=v']);
});

it.for([0, 1, 2])('behaves as a map under lost and replayed messages and restarts (%i)', (run) => {
  const random = new Prng(SEED + run);
  const { cluster, put, remove, list, sizes } = start({ config: { retransmitMs: 5, repairIntervalMs: 10 } });
  const model = new Map<string, string>();
  const sent: ClusterMessage[] = [];
  const member = () => random.pick(['a', 'b', 'c']);
  cluster.passes = (message) => sent.push(message) > 0 && random.nextInt(4) > 0;
  for (let i = 0; i < 150; i++) {
    const key = random.pick(['x', 'y']);
    if (random.nextInt(2) === 0) {
      expect(remove(member(), key)).toMatchObject({ result: { deleted: model.delete(key) } });
    } else {
      put(member(), key, `${i}`);
      model.set(key, `${key}=${i}`);
    }
    cluster.read(member(), key);
    cluster.run(random.nextInt(60_000));
    if (random.nextInt(5) === 0) cluster.start(member());
    for (let n = 0; n < 10; n++) cluster.deliver(random.pick(sent));
    expect(list(member())).toEqual([...model.values()].sort());
  }
  for (const key of model.keys()) remove('a', key);
  cluster.run(3 * SECOND);
  expect(sizes()).toEqual([0, 0, 0]);
});
