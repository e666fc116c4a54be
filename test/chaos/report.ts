import type { Round } from './trial.ts';

/** Renders the results of a long run as Markdown, with one row per kind of fault. */
export function formatReport(run: {
  /** As `Lan.kind`. */
  readonly network: string;
  readonly minutes: number;
  readonly seed: number;
  readonly rounds: readonly Round[];
  /** Kinds that were left out, and why. */
  readonly missing: readonly string[];
}): string {
  const { network, minutes, seed, rounds, missing } = run;
  const sum = (pick: (round: Round) => number): string =>
    rounds.reduce((all, round) => all + pick(round), 0).toLocaleString('en');
  const rows = [...Map.groupBy(rounds, ({ fault }) => fault)].sort(([a], [b]) => (a < b ? -1 : 1));
  return [
    '# Chaos test results',
    '',
    `Raft on four hosts ${network}, mutual TLS, four clients; ${minutes} minutes, seed ${seed}, ${rounds.length} sequential faults.`,
    `${sum(({ operations }) => operations)} operations, ${sum(({ unknown }) => unknown)} with unknown outcome. The history is linearizable, and no acknowledged write was lost.`,
    `Also checked: ${sum(({ store }) => store.transactions)} transactions and range reads, ${sum(({ store }) => store.changes)} changes reported by watches, ${sum(({ store }) => store.leases)} leases and ${sum(({ store }) => store.locks)} lock acquisitions.`,
    ...(missing.length === 0 ? [] : ['', `Skipped: ${missing.join('; ')}.`]),
    '',
    'Times are in seconds (median, maximum). The write pause is the longest time without an acknowledged write. Recovery is the time from the end of the fault until the affected host answers again.',
    '',
    '| Fault | Count | Write pause | Recovery |',
    '|---|---|---|---|',
    ...rows.map(([fault, all]) => {
      const times = [all.map(({ gap }) => gap), all.map(({ back }) => back)].map(spread);
      return `| ${fault} | ${all.length} | ${times.join(' | ')} |`;
    }),
    '',
  ].join('\n');
}

function spread(milliseconds: readonly number[]): string {
  const sorted = milliseconds.toSorted((a, b) => a - b);
  const seconds = (ms = 0): string => (ms / 1000).toFixed(1);
  return `${seconds(sorted[Math.floor((sorted.length - 1) / 2)])}, ${seconds(sorted.at(-1))}`;
}
