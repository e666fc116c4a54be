import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { megabytesOf } from '../lab.ts';
import type { BenchmarkRow } from '../result.ts';
import { ClientProcess } from './client-process.ts';
import { etcd, isEtcdInstalled, JOINER, ours, type ManagedCluster } from './contestants.ts';
import { stateSize, VALUE_BYTES, type StateSize } from './data/size.ts';
import { installCheckout } from './installation.ts';
import { backUpEtcd } from './load-targets.ts';
import { stop } from './processes.ts';
import { Variables } from './variables.ts';

const SIZES_MIB = (process.env['BENCH_STATE_MIB'] ?? '200,2048').split(',').map(Number);
const SYSTEMS = (process.env['BENCH_STATE_SYSTEMS'] ?? 'hypersync,etcd').split(',');
const VARIABLES = new Variables(process.env, 'BENCH_STATE_');
const FILL_RANGES = VARIABLES.count('FILL_RANGES', 1);
/** HyperSync's backup is cut off after this long. The default is a day. */
const BACKUP_LIMIT_MS = 1000 * VARIABLES.count('BACKUP_SECONDS', 86_400);
const IN_FLIGHT = 16;
/** The largest transaction that both systems accept by default. */
const KEYS_PER_TRANSACTION = 128;
/** Long enough for many snapshots, and for the members to write their index. */
const STEADY_MS = 30_000;
const SETTLE_MS = 2000;
const SAMPLE_MS = 200;
/**
 * This keeps as much log in memory as etcd's default does with single puts. It applies only during the fill, because it
 * would keep a lagging member from catching up.
 */
const ETCD_FILL_FLAGS = ['--snapshot-count', String(Math.round(100_000 / KEYS_PER_TRANSACTION))];

/** For each figure: its description, its unit, and the limits that the targets and the requirements set. */
const FIGURES = {
  memory: ['peak resident memory of the largest node', 'MiB', 400, 1024],
  snapshots: ['longest write stall during snapshots', 'ms', 250, 2000],
  backup: ['longest write stall during a backup', 'ms', 250, 2000],
  transfer: ['longest write stall during the transfer to a new member', 'ms', 250, 2000],
  catchUp: ['longest write stall while a new member catches up and is added', 'ms', 250, 2000],
  restart: ['from SIGKILL and restart to a linearizable read', 'ms', 3000, 30_000],
  migration: ['write gap of a migration from raft to pbft', 'ms', 250, 2000],
  fillTime: ['time to fill', 's'],
  backupTime: ['time of the backup', 's'],
  catchUpTime: ['time until the new member has caught up', 's'],
} as const;

type Figures = Partial<Record<keyof typeof FIGURES, number>>;

/** Measures a large state on three nodes, and then etcd with the same data and load. */
export async function stateRows(): Promise<readonly BenchmarkRow[]> {
  const { root, folder } = await installCheckout();
  const hasEtcd = SYSTEMS.includes('etcd') && isEtcdInstalled();
  const data = join(folder, 'state');
  const rows: BenchmarkRow[] = [];
  for (const size of SIZES_MIB.map(stateSize)) {
    const run = (cluster: ManagedCluster): Promise<Figures> =>
      measure(cluster, size, join(root, 'bin/hypersync')).finally(() => rmSync(data, { recursive: true }));
    // etcd's quota counts its whole database file.
    const flags = ['--quota-backend-bytes', String(2 * size.quotaBytes)];
    const mine = SYSTEMS.includes('hypersync') ? await run(await ours(root, data)) : {};
    const theirs = hasEtcd ? await run(await etcd(data, { flags })) : {};
    rows.push(...rowsOf(size, mine, theirs));
  }
  return rows;
}

async function measure(cluster: ManagedCluster, size: StateSize, program: string): Promise<Figures> {
  const { keys, quotaBytes, catchUpLimitMs } = size;
  const { kind, processes } = cluster;
  const hypersync = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(program, [...args, '--api', cluster.api(0)]);
  const fillFlags = kind === 'etcd' ? ETCD_FILL_FLAGS : [];
  await using running = new AsyncDisposableStack();
  running.defer(async () => {
    for (const one of processes) await stop(one);
  });
  processes.push(...(await Promise.all([0, 1, 2].map((memberIndex) => cluster.start(memberIndex, fillFlags)))));
  const untilServing = (memberIndex: number): Promise<boolean> => untilReadable(cluster, memberIndex, catchUpLimitMs);
  await untilServing(0);
  if (kind === 'hypersync') await hypersync('quota', `${quotaBytes / 2 ** 20}MiB`);
  await untilServing(0);

  const figures: Figures = {};
  /** Keeps and prints the figures of a step, and the peak memory so far. */
  const record = (measured: Figures): void => {
    const peaks = processes.map(({ pid }) => (megabytesOf(pid!, 'VmHWM') * 1e6) / 2 ** 20);
    const latest = { ...measured, memory: Math.max(figures.memory ?? 0, ...peaks) };
    Object.assign(figures, latest);
    for (const [name, value] of Object.entries(latest)) {
      const [what, unit] = FIGURES[name as keyof Figures];
      console.error(`bench: ${kind}, ${labelOf(size)}: ${what}: ${Math.round(value)} ${unit}`);
    }
  };
  record({ fillTime: await secondsOf(() => fill(cluster, keys)) });
  if (fillFlags.length > 0) await restartAll(cluster, untilServing);
  const memberIndexes = await writeTargetsOf(cluster);
  const follower = (memberIndexes[0]! + 1) % 3;
  const client = running.use(new ClientProcess(cluster));
  await client.order({ action: 'keep-writing', keys, bytes: VALUE_BYTES, depth: IN_FLIGHT }, memberIndexes);
  const takeStall = async (): Promise<number> => (await client.order({ action: 'gap' }, memberIndexes)) as number;
  /** Returns the longest stall during some work and shortly after it, and the duration of the work. */
  const stallDuring = async (work: () => Promise<unknown>): Promise<[number, number]> => {
    await takeStall();
    const seconds = await secondsOf(work);
    await setTimeout(SETTLE_MS);
    return [await takeStall(), seconds];
  };

  const [snapshots] = await stallDuring(() => setTimeout(STEADY_MS));
  record({ snapshots });
  const [backup, backupTime] = await stallDuring(() => backUp(cluster, follower));
  record({ backup, backupTime });
  await stop(processes[follower]!);
  const restartSeconds = await secondsOf(async () => {
    processes[follower] = await cluster.start(follower);
    return untilServing(follower);
  });
  record({ restart: 1000 * restartSeconds });
  // etcd adds a member only once all others have been connected for five seconds.
  await setTimeout(3 * SETTLE_MS);
  let stalls: Figures = {};
  const [last, catchUpTime] = await stallDuring(async () => {
    const joined = cluster.join().then((child) => processes.push(child));
    if (kind === 'hypersync') stalls = await stallsOfJoining(cluster, joined, takeStall);
    await joined;
    return untilServing(JOINER);
  });
  record({ ...stalls, catchUp: Math.max(last, stalls.catchUp ?? 0), catchUpTime });
  // A migration needs every member.
  if (kind === 'hypersync' && !Number.isNaN(catchUpTime)) {
    const [migration] = await stallDuring(() => hypersync('migrate', 'start', '--to', 'pbft'));
    record({ migration });
  }
  return figures;
}

