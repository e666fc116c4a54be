/** @file Measures the systems in alternating rounds, and checks each round against the store. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { hasSystemCode } from '@hypersync/base/system-error';
import { cpuSeconds } from '../lab.ts';
import type { Inspected, Load, Measured } from './client-process.ts';
import type { Contestant } from './contestants.ts';
import { entryOf, type Side } from './sides.ts';
import type { Timed } from './timing.ts';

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
  /** The CPU times of the member that took the load, and of one other member. */
  readonly threads: readonly [ThreadTimes, ThreadTimes];
}

/** The rounds of one system. */
export interface Series extends Pick<Side, 'id' | 'name'> {
  readonly rounds: readonly Round[];
}

/** Returns the rounds of each side. A round that warms up comes first, and the order reverses every round. */
export async function inTurns(
  sides: readonly Side[],
  count: number,
  run: (side: Side, isWarmUp: boolean) => Promise<Round>,
): Promise<readonly (Side & Series)[]> {
  const all = sides.map((side) => ({ ...side, rounds: [] as Round[] }));
  for (let i = 0; i <= count; i++)
    for (const side of i % 2 === 0 ? all : all.toReversed()) {
      const round = await run(side, i === 0);
      if (i > 0) side.rounds.push(round);
    }
  return all;
}

/** The indexes of the member that takes the load, and of another member at which the result is checked. */
export interface RoundMembers {
  readonly entry: number;
  readonly other: number;
}

export async function roundMembersOf(side: Side): Promise<RoundMembers> {
  const entry = await entryOf(side);
  return { entry, other: (entry + 1) % side.cluster.processes.length };
}

/**
 * Measures what a load costs the servers.
 * @param check Says what is wrong with the store after the load, or returns null. It should make a linearizable read
 * at the other member, which also waits for a member that lags.
 */
export async function measureRound<Result extends Timed>(
  { name, cluster }: Side,
  { entry, other }: RoundMembers,
  load: () => Promise<Result>,
  check: (result: Result) => Promise<string | null>,
): Promise<Round> {
  const pids = cluster.processes.map(({ pid }) => pid!);
  const [used, atEntry, atOther] = [serverCpu(cluster), threadTimes(pids[entry]!), threadTimes(pids[other]!)];
  const measured = await load();
  const [problem] = await Promise.all([check(measured), setTimeout(SETTLE_MS)]);
  if (problem !== null) throw new Error(`${name}: ${problem}`);
  return {
    rate: measured.rate,
    latencies: measured.latencies,
    clientCpu: measured.cpu,
    serverCpu: serverCpu(cluster) - used,
    threads: [threadTimes(pids[entry]!, atEntry), threadTimes(pids[other]!, atOther)],
  };
}

/** Runs one round of the `cluster` group. */
export async function runRound(side: Side, load: Load): Promise<Round> {
  const { client } = side;
  const members = await roundMembersOf(side);
  await client.order({ action: 'connect', connections: load.connections ?? 1 }, [members.entry]);
  const before = await client.inspect(members.other);
  const check = async (measured: Measured): Promise<string | null> => {
    const after = await client.inspect(members.other, measured.key);
    if (load.action === 'read') return miscount(0, after.revision - before.revision);
    return discrepancy(before, measured, after);
  };
  return measureRound(side, members, () => client.measure(load, members.entry), check);
}

/**
 * Says how the store's new revisions differ from the acknowledged writes, or returns null. Each write makes one
 * revision. A read makes none, whether or not it goes through the log.
 */
export function miscount(writes: number, revisions: number): string | null {
  return writes === revisions ? null : `${writes} writes were acknowledged, but ${revisions} were applied.`;
}

/** Says how the store differs from what a load of writes reports, or returns null. */
export function discrepancy(before: Inspected, { latencies, key, value }: Measured, after: Inspected): string | null {
  const problem = miscount(latencies.length, after.revision - before.revision);
  if (problem !== null) return problem;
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
    } catch (error) {
      // A thread may have exited since the directory was listed.
      if (!hasSystemCode(error, 'ENOENT', 'ESRCH')) throw error;
    }
  }
  return times;
}
