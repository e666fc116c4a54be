/** @file The `large-values` group: new clusters beside etcd, idle and under puts of each size. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { megabytesOf } from '../lab.ts';
import type { BenchmarkRow } from '../result.ts';
import { installCheckout } from './installation.ts';
import { costRow, rateComparison, row } from './report.ts';
import { inTurns, runRound, serverCpu } from './rounds.ts';
import { oneForEachCluster, startSides, type Side } from './sides.ts';
import { isComparedWith, systemsWith } from './systems.ts';
import { Variables, type Plan } from './variables.ts';

const SIZES = { '10kB': 10_000, '100kB': 100_000, '1MB': 1_000_000 } as const;
type Size = keyof typeof SIZES;
const KEYS = 64;
/** etcd's quota counts the history, which can outgrow the default of 2 GiB. Ours counts only the current values. */
const ETCD_FLAGS = ['--quota-backend-bytes', String(8 * 2 ** 30)];
const SETTLE_MS = 20_000;
const IDLE_MS = 10_000;
const IDLE_TARGET_MIB = 90;

export async function largeValueRows(): Promise<readonly BenchmarkRow[]> {
  const variables = new Variables(process.env, 'BENCH_LARGE_VALUES_');
  const depth = variables.count('IN_FLIGHT', 16);
  const plan = variables.plan<Size | 'idle'>({
    rows: ['idle', ...(Object.keys(SIZES) as Size[])],
    systems: systemsWith(['', '/etcd-api']),
    defaultSystems: ['raft', 'raft/etcd-api', 'etcd-tls'],
    warmUpSeconds: 4,
    roundSeconds: 2,
  });
  const installation = await installCheckout(plan.root);
  const rows: BenchmarkRow[] = [];
  for (const id of plan.rows) {
    console.error(`bench: ${id}`);
    const folder = join(installation.folder, id);
    await using running = new AsyncDisposableStack();
    running.defer(() => rmSync(folder, { recursive: true, force: true }));
    const sides = await startSides({ ...installation, folder, plan, running, etcdFlags: ETCD_FLAGS });
    rows.push(...(await (id === 'idle' ? idleRows(sides) : putRows(sides, plan, id, depth))));
  }
  return rows.map((one) => ({ ...one, group: 'large-values' }));
}

async function idleRows(sides: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  await setTimeout(SETTLE_MS);
  const before = new Map(sides.map(({ id, cluster }) => [id, serverCpu(cluster)]));
  await setTimeout(IDLE_MS);
  const cpuOf = ({ id, cluster }: Side): number => (serverCpu(cluster) - before.get(id)!) / IDLE_MS;
  const resident = compareClusters(sides, 'resident memory of an idle node', 'MiB', largest('VmRSS'));
  const words = `at most ${IDLE_TARGET_MIB} MiB`;
  return [
    ...resident.map((one) => ({ ...one, budget: { words, met: one.ours <= IDLE_TARGET_MIB } })),
    ...compareClusters(sides, 'anonymous memory of an idle node', 'MiB', largest('RssAnon')),
    ...compareClusters(sides, 'CPU time of all idle nodes', 'ms/s', cpuOf),
  ];
}

async function putRows(sides: readonly Side[], plan: Plan, size: Size, depth: number): Promise<BenchmarkRow[]> {
  const bytes = SIZES[size];
  const title = `puts of ${size}, ${depth} in flight`;
  const all = await inTurns(sides, plan.rounds, async (side, isWarmUp) => {
    const ms = isWarmUp ? plan.warmUpMs : plan.roundMs;
    const round = await runRound(side, { action: 'put', depth, keys: KEYS, bytes, ms });
    return { ...round, rate: (round.rate * bytes) / 1e6 };
  });
  const rates = all.map((one) => costRow(title, one));
  for (const one of all)
    for (const other of all.filter(({ id }) => isComparedWith(one.id, id))) {
      const compared = rateComparison(title, one, other);
      const hasTarget = size === '1MB' && other.id === 'etcd-tls';
      rates.push({ ...compared, budget: hasTarget ? { words: 'at least 1', met: compared.peer.ratio >= 1 } : null });
    }
  return [
    ...rates.map((one) => ({ ...one, unit: 'MB/s' })),
    ...compareClusters(sides, `${title}: peak resident memory`, 'MiB', largest('VmHWM')),
  ];
}

/** Returns a function that reads a memory figure of a cluster's largest node, in MiB. */
function largest(field: string): (side: Side) => number {
  return ({ cluster }) => (Math.max(...cluster.processes.map(({ pid }) => megabytesOf(pid!, field))) * 1e6) / 2 ** 20;
}

/** Returns a row for each pair of clusters that are compared, and for each cluster that is in no pair. */
function compareClusters(
  sides: readonly Side[],
  what: string,
  unit: string,
  read: (side: Side) => number,
): BenchmarkRow[] {
  const measured = oneForEachCluster(sides).map((side) => ({ ...side, value: read(side) }));
  return measured.flatMap((one) => {
    const own = row(`${what}: ${one.name}`, unit, one.value);
    const peers = measured.filter(({ id }) => isComparedWith(one.id, id));
    if (peers.length === 0 && !measured.some(({ id }) => isComparedWith(id, one.id))) return [own];
    return peers.map(({ name, value }) => ({ ...own, peer: { name, value, ratio: one.value / value } }));
  });
}
