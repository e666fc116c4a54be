/** @file Measures how long writes stall when the leader is killed or stopped. */
import { setTimeout } from 'node:timers/promises';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { ClientProcess, FEW_KEYS, VALUE_BYTES } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { stop } from './processes.ts';
import { isComparedWith, row } from './report.ts';
import type { Side } from './sides.ts';

const TRIALS = 3;
const IN_FLIGHT = 16;
/** The duration of the load before and after an orderly stop. */
const LOAD_MS = 1000;

/** Measures the time from SIGKILL of the leader until another member acknowledges a write. */
export async function failoverRows(sides: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  const delays = new Map(sides.map((side) => [side, [] as number[]]));
  for (let trial = 0; trial < TRIALS; trial++)
    for (const [{ cluster }, results] of delays) results.push(await withLeaderLost(cluster, failover));
  return [...delays].flatMap(([{ id, name }, mine]) => {
    const plain = row(`from SIGKILL of the leader to the next write: ${name}`, 'ms', median(mine));
    const compared = [...delays]
      .filter(([other]) => isComparedWith(id, other.id))
      .map(([other, theirs]) => {
        const peer = { name: other.name, value: median(theirs), ratio: pairedRatio(mine, theirs) };
        const hasBudget = id === 'raft' && other.id === 'etcd-tls';
        return { ...plain, peer, budget: hasBudget ? { words: 'half of etcd', met: peer.ratio <= 0.5 } : null };
      });
    return compared.length > 0 ? compared : [plain];
  });
}

/** Measures the longest time without an acknowledged write while the leader stops after SIGTERM. */
export async function handoverRow({ name, cluster }: Side): Promise<BenchmarkRow> {
  const stalls: number[] = [];
  for (let trial = 0; trial < TRIALS; trial++) stalls.push(await withLeaderLost(cluster, handover));
  const each = stalls.map((ms) => ms.toFixed(0)).join(', ');
  const what = `longest write stall after SIGTERM of the leader, ${IN_FLIGHT} in flight: ${name}, worst of ${each} ms`;
  return row(what, 'ms', Math.max(...stalls));
}

/** Ends the leader, which is the first of `places`, and returns a time in ms. */
type Trial = (cluster: Contestant, client: ClientProcess, places: readonly number[]) => Promise<number>;

const failover: Trial = async ({ processes }, client, [leader, ...others]) =>
  (await client.order({ action: 'failover', pid: processes[leader!]!.pid! }, others)) as number;

/** The client starts at the leader, so the stall includes its move to another member. */
const handover: Trial = async ({ processes }, client, places) => {
  await client.order({ action: 'keep-writing', keys: FEW_KEYS, bytes: VALUE_BYTES, depth: IN_FLIGHT }, places);
  await client.order({ action: 'write', depth: 1, ms: LOAD_MS }, places);
  await client.order({ action: 'gap' }, places);
  await stop(processes[places[0]!]!, 'SIGTERM');
  // This returns only once writes succeed again, so the stall is never cut short.
  await client.order({ action: 'write', depth: 1, ms: LOAD_MS }, places);
  return (await client.order({ action: 'gap' }, places)) as number;
};

/** Runs a trial with a new client, and then restarts the old leader and waits until it has caught up. */
async function withLeaderLost(cluster: Contestant, trial: Trial): Promise<number> {
  const { processes } = cluster;
  const leader = await cluster.leader();
  const places = processes.map((_, i) => (leader + i) % processes.length);
  const ms = await withClient(cluster, (client) => trial(cluster, client, places));
  await stop(processes[leader]!);
  processes[leader] = await cluster.start(leader);
  await withClient(cluster, (client) => client.inspect(leader));
  // The other members reconnect to it after a backoff.
  await setTimeout(LOAD_MS);
  return ms;
}

async function withClient<T>(cluster: Contestant, body: (client: ClientProcess) => Promise<T>): Promise<T> {
  await using client = new ClientProcess(cluster);
  return await body(client);
}
