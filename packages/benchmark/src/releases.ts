/** @file What a long history and 1,000 customers cost a publication and a host's check for upgrades. */
import { withProgram } from './lab.ts';
import { median, type BenchmarkRow } from './result.ts';

/** What `test/e2e/releases/history-lab.ts` prints. */
interface Measurements {
  readonly times: Readonly<Record<'first' | 'second' | 'late', readonly number[]>>;
  readonly bytes: Readonly<Record<'unchanged' | 'rollout' | 'pinned', number>>;
}

const RELEASES = 1000;
const FULL_RELEASES = 2000;
const MAX_CHECK_KB = 100;

export async function releaseRows(): Promise<readonly BenchmarkRow[]> {
  const args = ['test/e2e/releases/history-lab.ts', String(RELEASES)];
  const { times, bytes } = await withProgram(args, async (line) => JSON.parse(line) as Measurements);
  const publication = (name: string, peer: readonly number[], isBudgeted: boolean): BenchmarkRow => {
    const ratio = median(times.late.map((ms, round) => ms / (peer[round] ?? Number.NaN)));
    return {
      group: 'releases',
      what: 'publishing one plugin after 1,000 releases',
      unit: 'ms',
      ours: median(times.late),
      peer: { name, value: median(peer), ratio },
      budget: isBudgeted ? { words: 'at most 2 times', met: ratio <= 2 } : null,
    };
  };
  const check = (what: string, sent: number): BenchmarkRow => ({
    group: 'releases',
    what: `upgrade check, ${what}`,
    unit: 'kB',
    ours: sent / 1000,
    peer: null,
    budget: { words: `under ${MAX_CHECK_KB} kB`, met: sent / 1000 < MAX_CHECK_KB },
  });
  return [
    publication('the first publication', times.first, true),
    publication('a new vendor', times.second, false),
    check('nothing new', bytes.unchanged),
    check('a rollout to 1,000 named customers', bytes.rollout),
    check('the same on a pinned host', bytes.pinned),
    await fullHistoryRow(),
  ];
}

async function fullHistoryRow(): Promise<BenchmarkRow> {
  const args = ['test/e2e/releases/full-history-lab.ts', String(FULL_RELEASES)];
  const { first, late } = await withProgram(
    args,
    async (line) => JSON.parse(line) as Record<'first' | 'late', number[]>,
  );
  const ratio = median(late) / median(first);
  return {
    group: 'releases',
    what: 'CPU time of publishing every package after 2,000 such releases',
    unit: 'ms',
    ours: median(late),
    peer: { name: 'the first publication', value: median(first), ratio },
    budget: { words: 'at most 2 times', met: ratio <= 2 },
  };
}
