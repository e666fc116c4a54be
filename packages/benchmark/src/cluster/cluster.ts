import { setTimeout } from 'node:timers/promises';
import { megabytesOf } from '../lab.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { FEW_KEYS, VALUE_BYTES } from './client-process.ts';
import { installCheckout } from './installation.ts';
import { failoverRows, handoverRow } from './leader-loss.ts';
import { planOf, SCENARIOS, type RowId, type Scenario } from './plan.ts';
import { row, scenarioRows, threadRows, titleOf } from './report.ts';
import { inTurns, runRound, serverCpu } from './rounds.ts';
import { entryOf, oneForEachCluster, startSides, type Side } from './sides.ts';
import { isComparedWith } from './systems.ts';
import type { Plan } from './variables.ts';

const SIGNED = 'REQUEST (a batch of writes), PRE-PREPARE, PREPARE, COMMIT and CHECKPOINT are signed with Ed25519';
const IDLE_MS = 3000;
const MAX_TRIALS = 3;

/** Compares HyperSync end to end with etcd. A quorum syncs every write, and all but one system use mutual TLS. */
export async function clusterRows(): Promise<readonly BenchmarkRow[]> {
  const plan = planOf(process.env);
  const installation = await installCheckout(plan.root);
  await using running = new AsyncDisposableStack();
  return await measure(plan, await startSides({ ...installation, plan, running }));
}

async function measure(plan: Plan<RowId>, sides: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  const wants = (id: RowId): boolean => plan.rows.includes(id);
  const clusters = oneForEachCluster(sides);
  const scenarios = Object.entries(SCENARIOS).flatMap(([id, scenario]) => (wants(id as RowId) ? [scenario] : []));
  const rows: BenchmarkRow[] = [];
  for (const side of sides) await warmUp(side, 'write', plan.warmUpMs);
  if (wants('idle')) rows.push(...(await idleRows(clusters)));
  for (const [keys, group] of Map.groupBy(scenarios, (scenario) => scenario.keys)) {
    for (const side of clusters)
      await side.client.order({ action: 'fill', keys, bytes: VALUE_BYTES }, [await entryOf(side)]);
    // Reads that bypass the log run code that writes have not warmed up.
    if (group.some(({ action }) => action === 'read'))
      for (const side of sides) await warmUp(side, 'read', plan.warmUpMs / 2);
    for (const scenario of group) rows.push(...(await rateRows(plan, sides, scenario)));
    if (wants('memory')) rows.push(...memoryRows(clusters, keys));
  }
  if (wants('memory') && scenarios.length === 0) rows.push(...memoryRows(clusters, FEW_KEYS));
  if (wants('start')) rows.push(...clusters.flatMap(startRows));
  for (const { name, certificateBytes } of clusters)
    if (certificateBytes !== undefined) rows.push(row(`${name}: ${SIGNED}; commit certificate`, 'B', certificateBytes));

  for (const { client } of sides) await client[Symbol.asyncDispose]();
  const led = clusters.filter(({ id, leadership }) => leadership !== 'none' && id !== 'etcd-plain');
  const trials = Math.min(MAX_TRIALS, plan.rounds);
  // The client of the etcd API cannot move to another member, and a rotating leader hands nothing over.
  for (const side of led)
    if (wants('handover') && side.cluster.kind === 'hypersync' && side.leadership === 'stable')
      rows.push(await handoverRow(side, trials));
  if (wants('failover')) rows.push(...(await failoverRows(led, trials)));
  return rows;
}

/**
 * Warms a system up. V8 compiles the code that runs once per batch only after thousands of batches, so half of the time
 * is spent with one request in flight, which makes many small batches.
 */
async function warmUp(side: Side, action: 'write' | 'read', ms: number): Promise<void> {
  console.error(`bench: warming up the ${action}s of ${side.name}`);
  for (const depth of [64, 1]) await runRound(side, { action, depth, ms: ms / 2 });
}

async function rateRows(plan: Plan, sides: readonly Side[], scenario: Scenario): Promise<readonly BenchmarkRow[]> {
  console.error(`bench: ${titleOf(scenario)}`);
  const ms = scenario.action === 'read' ? plan.roundMs / 2 : plan.roundMs;
  const all = await inTurns(sides, plan.rounds, (side, isWarmUp) =>
    runRound(side, { ...scenario, ms: isWarmUp ? ms / 2 : ms }),
  );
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

/** Returns the peak memory of each cluster, compared with the first system that `isComparedWith` allows. */
function memoryRows(clusters: readonly Side[], keys: number): readonly BenchmarkRow[] {
  const measured = clusters.map((side) => ({ side, result: memoryRow(side, keys) }));
  return measured.map(({ side, result }) => {
    const other = measured.find((candidate) => isComparedWith(side.id, candidate.side.id));
    if (other === undefined) return result;
    const value = other.result.ours;
    return { ...result, peer: { name: other.side.name, value, ratio: result.ours / value } };
  });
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
  return [{ ...row(`start of a node with the plugins of QM Venture: ${name}`, 'ms', startMs), budget }];
}
