/** @file Turns the rounds of the `applications` group into rows. */
import { costRow, costsOf, rateComparison, row } from '../cluster/report.ts';
import type { Series } from '../cluster/rounds.ts';
import { isComparedWith } from '../cluster/systems.ts';
import type { BenchmarkRow } from '../result.ts';

/** Returns one row with the figures of each system, and then the ratios of its rate, CPU times and latency. */
export function comparedRows(title: string, hasCpuBudget: boolean, all: readonly Series[]): readonly BenchmarkRow[] {
  const comparisons = all.flatMap((one) =>
    all.filter(({ id }) => isComparedWith(one.id, id)).flatMap((other) => compare(title, hasCpuBudget, one, other)),
  );
  const rows = [...all.map((one) => costRow(title, one)), ...comparisons];
  return rows.map((one) => ({ ...one, group: 'applications' }));
}

function compare(title: string, hasCpuBudget: boolean, one: Series, other: Series): readonly BenchmarkRow[] {
  const [mine, theirs] = [costsOf(one), costsOf(other)];
  const costComparison = (cost: keyof typeof mine, what: string, unit: string): BenchmarkRow => ({
    ...row(`${title}: ${one.name}, ${what}`, unit, mine[cost]),
    peer: { name: other.name, value: theirs[cost], ratio: mine[cost] / theirs[cost] },
  });
  // The budget applies where only the server differs.
  const hasBudget = hasCpuBudget && one.id === 'raft/etcd-api' && other.id === 'etcd-tls';
  const budget = hasBudget ? { words: 'at most 1', met: mine.servers <= theirs.servers } : null;
  return [
    rateComparison(title, one, other),
    { ...costComparison('servers', 'CPU of servers', 'µs'), budget },
    costComparison('client', 'CPU of client', 'µs'),
    costComparison('p99', 'p99 latency', 'ms'),
  ];
}
