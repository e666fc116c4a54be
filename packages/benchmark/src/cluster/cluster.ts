import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { megabytesOf, mustRun, withLab } from '../lab.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { FEW_KEYS, VALUE_BYTES } from './client-process.ts';
import { isEtcdInstalled } from './contestants.ts';
import { failoverRows, handoverRow } from './leader-loss.ts';
import { ETCD_SYSTEMS, planOf, SCENARIOS, type Plan, type RowId, type Scenario } from './plan.ts';
import { row, scenarioRows, threadRows, titleOf } from './report.ts';
import { inTurns, runRound, serverCpu } from './rounds.ts';
import { entryOf, startSides, type Side } from './sides.ts';

const SIGNED = 'REQUEST (a batch of writes), PRE-PREPARE, PREPARE, COMMIT and CHECKPOINT are signed with Ed25519';
const IDLE_MS = 3000;

/** Compares HyperSync end to end with etcd. A quorum syncs every write, and all but one system use mutual TLS. */
export async function clusterRows(): Promise<readonly BenchmarkRow[]> {
  const wanted = planOf(process.env);
  const systems = wanted.systems.filter((id) => !(id in ETCD_SYSTEMS) || isEtcdInstalled());
  const plan = { ...wanted, systems };
  await using running = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), 'bench-cluster-'));
  // An interrupted run ends with `process.exit`, which does not unwind the stack.
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  const root = plan.root ?? join(folder, 'host');
  if (existsSync(join(root, 'bin/hypersync'))) console.error(`bench: using the installation in ${root}`);
  else await install(root);
  return await measure(plan, await startSides({ plan, root, folder, running }));
}

function install(root: string): Promise<string> {
  return withLab(async ({ installer, licenses }) =>
    mustRun([process.execPath, installer, '--tier', 'Advanced', '--license', licenses.Advanced, '--root', root]),
  );
}

async function measure(plan: Plan, sides: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  const wants = (id: RowId): boolean => plan.rows.includes(id);
  const clusters = sides.filter(
    (side) => sides.find(({ cluster }) => cluster.processes === side.cluster.processes) === side,
  );
  const scenarios = Object.entries(SCENARIOS).flatMap(([id, scenario]) => (wants(id as RowId) ? [scenario] : []));
  const rows: BenchmarkRow[] = [];
  for (const side of sides) await warmUp(side, plan.warmUpMs);
  if (wants('idle')) rows.push(...(await idleRows(clusters)));
  for (const [keys, group] of Map.groupBy(scenarios, (scenario) => scenario.keys)) {
    for (const side of clusters)
      await side.client.order({ action: 'fill', keys, bytes: VALUE_BYTES }, [await entryOf(side)]);
    for (const scenario of group) rows.push(...(await rateRows(plan, sides, scenario)));
    if (wants('memory')) rows.push(...clusters.map((side) => memoryRow(side, keys)));
  }
  if (wants('memory') && scenarios.length === 0) rows.push(...clusters.map((side) => memoryRow(side, FEW_KEYS)));
  if (wants('start')) rows.push(...clusters.flatMap(startRows));
  for (const { name, certificateBytes } of clusters)
    if (certificateBytes !== undefined) rows.push(row(`${name}: ${SIGNED}; commit certificate`, 'B', certificateBytes));

  for (const { client } of sides) await client[Symbol.asyncDispose]();
  const led = clusters.filter(({ id, hasStableLeader }) => hasStableLeader && id !== 'etcd-plain');
  // The client of the etcd API cannot move to another member.
  for (const side of led)
    if (wants('handover') && side.cluster.kind === 'hypersync') rows.push(await handoverRow(side));
  if (wants('failover')) rows.push(...(await failoverRows(led)));
  return rows;
}

/** Code that runs once per batch is JIT-compiled only after thousands of batches, which takes a shallow queue. */
async function warmUp(side: Side, ms: number): Promise<void> {
  console.error(`bench: warming up ${side.name}`);
  for (const depth of [64, 1]) await runRound(side, { action: 'write', depth, ms: ms / 2 });
}

async function rateRows(plan: Plan, sides: readonly Side[], scenario: Scenario): Promise<readonly BenchmarkRow[]> {
  console.error(`bench: ${titleOf(scenario)}`);
  const ms = scenario.action === 'read' ? plan.roundMs / 2 : plan.roundMs;
  const measured = await inTurns(sides, { ...scenario, ms }, plan.rounds);
  const all = [...measured].map(([side, rounds]) => ({ ...side, rounds }));
  const hasThreads = plan.rows.includes('threads') && scenario.action !== 'read';
  const profiled = all.filter(({ cluster }) => hasThreads && cluster.kind === 'hypersync');
  return [...scenarioRows(scenario, all), ...profiled.flatMap((series) => threadRows(scenario, series))];
}

/** Measures the CPU time that each cluster takes from the others while it waits for its turn. */
async function idleRows(clusters: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  const before = clusters.map(({ cluster }) => serverCpu(cluster));
  await setTimeout(IDLE_MS);
  return clusters.map(({ name, cluster }, i) =>
    row(`CPU time of all idle nodes: ${name}`, 'ms/s', (serverCpu(cluster) - before[i]!) / IDLE_MS),
  );
}

function memoryRow({ name, cluster }: Side, keys: number): BenchmarkRow {
  const sizes = (field: string): number[] => cluster.processes.map(({ pid }) => megabytesOf(pid!, field));
  const [peaks, now] = [sizes('VmHWM'), Math.max(...sizes('VmRSS'))];
  const others = `median node ${median(peaks).toFixed(0)} MB, largest after the load ${now.toFixed(0)} MB`;
  const what = `peak resident memory of the largest node, ${keys.toLocaleString('en-US')} keys: ${name}, ${others}`;
  return row(what, 'MB', Math.max(...peaks));
}

function startRows({ name, startMs }: Side): readonly BenchmarkRow[] {
  if (startMs === undefined) return [];
  const budget = { words: 'below 1000 ms', met: startMs < 1000 };
  return [{ ...row(`start of a node with the plugins of Advanced: ${name}`, 'ms', startMs), budget }];
}
