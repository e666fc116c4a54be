/**
 * One row of results. `ours` and `peer.value` are medians in `unit`. `peer.ratio` is the median per-round ratio of ours
 * to the peer's.
 */
export interface BenchmarkRow {
  readonly group: string;
  readonly what: string;
  readonly unit: string;
  readonly ours: number;
  readonly peer: { readonly name: string; readonly value: number; readonly ratio: number } | null;
  /** The performance target and whether it was met, or null if the row has none. */
  readonly budget: { readonly words: string; readonly met: boolean } | null;
}

/** Returns NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  if (sorted.length === 0) return Number.NaN;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** Returns the smallest value that at least this fraction of the values do not exceed. */
export function percentile(values: ArrayLike<number>, fraction: number): number {
  return Float64Array.from(values).sort()[Math.ceil(fraction * values.length) - 1] ?? Number.NaN;
}

/**
 * Comparison systems that may not be installed, named as in the rows. Without one, its ratios and budgets are omitted.
 */
const OPTIONAL_PEERS = [
  { group: 'raft', name: "etcd's library", how: "install Debian's golang-go and golang-etcd-server-dev" },
  { group: 'agents', name: 'raw NATS', how: "install Debian's nats-server" },
  {
    group: 'cluster',
    name: 'etcd with TLS',
    how: "install Debian's etcd-server, and include etcd-tls if you set BENCH_CLUSTER_SYSTEMS",
  },
  {
    group: 'applications',
    name: 'etcd with TLS',
    how: "install Debian's etcd-server, and include etcd-tls if you set BENCH_APPLICATIONS_SYSTEMS",
  },
  {
    group: 'large-values',
    name: 'etcd with TLS',
    how: "install Debian's etcd-server, and include etcd-tls if you set BENCH_LARGE_VALUES_SYSTEMS",
  },
  { group: 'state', name: 'etcd', how: "install Debian's etcd-server" },
  {
    group: 'pbft',
    name: 'BFT-SMaRt',
    how: 'build github.com/bft-smart/library, and set BFT_SMART_HOME to a directory that has its config/, and the library and its dependencies in jars/',
  },
];

/** Renders the results as a table, followed by the missed budgets and the comparisons that were skipped. */
export function renderTable(rows: readonly BenchmarkRow[]): string {
  const head = ['what', 'ours', 'peer', 'ratio', 'budget', ''];
  const body = rows.map((row) => [
    `${row.group}: ${row.what}`,
    figure(row.ours, row.unit),
    row.peer === null ? '' : `${row.peer.name} ${figure(row.peer.value, row.unit)}`,
    row.peer === null ? '' : row.peer.ratio.toFixed(2),
    row.budget?.words ?? '',
    verdictOf(row),
  ]);
  const widths = head.map((title, column) =>
    Math.max(title.length, ...body.map((cells) => cells[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  const missed = rows.filter((row) => row.budget?.met === false);
  const verdict =
    missed.length === 0
      ? 'Every budget in the table is met.'
      : `Budgets not met: ${missed.map((row) => `${row.group}: ${row.what}`).join('; ')}.`;
  const table = [line(head), line(widths.map((width) => '-'.repeat(width))), ...body.map(line)];
  return [...table, '', verdict, ...notRun(rows), ''].join('\n');
}

function verdictOf({ budget }: BenchmarkRow): string {
  if (budget === null) return '';
  return budget.met ? 'met' : 'NOT MET';
}

function notRun(rows: readonly BenchmarkRow[]): string[] {
  return OPTIONAL_PEERS.filter(({ group, name }) => {
    const measured = rows.filter((row) => row.group === group);
    return measured.length > 0 && !measured.some(({ peer }) => peer?.name === name);
  }).map(
    ({ group, name, how }) => `Not run: ${name}, so the ${group} group has no comparison with it. To run it, ${how}.`,
  );
}

function figure(value: number, unit: string): string {
  const digits = value >= 1000 ? 0 : value >= 10 ? 1 : 3;
  return `${value.toLocaleString('en-US', { maximumFractionDigits: digits })} ${unit}`;
}
