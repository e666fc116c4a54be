/** @file Measures the rate, latency and memory of every mechanism through real nodes, one cluster after another. */
import { loadCatalog, type MechanismSource } from '@hypersync/manifest';
import { installCheckout } from '../cluster/installation.ts';
import { serverCpu } from '../cluster/rounds.ts';
import { RoundTimer, type Timed } from '../cluster/timing.ts';
import { Variables } from '../cluster/variables.ts';
import { percentile } from '../result.ts';
import { operationOf, type Operation } from './operations.ts';
import { MIB, pipeline, RunningCluster } from './running-cluster.ts';

/**
 * The results of one mechanism. Latencies are in ms. Memory is the peak resident memory of the largest member, in MiB.
 */
export interface Compared extends Pick<Operation, 'kind' | 'depth'> {
  readonly id: string;
  readonly nodes: number;
  readonly rate: number;
  readonly p99: number;
  /** The CPU time of all members per operation, in µs. */
  readonly cpu: number;
  /** The median with one operation at a time. */
  readonly latency: number;
  readonly lightMemory: number;
  readonly loadedMemory: number;
}

export async function compareMechanisms(): Promise<readonly Compared[]> {
  const ms = new Variables(process.env, 'BENCH_COMPARISON_').milliseconds('SECONDS', 4);
  const installation = await installCheckout();
  const results: Compared[] = [];
  for (const mechanism of loadCatalog().mechanisms) {
    console.error(`bench: ${mechanism.id}`);
    const nodes = Math.max(3, mechanism.profile.minNodes);
    await using cluster = await RunningCluster.start(installation, mechanism.id, nodes);
    results.push(await measure(cluster, mechanism, ms));
  }
  return results;
}

async function measure(cluster: RunningCluster, mechanism: MechanismSource, ms: number): Promise<Compared> {
  const { kind, depth, lightCount, run, check } = await operationOf(cluster, mechanism);
  const load = async (inFlight: number): Promise<Timed> => {
    const timer = new RoundTimer(ms);
    await Promise.all(Array.from({ length: inFlight }, () => timer.repeat(run)));
    return timer.result();
  };
  await pipeline(lightCount, depth, run);
  const lightMemory = cluster.memory('VmHWM') / MIB;

  // The first load is a warm-up. Each check waits for replication, so that the CPU time of replication counts toward
  // the load that caused it.
  await load(depth);
  await check();
  const single = await load(1);
  const before = serverCpu(cluster.store);
  const { rate, latencies } = await load(depth);
  await check();
  // The check has made one more operation.
  const cpu = (serverCpu(cluster.store) - before) / (latencies.length + 1);
  const [failure] = cluster.failures();
  if (failure !== undefined) throw new Error(`${mechanism.id} has failed: ${failure}`);
  return {
    id: mechanism.id,
    nodes: cluster.store.processes.length,
    kind,
    depth,
    rate,
    cpu,
    p99: percentile(latencies, 0.99),
    latency: percentile(single.latencies, 0.5),
    lightMemory,
    loadedMemory: cluster.memory('VmHWM') / MIB,
  };
}
