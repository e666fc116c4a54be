import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ClientProcess } from './client-process.ts';
import { etcd, isEtcdInstalled, JOINER, ours, type Store } from './contestants.ts';
import { megabytesOf, mustRun, withLab } from '../lab.ts';
import { backUpEtcd } from './load-targets.ts';
import { stop } from './processes.ts';
import type { BenchmarkRow } from '../result.ts';

const SIZES_MIB = (process.env['BENCH_STATE_MIB'] ?? '200,2048').split(',').map(Number);
const SYSTEMS = (process.env['BENCH_STATE_SYSTEMS'] ?? 'hypersync,etcd').split(',');
const IN_FLIGHT = 16;
const VALUE_BYTES = 1024;
/** Long enough for several snapshots. */
const STEADY_MS = 10_000;
const SETTLE_MS = 2000;
/** A member that has not answered after this long is reported as not having caught up. */
const CATCH_UP_LIMIT_MS = 180_000;
const ETCD_FLAGS = ['--quota-backend-bytes', String(8 * 2 ** 30)];
/**
 * Each entry of the fill has 32 keys, so this keeps as much log in memory as etcd's default does with single puts. It
 * applies only during the fill, because it would keep a lagging member from catching up.
 */
const ETCD_FILL_FLAGS = ['--snapshot-count', '3125'];

/** For each figure: its description, its unit, and the limits that the targets and the requirements set. */
const FIGURES = {
  memory: ['peak resident memory of the largest node', 'MiB', 400, 1024],
  snapshots: ['longest write stall during snapshots', 'ms', 250, 2000],
  backup: ['longest write stall during a backup', 'ms', 250, 2000],
  catchUp: ['longest write stall while a new member catches up', 'ms', 250, 2000],
  restart: ['from SIGKILL and restart to a linearizable read', 'ms', 3000, 30_000],
  migration: ['write gap of a migration from raft to pbft', 'ms', 250, 2000],
  fillTime: ['time to fill', 's'],
  backupTime: ['time of the backup', 's'],
  catchUpTime: ['time until the new member has caught up', 's'],
} as const;

type Figures = Partial<Record<keyof typeof FIGURES, number>>;

/** Measures a large state on three nodes, and then etcd with the same data and load. */
export function stateRows(): Promise<readonly BenchmarkRow[]> {
  return withLab(async ({ folder, installer, licenses }) => {
    const root = join(folder, 'state-host');
    mustRun([process.execPath, installer, '--tier', 'Advanced', '--license', licenses.Advanced, '--root', root]);
    const hasEtcd = SYSTEMS.includes('etcd') && isEtcdInstalled();
    const data = join(folder, 'state');
    const rows: BenchmarkRow[] = [];
    for (const mebibytes of SIZES_MIB) {
      const run = (cluster: Store): Promise<Figures> =>
        measure(cluster, 1024 * mebibytes, join(root, 'bin/hypersync')).finally(() =>
          rmSync(data, { recursive: true }),
        );
      const mine = SYSTEMS.includes('hypersync') ? await run(await ours(root, data)) : {};
      rows.push(...rowsOf(mebibytes, mine, hasEtcd ? await run(await etcd(data, { flags: ETCD_FLAGS })) : {}));
    }
    return rows;
  });
}

