/** @file Measures how long writes stall when the leader is killed or stopped. */
import { setTimeout } from 'node:timers/promises';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { ClientProcess, FEW_KEYS, VALUE_BYTES } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { stop } from './processes.ts';
import { row } from './report.ts';
import type { Side } from './sides.ts';
import { isComparedWith } from './systems.ts';

const IN_FLIGHT = 16;
/** The duration of the load before and after an orderly stop. */
const LOAD_MS = 1000;
/**
 * The number of writes per member after the kill. Each write needs a new block, so every member gets several turns as a
 * rotating leader.
 */
const ROTATIONS = 3;
/** The time in which a cluster finishes the rounds that follow its last write. */
const QUIET_MS = 300;
const PBFT_FAILOVER_MS = 300;

/** Measures the longest pause of writes at another member after SIGKILL of the leader. */
export async function failoverRows(sides: readonly Side[], trials: number): Promise<readonly BenchmarkRow[]> {
  const delays = new Map(sides.map((side) => [side, [] as number[]]));
  for (let trial = 0; trial < trials; trial++)
    for (const [{ name, cluster }, results] of delays) {
      console.error(`bench: killing the leader of ${name}`);
      results.push(await withLeaderLost(cluster, failover));
    }
  return [...delays].flatMap(([{ id, name }, mine]) => {
    const each = mine.map((ms) => ms.toFixed(0)).join(', ');
    const what = `longest write pause after SIGKILL of the leader: ${name}, median of ${each} ms`;
    const limit = { words: `at most ${PBFT_FAILOVER_MS} ms`, met: median(mine) <= PBFT_FAILOVER_MS };
    const plain = { ...row(what, 'ms', median(mine)), budget: id === 'pbft' ? limit : null };
    const compared = [...delays]
      .filter(([other]) => isComparedWith(id, other.id))
      .map(([other, theirs]) => {
        const peer = { name: other.name, value: median(theirs), ratio: pairedRatio(mine, theirs) };
        const hasBudget = id === 'raft' && other.id === 'etcd-tls';
        return { ...plain, peer, budget: hasBudget ? { words: 'half of etcd', met: peer.ratio <= 0.5 } : plain.budget };
      });
    return compared.length > 0 ? compared : [plain];
  });
}

/** Measures the longest time without an acknowledged write while the leader stops after SIGTERM. */
export async function handoverRow({ name, cluster }: Side, trials: number): Promise<BenchmarkRow> {
  const stalls: number[] = [];
  for (let trial = 0; trial < trials; trial++) stalls.push(await withLeaderLost(cluster, handover));
  const each = stalls.map((ms) => ms.toFixed(0)).join(', ');
  const what = `longest write stall after SIGTERM of the leader, ${IN_FLIGHT} in flight: ${name}, worst of ${each} ms`;
  return row(what, 'ms', Math.max(...stalls));
}

/** A trial stops the leader, and returns the leader's index and the measured pause in ms. */
type Trial = (cluster: Contestant, client: ClientProcess) => Promise<{ readonly leader: number; readonly ms: number }>;

/**
 * Kills the leader. A request can make a rotating leadership move on, so the client first connects to all members, and
 * the leader is determined once the cluster is idle again.
 */
const failover: Trial = async (cluster, client) => {
  const { processes } = cluster;
  for (const memberIndex of processes.keys()) await client.order({ action: 'write', depth: 1, ms: 0 }, [memberIndex]);
  await setTimeout(QUIET_MS);
  const leader = await cluster.leader();
  const order = { action: 'failover', pid: processes[leader]!.pid!, writes: ROTATIONS * processes.length } as const;
  return { leader, ms: (await client.order(order, [(leader + 1) % processes.length])) as number };
};

/** Stops the leader with SIGTERM. The client starts at the leader, so the stall includes the client's failover. */
const handover: Trial = async (cluster, client) => {
  const { processes } = cluster;
  const leader = await cluster.leader();
  const memberIndexes = processes.map((_, i) => (leader + i) % processes.length);
  await client.order({ action: 'keep-writing', keys: FEW_KEYS, bytes: VALUE_BYTES, depth: IN_FLIGHT }, memberIndexes);
  await client.order({ action: 'write', depth: 1, ms: LOAD_MS }, memberIndexes);
  await client.order({ action: 'gap' }, memberIndexes);
  await stop(processes[leader]!, 'SIGTERM');
  // This returns only once writes succeed again, so the stall is never cut short.
  await client.order({ action: 'write', depth: 1, ms: LOAD_MS }, memberIndexes);
  return { leader, ms: (await client.order({ action: 'gap' }, memberIndexes)) as number };
};

/** Runs a trial with a new client, and then restarts the old leader and waits until it has caught up. */
async function withLeaderLost(cluster: Contestant, trial: Trial): Promise<number> {
  const { processes } = cluster;
  const { leader, ms } = await withClient(cluster, (client) => trial(cluster, client));
  await stop(processes[leader]!);
  processes[leader] = await cluster.start(leader);
  await withClient(cluster, (client) => client.inspect(leader));
  // The other members reconnect to the restarted member after a backoff.
  await setTimeout(LOAD_MS);
  return ms;
}

async function withClient<T>(cluster: Contestant, body: (client: ClientProcess) => Promise<T>): Promise<T> {
  await using client = new ClientProcess(cluster);
  return await body(client);
}
