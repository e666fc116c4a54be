import { describe, expect, it } from 'vitest';
import { KubernetesMix } from '../src/applications/kubernetes.ts';
import { renewals } from '../src/applications/leases.ts';
import { fill, pagedLists, wholeLists } from '../src/applications/lists.ts';
import { planOf } from '../src/applications/plan.ts';
import { comparedRows } from '../src/applications/report.ts';
import { swaps } from '../src/applications/transactions.ts';
import { FanOut } from '../src/applications/watches.ts';
import type { Workload } from '../src/applications/workload.ts';
import { field, FieldReader } from '../src/cluster/protobuf.ts';
import type { Series } from '../src/cluster/rounds.ts';
import type { System } from '../src/cluster/systems.ts';
import { RoundTimer } from '../src/cluster/timing.ts';
import { MemoryStore, type Fault } from './memory-store.ts';

const COLLECTION = { prefix: 'scattered/', keys: 1100 } as const;

const WORKLOADS = {
  'paged lists': (store) => fill(store, COLLECTION).then(() => pagedLists(store, COLLECTION)),
  'whole lists': (store) => fill(store, COLLECTION).then(() => wholeLists(store, COLLECTION)),
  watches: (store) => FanOut.open(store, 7, () => store),
  swaps,
  renewals,
  'the Kubernetes mix': (store) => KubernetesMix.open(() => store, 64),
} satisfies Record<string, (store: MemoryStore) => Promise<Workload>>;
type Name = keyof typeof WORKLOADS;

/** Ends a round after a number of operations, so that no test depends on the speed of the machine. */
class CountingTimer extends RoundTimer {
  #left: number;

  constructor(operations: number) {
    super(0);
    this.#left = operations;
  }

  override get isRunning(): boolean {
    return this.#left > 0;
  }

  override record(began: number): void {
    super.record(began);
    this.#left--;
  }
}

/** Runs one round, and returns what the workload reports and how many revisions the store has gained. */
async function runRound(name: Name, operations: number, fault?: Fault): Promise<Record<string, number>> {
  const store = new MemoryStore(fault);
  const workload = await WORKLOADS[name](store);
  const before = store.revision;
  const timer = new CountingTimer(operations);
  const writes = await workload.run(timer);
  await workload.finish?.();
  return { operations: timer.result().latencies.length, writes, revisions: store.revision - before };
}

describe('the workloads', () => {
  it.each(Object.keys(WORKLOADS) as Name[])('%s: reports as many writes as the store has applied', async (name) => {
    const { writes, revisions } = await runRound(name, name === 'whole lists' ? 2 : 200);
    expect(writes).toBe(revisions);
  });

  it('counts pages, but completes the list', async () => {
    expect(await runRound('paged lists', 4)).toMatchObject({ operations: 6, writes: 2 });
  });

  it('counts an event once for each watch', async () => {
    expect(await runRound('watches', 21)).toMatchObject({ operations: 21, writes: 3 });
  });

  it.each<[Name, Fault, string]>([
    ['paged lists', 'unpinned-pages', 'from after its first page'],
    ['paged lists', 'skips-key', 'scattered/00000002 instead of scattered/00000001'],
    ['whole lists', 'truncates-list', '1099 of 1100 keys'],
    ['whole lists', 'corrupts-value', 'a wrong value'],
    ['watches', 'duplicates-event', 'a surplus event'],
    ['watches', 'misnumbers-event', 'at revision 3 instead of'],
    ['swaps', 'ignores-guard', 'A swap with a wrong revision had nothing'],
    ['renewals', 'expires-lease', 'renewed for 0 s'],
    ['the Kubernetes mix', 'duplicates-event', 'A watch had'],
    ['the Kubernetes mix', 'omits-previous', 'previous entry had nothing'],
    ['the Kubernetes mix', 'truncates-list', 'A list had nothing instead of'],
  ])('%s: fails on the fault %s', async (name, fault, message) => {
    await expect(runRound(name, 2000, fault)).rejects.toThrow(message);
  });
});

describe('the report', () => {
  /** One round of ten operations. */
  function series(id: System, rate: number, serverCpu: number, latency: number): Series {
    const latencies = new Float64Array(10).fill(latency);
    return { id, name: id, rounds: [{ rate, latencies, serverCpu, clientCpu: 10, threads: [{}, {}] }] };
  }

  function ratios(...all: Series[]): unknown[] {
    return comparedRows('lists', true, all).flatMap(({ what, peer, budget }) =>
      peer === null ? [] : [[what, peer.ratio, budget?.met]],
    );
  }

  it("gives the ratios to etcd, and a budget for the servers' CPU time", () => {
    expect(ratios(series('raft/etcd-api', 50, 300, 8), series('etcd-tls', 100, 200, 2))).toEqual([
      ['lists: raft/etcd-api against etcd-tls', 0.5, undefined],
      ['lists: raft/etcd-api, CPU of servers', 1.5, false],
      ['lists: raft/etcd-api, CPU of client', 1, undefined],
      ['lists: raft/etcd-api, p99 latency', 4, undefined],
    ]);
  });

  it('compares each API only with the same API of the baseline', () => {
    const all = [series('raft/rest', 6, 1, 1), series('raft/baseline', 1, 1, 1), series('raft/rest/baseline', 3, 1, 1)];
    const found = ratios(...all);
    expect(found).toHaveLength(4);
    expect(found[0]).toEqual(['lists: raft/rest against raft/rest/baseline', 2, undefined]);
  });
});

describe('the plan', () => {
  it('selects rows and sizes', () => {
    const plan = planOf({ BENCH_APPLICATIONS_ROWS: 'leases,watches', BENCH_APPLICATIONS_KEYS: '10' });
    expect(plan).toMatchObject({ rows: ['watches', 'leases'], sizes: { keys: 10, watches: 1000 } });
  });

  it('refuses a size of 0', () => {
    expect(() => planOf({ BENCH_APPLICATIONS_PODS: '0' })).toThrow(
      'BENCH_APPLICATIONS_PODS must be a positive integer',
    );
  });
});

describe('protobuf', () => {
  it.each([0, 127, 128, 2 ** 32, Number.MAX_SAFE_INTEGER])('reads %i from a nested message', (value) => {
    const message = Buffer.concat([field(1, 'skipped'), field(11, [field(1, 'key'), field(3, value)]), field(3, 9)]);
    expect(new FieldReader(message).find(11)?.nested().find(3)?.integer).toBe(value);
  });

  it('refuses a truncated message', () => {
    expect(() => new FieldReader(field(1, 'text').subarray(0, -1)).next()).toThrow('truncated');
  });
});