async function measure(cluster: Store, keys: number, program: string): Promise<Figures> {
  const { kind, processes } = cluster;
  const hypersync = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(program, [...args, '--api', cluster.api(0)]);
  const fillFlags = kind === 'etcd' ? ETCD_FILL_FLAGS : [];
  await using running = new AsyncDisposableStack();
  running.defer(async () => {
    for (const one of processes) await stop(one);
  });
  processes.push(...(await Promise.all([0, 1, 2].map((place) => cluster.start(place, fillFlags)))));
  await untilReadable(cluster, 0);
  if (kind === 'hypersync') await hypersync('quota', '4GiB');
  await untilReadable(cluster, 0);
  const peak = (): number => Math.max(...processes.map(({ pid }) => (megabytesOf(pid!, 'VmHWM') * 1e6) / 2 ** 20));
  const figures: Figures = { fillTime: await secondsOf(() => fill(cluster, keys)), memory: peak() };
  if (fillFlags.length > 0) await restartAll(cluster);
  const places = await placesOf(cluster);
  const follower = (places[0]! + 1) % 3;
  const client = running.use(new ClientProcess(cluster));
  await client.order({ action: 'keep-writing', keys, bytes: VALUE_BYTES, depth: IN_FLIGHT }, places);
  const showProgress = (): void => console.error(`bench: ${kind} with ${keys} keys: ${JSON.stringify(figures)}`);
  /** Returns the longest stall during some work and shortly after it, and the duration of the work. */
  const stallDuring = async (work: () => Promise<unknown>): Promise<[number, number]> => {
    showProgress();
    await client.order({ action: 'gap' }, places);
    const seconds = await secondsOf(work);
    await setTimeout(SETTLE_MS);
    return [(await client.order({ action: 'gap' }, places)) as number, seconds];
  };

  [figures.snapshots] = await stallDuring(() => setTimeout(STEADY_MS));
  [figures.backup, figures.backupTime] = await stallDuring(() => backUp(cluster, follower));
  figures.memory = Math.max(figures.memory!, peak());
  showProgress();
  await stop(processes[follower]!);
  const restart = async (): Promise<boolean> => {
    processes[follower] = await cluster.start(follower);
    return untilReadable(cluster, follower);
  };
  figures.restart = 1000 * (await secondsOf(restart));
  // etcd adds a member only once all others have been connected for five seconds.
  await setTimeout(3 * SETTLE_MS);
  [figures.catchUp, figures.catchUpTime] = await stallDuring(async () => {
    processes.push(await cluster.join());
    return untilReadable(cluster, JOINER);
  });
  if (kind === 'hypersync')
    [figures.migration] = await stallDuring(() => hypersync('migrate', 'start', '--to', 'pbft'));
  figures.memory = Math.max(figures.memory, peak());
  showProgress();
  return figures;
}

/** Returns the members to write to, with the leader first. Our client fails over by itself; that for etcd does not. */
async function placesOf(cluster: Store): Promise<number[]> {
  const leader = await cluster.leader();
  return (cluster.kind === 'hypersync' ? [0, 1, 2] : [0]).map((offset) => (leader + offset) % 3);
}

async function fill(cluster: Store, keys: number): Promise<void> {
  await using client = new ClientProcess(cluster);
  await client.order({ action: 'fill', keys, bytes: VALUE_BYTES }, await placesOf(cluster));
}

async function restartAll(cluster: Store): Promise<void> {
  const { processes } = cluster;
  for (const one of processes) await stop(one);
  processes.splice(0, 3, ...(await Promise.all([0, 1, 2].map((place) => cluster.start(place)))));
  for (const place of [0, 1, 2]) await untilReadable(cluster, place);
}

async function backUp(cluster: Store, place: number): Promise<void> {
  if (cluster.kind === 'etcd') return backUpEtcd(cluster.target([place])[0]);
  const answer = await fetch(`${cluster.api(place)}/v1/snapshot`);
  if (!answer.ok) throw new Error(await answer.text());
  await answer.body!.pipeTo(new WritableStream());
}

async function untilReadable({ kind, api }: Store, place: number): Promise<boolean> {
  const [path, request] =
    kind === 'etcd' ? ['/v3/kv/range', { method: 'POST', body: '{"key":"aw=="}' }] : ['/v1/values/k', {}];
  for (const deadline = performance.now() + CATCH_UP_LIMIT_MS; performance.now() < deadline; await setTimeout(20)) {
    const answer = await fetch(api(place) + path, request).catch(() => null);
    await answer?.arrayBuffer();
    if (answer?.ok === true) return true;
  }
  return false;
}

/** Returns NaN if the work resolves to false, which means that it did not finish in time. */
async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  return (await work()) === false ? Number.NaN : (performance.now() - start) / 1000;
}

function rowsOf(mebibytes: number, mine: Figures, theirs: Figures): BenchmarkRow[] {
  return Object.entries(FIGURES).map(([name, [what, unit, target, required]]) => {
    const [value, other] = [mine[name as keyof Figures] ?? Number.NaN, theirs[name as keyof Figures]];
    const peer = other === undefined ? null : { name: 'etcd', value: other, ratio: value / other };
    const budget =
      target === undefined ? null : { words: `below ${target}; required ${required}`, met: value < target };
    return { group: 'state', what: `${mebibytes} MiB: ${what}`, unit, ours: value, peer, budget };
  });
}
