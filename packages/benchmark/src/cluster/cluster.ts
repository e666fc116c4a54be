import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bare, ClientProcess, etcd, ours, type Contestant, type Load, type Measured } from './contestants.ts';
import { megabytesOf, mustRun, withLab } from '../lab.ts';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';

const DEPTHS = [1, 16, 64, 256, 1024];
/** Many short rounds, because the speed of a shared machine changes within seconds. */
const ROUNDS = 7;
const ROUND_MS = 1000;
const FAILOVERS = 3;
/** Warm-up load. Per-batch code is JIT-compiled only after thousands of batches, which takes a shallow queue. */
const WARM_UP: readonly Load[] = [
  { action: 'write', depth: 64, ms: 5000 },
  { action: 'write', depth: 1, ms: 10_000 },
];
/** Row labels by Linux thread name. */
const THREADS = {
  MainThread: 'network, clients and state',
  WorkerThread: 'plugin',
  V8Worker: 'GC and JIT compiler',
  'libuv-worker': 'disk',
};

/** Compares raft end to end with etcd. A majority syncs every write, and HyperSync uses mutual TLS. */
export function clusterRows(): Promise<readonly BenchmarkRow[]> {
  return withLab(async ({ folder, installer, licenses }) => {
    const root = join(folder, 'cluster-host');
    mustRun([process.execPath, installer, '--tier', 'PRO', '--license', licenses.PRO, '--root', root]);
    const mine = ours(root, join(folder, 'cluster'));
    const all = spawnSync('etcd', ['--version']).status === 0 ? [mine, etcd(join(folder, 'etcd'))] : [mine];
    const ceilings = [bare(folder, mine.target([0])[1]), bare(folder, '-')];
    using running = new DisposableStack();
    for (const { processes } of [...all, ...ceilings])
      running.defer(() => processes.forEach((one) => one.kill('SIGKILL')));
    const clientsOf = (clusters: readonly Contestant[], count: number): Promise<readonly Clients[]> =>
      warm(clusters.map((one) => Array.from({ length: count }, () => running.use(new ClientProcess(one)))));

    const rows = [await startRow(all)];
    const clients = await clientsOf(all, 1);
    for (const depth of DEPTHS) rows.push(await rateRow(clients, 'write', depth));
    rows.push(await rateRow(await clientsOf(all, 8), 'write', 1024));
    for (const depth of [1, 64, 1024]) rows.push(await rateRow(clients, 'read', depth));
    rows.push(...memoryRows(all));
    for (const one of ceilings) for (const place of [0, 1, 2]) one.processes.push(await one.start(place));
    const ceilingClients = await clientsOf(ceilings, 1);
    for (const depth of [1, 256]) {
      rows.push(...(await ceilingRows(clients, ceilingClients, depth)));
      rows.push(...(await profileRows(mine, clients[0]![0]!, depth)));
    }
    return [...rows, await failoverRow(all)];
  });
}

/** The client processes of one cluster, which share the in-flight requests. */
type Clients = readonly ClientProcess[];

async function warm(all: readonly Clients[]): Promise<readonly Clients[]> {
  for (const clients of all) for (const load of WARM_UP) await measureShared(clients, load);
  return all;
}

async function measureShared(clients: Clients, load: Load): Promise<Omit<Measured, 'requests'>> {
  const depth = Math.ceil(load.depth / clients.length);
  const each = await Promise.all(clients.map((client) => client.measure({ ...load, depth })));
  return { rate: each.reduce((sum, { rate }) => sum + rate, 0), p99: Math.max(...each.map(({ p99 }) => p99)) };
}

/** Measures the clusters in alternation and returns each one's per-round results. */
async function inTurns(all: readonly Clients[], action: Load['action'], depth: number): Promise<Rounds[]> {
  const measured = all.map((): Rounds => ({ rates: [], p99s: [] }));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, clients] of all.entries()) {
      const { rate, p99 } = await measureShared(clients, { action, depth, ms: ROUND_MS });
      measured[i]!.rates.push(rate);
      measured[i]!.p99s.push(p99);
    }
  }
  return measured;
}

interface Rounds {
  readonly rates: number[];
  readonly p99s: number[];
}

async function rateRow(all: readonly Clients[], action: Load['action'], depth: number): Promise<BenchmarkRow> {
  const [mine, theirs] = (await inTurns(all, action, depth)) as [Rounds, Rounds?];
  const { length } = all[0]!;
  const whom = length === 1 ? '' : `, ${length} client processes`;
  const what = `${action === 'write' ? 'writes' : 'linearizable reads'} of 256 B end to end, ${depth} in flight${whom}, p99 ${median(mine.p99s).toFixed(1)} ms`;
  return versus(what, '/s', mine.rates, theirs?.rates, { words: 'ahead of etcd', isMet: (ratio) => ratio > 1 });
}