/**
 * Samples the write stalls until a member has been added. A stall that ends while the new member is still fetching
 * state is attributed to the transfer, and not to the epoch change.
 * @param takeStall Returns the longest stall since its last call.
 */
async function stallsOfJoining(
  cluster: ManagedCluster,
  joined: Promise<unknown>,
  takeStall: () => Promise<number>,
): Promise<Figures> {
  const figures: Figures = {};
  while (await Promise.race([joined.then(() => false), setTimeout(SAMPLE_MS, true)])) {
    const stall = await takeStall();
    const answer = await fetch(`${cluster.api(0)}/v1/cluster/migration`);
    const { joining = [] } = (await answer.json()) as { readonly joining?: readonly unknown[] };
    figures.catchUp = Math.max(figures.catchUp ?? 0, stall);
    if (joining.length > 0) figures.transfer = Math.max(figures.transfer ?? 0, stall);
  }
  return figures;
}

/**
 * Returns the members to write to, with the leader first. Our client fails over by itself; the etcd client does not.
 */
async function writeTargetsOf(cluster: ManagedCluster): Promise<number[]> {
  const leader = await cluster.leader();
  return (cluster.kind === 'hypersync' ? [0, 1, 2] : [0]).map((offset) => (leader + offset) % 3);
}

async function fill(cluster: ManagedCluster, keys: number): Promise<void> {
  await using client = new ClientProcess(cluster);
  const batching = { keysPerTransaction: KEYS_PER_TRANSACTION, ranges: FILL_RANGES };
  await client.order({ action: 'fill', keys, bytes: VALUE_BYTES, ...batching }, await writeTargetsOf(cluster));
}

async function restartAll(
  cluster: ManagedCluster,
  untilServing: (memberIndex: number) => Promise<boolean>,
): Promise<void> {
  const { processes } = cluster;
  for (const one of processes) await stop(one);
  processes.splice(0, 3, ...(await Promise.all([0, 1, 2].map((memberIndex) => cluster.start(memberIndex)))));
  for (const memberIndex of [0, 1, 2]) await untilServing(memberIndex);
}

/** Returns false if the backup was cut off. */
async function backUp(cluster: ManagedCluster, memberIndex: number): Promise<boolean> {
  if (cluster.kind === 'etcd') {
    await backUpEtcd(cluster.target([memberIndex])[0]);
    return true;
  }
  const answer = await fetch(`${cluster.api(memberIndex)}/v1/snapshot`);
  if (!answer.ok) throw new Error(await answer.text());
  const signal = AbortSignal.timeout(BACKUP_LIMIT_MS);
  try {
    await answer.body!.pipeTo(new WritableStream(), { signal });
    return true;
  } catch (thrown) {
    if (signal.aborted) return false;
    throw thrown;
  }
}

async function untilReadable({ kind, api }: ManagedCluster, memberIndex: number, limitMs: number): Promise<boolean> {
  const [path, request] =
    kind === 'etcd' ? ['/v3/kv/range', { method: 'POST', body: '{"key":"aw=="}' }] : ['/v1/values/k', {}];
  for (const deadline = performance.now() + limitMs; performance.now() < deadline; await setTimeout(20)) {
    // The request fails until the member listens. The deadline ends the wait if the failure has another cause.
    const answer = await fetch(api(memberIndex) + path, request).catch(() => null);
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

function labelOf({ mebibytes }: StateSize): string {
  return FILL_RANGES === 1 ? `${mebibytes} MiB` : `${mebibytes} MiB filled in ${FILL_RANGES} ranges`;
}

function rowsOf(size: StateSize, mine: Figures, theirs: Figures): BenchmarkRow[] {
  return Object.entries(FIGURES).map(([name, [what, unit, target, required]]) => {
    const [value, other] = [mine[name as keyof Figures] ?? Number.NaN, theirs[name as keyof Figures]];
    const peer = other === undefined ? null : { name: 'etcd', value: other, ratio: value / other };
    const budget =
      target === undefined ? null : { words: `below ${target}; required ${required}`, met: value < target };
    return { group: 'state', what: `${labelOf(size)}: ${what}`, unit, ours: value, peer, budget };
  });
}
