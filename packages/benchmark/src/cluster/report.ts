/** @file Turns the rounds of the `cluster` group into rows. */
import { pairedRatio } from '../paired.ts';
import { median, percentile, type BenchmarkRow } from '../result.ts';
import { VALUE_BYTES } from './client-process.ts';
import { ETCD_SYSTEMS, type Scenario, type System, type Targets } from './plan.ts';
import type { Round } from './rounds.ts';

/** Row labels by Linux thread name. */
const THREADS = { MainThread: 'main thread', WorkerThread: 'plugin', V8Worker: 'GC and JIT', 'libuv-worker': 'disk' };

/** The rounds of one system. */
export interface Series {
  readonly id: System;
  readonly name: string;
  readonly rounds: readonly Round[];
}

export function row(what: string, unit: string, value: number): BenchmarkRow {
  return { group: 'cluster', what, unit, ours: value, peer: null, budget: null };
}

/** Whether the system `id` is compared with `peer`. */
export function isComparedWith(id: System, peer: System): boolean {
  if (id in ETCD_SYSTEMS || id.endsWith('/baseline')) return false;
  return peer in ETCD_SYSTEMS || peer === `${id}/baseline`;
}

/** Returns one row with the rate and the costs of each system, and then one for each comparison. */
export function scenarioRows(scenario: Scenario, all: readonly Series[]): readonly BenchmarkRow[] {
  const title = titleOf(scenario);
  const ratesOf = ({ rounds }: Series): readonly number[] => rounds.map(({ rate }) => rate);
  const costs = all.map((one) => row(`${title}: ${one.name}, ${costsOf(one.rounds)}`, '/s', median(ratesOf(one))));
  const comparisons = all.flatMap((one) =>
    all
      .filter(({ id }) => isComparedWith(one.id, id))
      .map((other) => {
        const [mine, theirs] = [ratesOf(one), ratesOf(other)];
        const peer = { name: other.name, value: median(theirs), ratio: pairedRatio(mine, theirs) };
        const budget = budgetOf(scenario.targets[one.id]?.[other.id as keyof Targets], median(mine), peer.ratio);
        return { ...row(`${title}: ${one.name} against ${other.name}`, '/s', median(mine)), peer, budget };
      }),
  );
  return [...costs, ...comparisons];
}

/** Breaks down the CPU time per request of a HyperSync cluster by thread. */
export function threadRows(scenario: Scenario, { name, rounds }: Series): readonly BenchmarkRow[] {
  return ['leader', 'follower'].map((role, i) => {
    const parts = Object.entries(THREADS).map(
      ([thread, label]) => `${label} ${perRequest(rounds, ({ threads }) => threads[i]![thread] ?? 0).toFixed(1)}`,
    );
    const total = perRequest(rounds, ({ threads }) => sum(Object.values(threads[i]!)));
    return row(`${titleOf(scenario)}: ${name}, ${role}'s CPU: ${parts.join(', ')}`, 'µs', total);
  });
}

export function titleOf({ action, depth, connections, keys }: Scenario): string {
  const what = action === 'read' ? 'linearizable reads' : `${action}s of ${VALUE_BYTES} B`;
  const load = connections > 1 ? `${connections} connections` : `${depth} in flight`;
  return `${what}, ${load}, ${keys.toLocaleString('en-US')} keys`;
}

/** These cover all rounds together, because a median would hide work that happens in few rounds, such as snapshots. */
function costsOf(rounds: readonly Round[]): string {
  const latencies = rounds.flatMap((round) => Array.from(round.latencies));
  const servers = perRequest(rounds, ({ serverCpu }) => serverCpu).toFixed(0);
  const client = perRequest(rounds, ({ clientCpu }) => clientCpu).toFixed(0);
  return `p99 ${percentile(latencies, 0.99).toFixed(1)} ms, CPU of servers ${servers} µs, of client ${client} µs`;
}

function budgetOf(target: Targets[keyof Targets], rate: number, ratio: number): BenchmarkRow['budget'] {
  if (target === undefined) return null;
  const alternative = target.rate === undefined ? '' : `, or ${target.rate.toLocaleString('en-US')} /s`;
  const met = ratio >= target.ratio || rate >= (target.rate ?? Infinity);
  return { words: `at least ${target.ratio}${alternative}`, met };
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

function perRequest(rounds: readonly Round[], cost: (round: Round) => number): number {
  return sum(rounds.map(cost)) / sum(rounds.map(({ latencies }) => latencies.length));
}