/** Compares HyperSync and etcd with the upper bound set by bare replication over gRPC and TCP. */
async function ceilingRows(
  all: readonly Clients[],
  ceilings: readonly Clients[],
  depth: number,
): Promise<readonly BenchmarkRow[]> {
  const [grpc, tcp, mine, theirs] = await inTurns([...ceilings, ...all], 'write', depth);
  const ways = Object.entries({ 'grpc-js with mutual TLS': grpc!, 'plain TCP': tcp! });
  return ways.flatMap(([way, { rates }]) => {
    const row = { group: 'cluster', unit: '/s', budget: null };
    const what = `writes vs. bare replication over ${way}, ${depth} in flight`;
    return [
      { ...row, what, ours: median(mine!.rates), peer: beside('bare', mine!.rates, rates) },
      versus(`bare replication over ${way}, ${depth} in flight`, '/s', rates, theirs?.rates, null),
    ];
  });
}

/** Measures the startup time of the third node while the other two are running. */
async function startRow(all: readonly Contestant[]): Promise<BenchmarkRow> {
  const delays: number[] = [];
  for (const { processes, start } of all) {
    processes.push(...(await Promise.all([start(0), start(1)])));
    const begun = performance.now();
    processes.push(await start(2));
    delays.push(performance.now() - begun);
  }
  const [ms, theirs] = delays as [number, number?];
  const budget = { words: 'below 1000 ms', met: ms < 1000 };
  const peer = theirs === undefined ? null : { name: 'etcd', value: theirs, ratio: ms / theirs };
  return {
    group: 'cluster',
    what: 'startup time of a node with nine plugins',
    unit: 'ms',
    ours: ms,
    peer,
    budget,
  };
}

/** Breaks down CPU time per write by thread. */
async function profileRows(mine: Contestant, client: ClientProcess, depth: number): Promise<readonly BenchmarkRow[]> {
  const leader = await mine.leader();
  const members = Object.entries({ leader, follower: (leader + 1) % 3 });
  const clocks = members.flatMap(([role, place]) =>
    Object.entries(THREADS).map(([thread, work]) => {
      const read = (): number => microsecondsOf(mine.processes[place]!.pid!, thread);
      return { what: `CPU time per write, ${depth} in flight, ${role}: ${work}`, read, before: read() };
    }),
  );
  const { requests } = await client.measure({ action: 'write', depth, ms: ROUNDS * ROUND_MS });
  const row = { group: 'cluster', unit: 'µs', peer: null, budget: null };
  return clocks.map(({ what, read, before }) => ({ ...row, what, ours: (read() - before) / requests }));
}

/** Processor time of all threads of that name. */
function microsecondsOf(pid: number, thread: string): number {
  const read = (task: string, file: string): string => readFileSync(`/proc/${pid}/task/${task}/${file}`, 'utf8');
  const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => read(task, 'comm').trim() === thread);
  return tasks.reduce((sum, task) => sum + Number(read(task, 'schedstat').split(' ')[0]) / 1000, 0);
}

function memoryRows(all: readonly Contestant[]): readonly BenchmarkRow[] {
  const budget = { words: 'below etcd', isMet: (ratio: number) => ratio < 1 };
  const picks = { middle: median, largest: (sizes: readonly number[]) => Math.max(...sizes) };
  return Object.entries({ 'at peak': 'VmHWM', 'after the reads': 'VmRSS' }).flatMap(([when, field]) =>
    Object.entries(picks).map(([which, pick]) => {
      const [mine, theirs] = all.map(({ processes }) => [pick(processes.map(({ pid }) => megabytesOf(pid!, field)))]);
      return versus(`resident memory ${when}, the ${which} node`, 'MB', mine!, theirs, budget);
    }),
  );
}

async function failoverRow(all: readonly Contestant[]): Promise<BenchmarkRow> {
  const delays = new Map<Contestant, number[]>(all.map((one) => [one, []]));
  for (let round = 0; round < FAILOVERS; round++) {
    for (const [one, results] of delays) {
      using client = new ClientProcess(one);
      const leader = await one.leader();
      results.push(await client.failover(leader));
      one.processes[leader] = await one.start(leader);
    }
  }
  const [mine, theirs] = [...delays.values()] as [number[], number[]?];
  const budget = { words: 'half of etcd', isMet: (ratio: number) => ratio <= 0.5 };
  return versus('failover time, from killing the leader to the next write', 'ms', mine, theirs, budget);
}

interface Wanted {
  readonly words: string;
  readonly isMet: (ratio: number) => boolean;
}

function versus(
  what: string,
  unit: string,
  mine: readonly number[],
  theirs: readonly number[] | undefined,
  wanted: Wanted | null,
): BenchmarkRow {
  const peer = theirs === undefined ? null : beside('etcd', mine, theirs);
  const budget = peer && wanted && { words: wanted.words, met: wanted.isMet(peer.ratio) };
  return { group: 'cluster', what, unit, ours: median(mine), peer, budget };
}

function beside(name: string, mine: readonly number[], theirs: readonly number[]): NonNullable<BenchmarkRow['peer']> {
  return { name, value: median(theirs), ratio: pairedRatio(mine, theirs) };
}
