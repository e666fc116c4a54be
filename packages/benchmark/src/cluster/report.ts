/** @file Turns the rounds of the `cluster` group into rows. */
import { pairedRatio } from '../paired.ts';
import { median, percentile, type BenchmarkRow } from '../result.ts';
import { VALUE_BYTES } from './client-process.ts';
import type { Scenario, Targets } from './plan.ts';
import type { Round, Series } from './rounds.ts';
import { isComparedWith, MECHANISMS, type System } from './systems.ts';

/** Row labels by Linux thread name. */
const THREADS = { MainThread: 'main thread', WorkerThread: 'plugin', V8Worker: 'GC and JIT', 'libuv-worker': 'disk' };

/** Returns a row of the `cluster` group without a peer or a budget. */
export function row(what: string, unit: string, value: number): BenchmarkRow {
  return { group: 'cluster', what, unit, ours: value, peer: null, budget: null };
}

/** Returns one row with the rate and the costs of each system, and then one for each comparison. */
export function scenarioRows(scenario: Scenario, all: readonly Series[]): readonly BenchmarkRow[] {
  const title = titleOf(scenario);
  // The reads of every other mechanism are also given as a share of Raft's rate.
  const isShareOfRaft = (id: System, peer: System): boolean =>
    scenario.action === 'read' && peer === 'raft' && id !== 'raft' && id in MECHANISMS;
  const comparisons = all.flatMap((one) =>
    all
      .filter(({ id }) => isComparedWith(one.id, id) || isShareOfRaft(one.id, id))
      .map((other) => {
        const compared = rateComparison(title, one, other);
        return {
          ...compared,
          budget: budgetOf(scenario.targets[one.id]?.[other.id], compared.ours, compared.peer.ratio),
        };
      }),
  );
  return [...all.map((one) => costRow(title, one)), ...comparisons];
}

const ratesOf = ({ rounds }: Series): readonly number[] => rounds.map(({ rate }) => rate);

/** Returns the rate of a system, with its latency and CPU times in the description. */
export function costRow(title: string, series: Series): BenchmarkRow {
  const { p99, servers, client } = costsOf(series);
  const micros = (time: number): string => `${Number(time.toFixed(time < 100 ? 1 : 0))} µs`;
  const costs = `p99 ${p99.toFixed(1)} ms, CPU of servers ${micros(servers)}, of client ${micros(client)}`;
  return row(`${title}: ${series.name}, ${costs}`, '/s', median(ratesOf(series)));
}

/** Returns a row that compares the rates of two systems, round by round. */
export function rateComparison(
  title: string,
  one: Series,
  other: Series,
): BenchmarkRow & { readonly peer: NonNullable<BenchmarkRow['peer']> } {
  const [mine, theirs] = [ratesOf(one), ratesOf(other)];
  const peer = { name: other.name, value: median(theirs), ratio: pairedRatio(mine, theirs) };
  return { ...row(`${title}: ${one.name} against ${other.name}`, '/s', median(mine)), peer };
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

/** Describes a load in the words with which its rows start. */
export function titleOf({ action, depth, connections, keys }: Scenario): string {
  const what = action === 'read' ? 'linearizable reads' : `${action}s of ${VALUE_BYTES} B`;
  const load = connections > 1 ? `${connections} connections` : `${depth} in flight`;
  return `${what}, ${load}, ${keys.toLocaleString('en-US')} keys`;
}

/**
 * Returns the p99 latency in ms and the CPU times per operation in µs. These cover all rounds together, because a
 * median would hide work that happens in few rounds, such as snapshots.
 */
export function costsOf({ rounds }: Series): Record<'p99' | 'servers' | 'client', number> {
  const latencies = rounds.flatMap((round) => Array.from(round.latencies));
  return {
    p99: percentile(latencies, 0.99),
    servers: perRequest(rounds, ({ serverCpu }) => serverCpu),
    client: perRequest(rounds, ({ clientCpu }) => clientCpu),
  };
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
