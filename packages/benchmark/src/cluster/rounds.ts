/** @file Measures the systems in alternating rounds, and checks each round against the store. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { cpuSeconds } from '../lab.ts';
import type { Inspected, Load, Measured } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { entryOf, type Side } from './sides.ts';

/**
 * The pause after a load. Work that a system defers, such as etcd's commit every 100 ms, then counts toward its own CPU
 * time and does not slow the next system.
 */
const SETTLE_MS = 150;

/** CPU times in µs, by the name of the thread. */
export type ThreadTimes = Readonly<Record<string, number>>;

/** One load on one system. CPU times are totals in µs. */
export interface Round {
  readonly rate: number;
  readonly latencies: Float64Array;
  readonly clientCpu: number;
  readonly serverCpu: number;
  /** Of the member that took the load, and of one other. */
  readonly threads: readonly [ThreadTimes, ThreadTimes];
}

/** Returns the rounds of each side. A shorter round warms up first, and the order reverses every round. */
export async function inTurns(
  sides: readonly Side[],
  load: Load,
  count: number,
): Promise<ReadonlyMap<Side, readonly Round[]>> {
  const rounds = new Map(sides.map((side) => [side, [] as Round[]]));
  for (let i = 0; i <= count; i++)
    for (const side of i % 2 === 0 ? sides : sides.toReversed()) {
      const round = await runRound(side, i === 0 ? { ...load, ms: load.ms / 2 } : load);
      if (i > 0) rounds.get(side)!.push(round);
    }
  return rounds;
}

export async function runRound(side: Side, load: Load): Promise<Round> {
  const { client, cluster } = side;
  const pids = cluster.processes.map(({ pid }) => pid!);
  const entry = await entryOf(side);
  const other = (entry + 1) % pids.length;
  await client.order({ action: 'connect', connections: load.connections ?? 1 }, [entry]);
  const before = await client.inspect(other);
  const [used, atEntry, atOther] = [serverCpu(cluster), threadTimes(pids[entry]!), threadTimes(pids[other]!)];
  const measured = await client.measure(load, entry);
  // This read also waits for a member that lags.
  const [after] = await Promise.all([client.inspect(other, measured.key), setTimeout(SETTLE_MS)]);
  const problem = load.action === 'read' ? null : discrepancy(before, measured, after);
  if (problem !== null) throw new Error(`${side.name}: ${problem}`);
  return {
    rate: measured.rate,
    latencies: measured.latencies,
    clientCpu: measured.cpu,
    serverCpu: serverCpu(cluster) - used,
    threads: [threadTimes(pids[entry]!, atEntry), threadTimes(pids[other]!, atOther)],
  };
}

/** Says how the store differs from what a load of writes reports, or returns null. Each write makes one revision. */
export function discrepancy(before: Inspected, { latencies, key, value }: Measured, after: Inspected): string | null {
  const applied = after.revision - before.revision;
  if (applied !== latencies.length) return `${latencies.length} writes were acknowledged, but ${applied} were applied.`;
  if (after.value === undefined || Buffer.compare(after.value, value) !== 0)
    return `The key ${key} does not have the value that was written.`;
  return null;
}

/** Returns the CPU time of all members so far, in µs. */
export function serverCpu({ processes }: Contestant): number {
  return 1e6 * processes.reduce((sum, { pid }) => sum + cpuSeconds(pid!), 0);
}

/** Returns the CPU time of a process's threads since an earlier reading. */
function threadTimes(pid: number, since: ThreadTimes = {}): ThreadTimes {
  const times: Record<string, number> = {};
  for (const task of readdirSync(`/proc/${pid}/task`)) {
    const read = (file: string): string => readFileSync(`/proc/${pid}/task/${task}/${file}`, 'utf8');
    try {
      const name = read('comm').trim();
      times[name] = (times[name] ?? -(since[name] ?? 0)) + Number.parseInt(read('schedstat'), 10) / 1000;
    } catch {
      // The thread has exited.
    }
  }
  return times;
}
