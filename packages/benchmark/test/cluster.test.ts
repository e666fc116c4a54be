import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { putRequest, rangeResponse } from '../src/cluster/etcd-messages.ts';
import { planOf, SCENARIOS } from '../src/cluster/plan.ts';
import { scenarioRows } from '../src/cluster/report.ts';
import { discrepancy, type Series } from '../src/cluster/rounds.ts';
import { MECHANISM_IDS, type System } from '../src/cluster/systems.ts';
import { percentile } from '../src/result.ts';

/** In each round the servers take 1,000 µs, the client takes 100 µs, and there are ten requests of 1 ms. */
function series(id: System, rates: readonly number[]): Series {
  const round = {
    latencies: new Float64Array(10).fill(1),
    serverCpu: 1000,
    clientCpu: 100,
    threads: [{}, {}],
  } as const;
  return { id, name: id, rounds: rates.map((rate) => ({ ...round, rate })) };
}

const comparisons = (scenario: keyof typeof SCENARIOS, ...all: Series[]): unknown[] =>
  scenarioRows(SCENARIOS[scenario], all).flatMap(({ what, peer, budget }) =>
    peer === null ? [] : [[what.split(': ')[1], peer.ratio, budget?.met]],
  );

describe('the report', () => {
  it('takes percentiles by nearest rank, in numeric order', () => {
    const values = Array.from({ length: 200 }, (_, i) => 200 - i);
    expect([percentile(values, 0.99), percentile([5], 0.99), percentile([], 0.99)]).toEqual([198, 5, Number.NaN]);
  });

  it('counts a slow round in the latency and the CPU time, but not in the rate', () => {
    const { rounds, ...raft } = series('raft', [50, 60, 1]);
    const slow = { ...rounds[2]!, latencies: Float64Array.of(1, 1, 1, 1, 900), serverCpu: 8000 };
    expect(scenarioRows(SCENARIOS['writes-16'], [{ ...raft, rounds: rounds.with(2, slow) }])).toMatchObject([
      {
        what: 'writes of 256 B, 16 in flight, 256 keys: raft, p99 900.0 ms, CPU of servers 400 µs, of client 12 µs',
        ours: 50,
      },
    ]);
  });

  it('compares with each etcd configuration by the median of the paired ratios', () => {
    const etcds = [series('etcd-tls', [20, 40, 300]), series('etcd-plain', [50, 50, 300])];
    expect(comparisons('writes-256', series('raft', [100, 400, 600]), ...etcds)).toEqual([
      ['raft against etcd-tls', 5, true],
      ['raft against etcd-plain', 2, false],
    ]);
  });

  it.each([
    [10_000, 20_000, true],
    [4000, 4000, true],
    [9000, 18_000, false],
  ])('evaluates the target for %i PBFT writes a second against %i of etcd', (mine, theirs, met) => {
    expect(comparisons('writes-256', series('pbft', [mine]), series('etcd-tls', [theirs]))).toEqual([
      ['pbft against etcd-tls', mine / theirs, met],
    ]);
  });

  it("gives PBFT's reads as a share of Raft's rate", () => {
    const all = [series('raft', [100]), series('raft/etcd-api', [80]), series('pbft', [40]), series('hotstuff', [10])];
    expect(comparisons('reads-1', ...all)).toEqual([
      ['pbft against raft', 0.4, false],
      ['hotstuff against raft', 0.1, undefined],
    ]);
  });

  it('compares a heap setting only with the default', () => {
    const all = [
      series('raft', [10]),
      series('raft/memory', [8]),
      series('paxos/memory', [1]),
      series('etcd-tls', [5]),
    ];
    expect(comparisons('many-keys', ...all)).toEqual([
      ['raft against etcd-tls', 2, undefined],
      ['raft/memory against raft', 0.8, undefined],
    ]);
  });

  it('compares a mechanism only with its own baseline', () => {
    const all = [series('raft', [9]), series('paxos', [6]), series('paxos/baseline', [3])];
    expect(comparisons('writes-1', ...all)).toEqual([['paxos against paxos/baseline', 2, undefined]]);
  });
});

describe('the consistency check after a round', () => {
  const value = Uint8Array.of(1);
  const measured = { rate: 3, latencies: new Float64Array(3), cpu: 0, key: 'k', value };

  it.each([
    [13, value, null],
    [12, value, '3 writes were acknowledged, but 2 were applied.'],
    [14, value, '3 writes were acknowledged, but 4 were applied.'],
    [13, Uint8Array.of(2), 'The key k does not have the value that was written.'],
    [13, undefined, 'The key k does not have the value that was written.'],
  ])('compares three writes after revision 10 with revision %i and the value %o', (revision, found, problem) => {
    expect(discrepancy({ revision: 10, value: undefined }, measured, { revision, value: found })).toBe(problem);
  });
});

describe('the plan', () => {
  it('offers every total-order mechanism', () => {
    const { mechanisms } = JSON.parse(
      readFileSync(new URL('../../../manifests/tier-mapping.json', import.meta.url), 'utf8'),
    ) as { mechanisms: { id: string; guarantee: string }[] };
    const ordered = mechanisms.filter(({ guarantee }) => guarantee === 'total-order').map(({ id }) => id);
    expect(MECHANISM_IDS.toSorted()).toEqual(ordered.toSorted());
  });

  it('selects rows, systems and durations', () => {
    const plan = planOf({
      BENCH_CLUSTER_ROWS: 'writes-1',
      BENCH_CLUSTER_SYSTEMS: 'paxos',
      BENCH_CLUSTER_SECONDS: '0.5',
    });
    expect(plan).toMatchObject({ rows: ['writes-1'], systems: ['paxos'], roundMs: 500 });
  });

  it.each([
    ['ROWS', 'writes-2', 'ROWS must be a list of some of writes-1,'],
    ['SYSTEMS', 'gossip', 'SYSTEMS must be a list of some of raft,'],
    ['SYSTEMS', 'raft/baseline', 'BASELINE must be'],
    ['ROUNDS', '1.5', 'ROUNDS must be a positive integer'],
    ['SECONDS', 'long', 'SECONDS must be a positive number'],
  ])('refuses %s=%s', (name, text, message) => {
    expect(() => planOf({ [`BENCH_CLUSTER_${name}`]: text })).toThrow(message);
  });
});

describe("etcd's messages", () => {
  it('encodes lengths of one and of two bytes', () => {
    expect(putRequest('k', Buffer.alloc(256)).subarray(0, 6).toString('hex')).toBe('0a016b128002');
  });

  it('finds the revision after a 64-bit cluster ID, and the value if there is one', () => {
    const header = '0a0e08ffffffffffffffffff0118ac02';
    expect(rangeResponse(Buffer.from(header, 'hex'))).toEqual({ revision: 300, value: undefined });
    const found = rangeResponse(Buffer.from(`${header}12080a016b10022a01762001`, 'hex'));
    expect(found).toEqual({ revision: 300, value: Buffer.from('v') });
  });
});
