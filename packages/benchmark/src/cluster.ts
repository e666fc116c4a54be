import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bare, etcd, load, ours, type Contestant } from './contestants.ts';
import { mustRun, withLab } from './lab.ts';
import { median, type BenchmarkRow } from './result.ts';

const DEPTHS = [1, 16, 64, 256, 1024];
const ROUNDS = 3;
const ROUND_MS = 3000;
/** Before anything is measured, each: a node's code reaches its speed after some ten thousand requests, and then keeps it. */
const WARM_UP_MS = 10_000;
/** By the names that Linux knows them under. */
const THREADS = {
  MainThread: 'network, clients and state',
  WorkerThread: 'plugin',
  V8Worker: 'collector and compiler',
  'libuv-worker': 'disk',
};

interface Measured {
  readonly rate: number;
  readonly p99: number;
  /** With those of its warm-up. */
  readonly requests: number;
}

/** Raft through the whole host against etcd: every write synced by a majority; ours with mutual TLS. */
export function clusterRows(): Promise<readonly BenchmarkRow[]> {
  return withLab(async ({ folder, installer, licenses }) => {
    const root = join(folder, 'cluster-host');
    mustRun([process.execPath, installer, '--tier', 'PRO', '--license', licenses.PRO, '--root', root]);
    const [mine, limit] = [ours(root, join(folder, 'cluster')), bare(folder)];
    const all = [mine];
    if (spawnSync('etcd', ['--version']).status === 0) all.push(etcd(join(folder, 'etcd')));
    try {
      const rows = [await startRow(all)];
      for (const one of all) await load(one, [await one.leader()], 'write', 64, WARM_UP_MS);
      for (const depth of DEPTHS) rows.push(await rateRow(all, 'write', depth, 1));
      rows.push(await rateRow(all, 'write', 1024, 8));
      for (const depth of [1, 64, 1024]) rows.push(await rateRow(all, 'read', depth, 1));
      rows.push(memoryRow(all, 'middle'), memoryRow(all, 'largest'));
      for (const place of [0, 1, 2]) limit.processes.push(await limit.start(place));
      for (const depth of [1, 256]) rows.push(...(await profileRows(mine, limit, depth)));
      return [...rows, await failoverRow(all)];
    } finally {
      for (const { processes } of [...all, limit]) for (const child of processes) child.kill('SIGKILL');
    }
  });
}

/** By that many client processes, which share the requests in flight. All talk to the leader: by chance, one side would pay for forwarding. */
async function rateRow(
  all: readonly Contestant[],
  action: 'write' | 'read',
  depth: number,
  clients: number,
): Promise<BenchmarkRow> {
  const measured = new Map<Contestant, Measured[]>(all.map((one) => [one, []]));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [one, results] of measured) {
      const leader = await one.leader();
      const share = Array.from({ length: clients }, () =>
        load<Measured>(one, [leader], action, depth / clients, ROUND_MS),
      );
      const each = await Promise.all(share);
      results.push({
        rate: each.reduce((sum, { rate }) => sum + rate, 0),
        p99: Math.max(...each.map(({ p99 }) => p99)),
        requests: each.reduce((sum, { requests }) => sum + requests, 0),
      });
    }
  }
  const [mine, theirs] = [...measured.values()] as [Measured[], Measured[]?];
  const whom = clients === 1 ? '' : `, ${clients} client processes`;
  const what = `${action === 'write' ? 'writes' : 'linearizable reads'} of 256 B through the whole host, ${depth} in flight${whom}, p99 ${median(mine.map(({ p99 }) => p99)).toFixed(1)} ms`;
  const rates = (results: readonly Measured[]): number[] => results.map(({ rate }) => rate);
  return versus(what, '/s', rates(mine), theirs && rates(theirs), {
    words: 'ahead of etcd',
    isMet: (ratio) => ratio > 1,
  });
}

/** Of the last of three, which finds the others at work. */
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
    what: 'a node with nine plugins, from nothing to ready',
    unit: 'ms',
    ours: ms,
    peer,
    budget,
  };
}

/** How far the physical limit is, and which threads the time goes to. */
async function profileRows(mine: Contestant, limit: Contestant, depth: number): Promise<readonly BenchmarkRow[]> {
  const leader = await mine.leader();
  const members = Object.entries({ leader, follower: (leader + 1) % 3 });
  const clocks = members.flatMap(([role, place]) =>
    Object.entries(THREADS).map(([thread, work]) => {
      const read = (): number => microsecondsOf(mine.processes[place]!.pid!, thread);
      return { what: `processor time of a write, ${depth} in flight, ${role}: ${work}`, read, before: read() };
    }),
  );
  const { rate, requests } = await load<Measured>(mine, [leader], 'write', depth, ROUNDS * ROUND_MS);
  const row = { group: 'cluster', peer: null, budget: null };
  const rows = clocks.map(({ what, read, before }) => ({
    ...row,
    what,
    unit: 'µs',
    ours: (read() - before) / requests,
  }));
  const { rate: value } = await load<Measured>(limit, [await limit.leader()], 'write', depth, ROUND_MS);
  const peer = { name: 'plain TCP and synced writes', value, ratio: rate / value };
  return [
    { ...row, what: `writes beside the physical limit, ${depth} in flight`, unit: '/s', ours: rate, peer },
    ...rows,
  ];
}

/** Processor time of all threads of that name. */
function microsecondsOf(pid: number, thread: string): number {
  const read = (task: string, file: string): string => readFileSync(`/proc/${pid}/task/${task}/${file}`, 'utf8');
  const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => read(task, 'comm').trim() === thread);
  return tasks.reduce((sum, task) => sum + Number(read(task, 'schedstat').split(' ')[0]) / 1000, 0);
}

function memoryRow(all: readonly Contestant[], which: 'middle' | 'largest'): BenchmarkRow {
  const resident = ({ processes }: Contestant): number => {
    const pages = processes.map(({ pid }) => Number(readFileSync(`/proc/${pid}/statm`, 'utf8').split(' ')[1]));
    return ((which === 'middle' ? median(pages) : Math.max(...pages)) * 4096) / 1e6;
  };
  const [mine, theirs] = all.map(resident) as [number, number?];
  const budget = { words: 'below etcd', isMet: (ratio: number) => ratio < 1 };
  return versus(
    `resident memory after that, the ${which} node`,
    'MB',
    [mine],
    theirs === undefined ? undefined : [theirs],
    budget,
  );
}

async function failoverRow(all: readonly Contestant[]): Promise<BenchmarkRow> {
  const delays = new Map<Contestant, number[]>(all.map((one) => [one, []]));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [one, results] of delays) {
      const leader = await one.leader();
      const others = [0, 1, 2].filter((place) => place !== leader);
      const { ms } = await load<{ readonly ms: number }>(one, others, 'failover', one.processes[leader]!.pid!);
      results.push(ms);
      one.processes[leader] = await one.start(leader);
    }
  }
  const [mine, theirs] = [...delays.values()] as [number[], number[]?];
  const budget = { words: 'half of etcd', isMet: (ratio: number) => ratio <= 0.5 };
  return versus('from the death of the leader to the next write', 'ms', mine, theirs, budget);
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
  wanted: Wanted,
): BenchmarkRow {
  const ours = median(mine);
  if (theirs === undefined) return { group: 'cluster', what, unit, ours, peer: null, budget: null };
  const ratio = median(mine.map((value, i) => value / theirs[i]!));
  const budget = { words: wanted.words, met: wanted.isMet(ratio) };
  return { group: 'cluster', what, unit, ours, peer: { name: 'etcd', value: median(theirs), ratio }, budget };
}
