import { durationFlag } from '@hypersync/base/duration-flag';
import {
  compareMechanisms,
  offeredMechanism,
  parseNeeds,
  parseTier,
  recommend,
  tierCovers,
  tierName,
  timeoutsText,
  withTierDefaults,
  type Aspect,
  type Consistency,
  type Recommendation,
} from '@hypersync/manifest';
import { activeCatalog, noteOtherTiers } from '../catalog.ts';
import { integerFlag, usageError, type Context } from '../context.ts';
import { table, wrapLists, type Style } from '../report.ts';

const COLUMN_WIDTH = 32;

/** Compares two or more mechanisms side by side. */
export async function compare(
  context: Context,
  flags: { readonly nodes?: string },
  ids: readonly string[],
): Promise<number> {
  if (new Set(ids).size < 2)
    throw usageError('At least two different mechanisms are required, for example: hypersync compare raft pbft');
  const { report } = context;
  const catalog = activeCatalog(context);
  const mechanisms = ids.map((id) => withTierDefaults(catalog, offeredMechanism(catalog, id)));
  const installed = catalog.tiers.find(({ id }) => id === catalog.installed?.tier)?.mechanisms ?? [];
  if (ids.some((id) => !installed.includes(id))) noteOtherTiers(context, catalog, null);
  const smallest = Math.max(3, ...mechanisms.map(({ profile }) => profile.minNodes));
  const nodes = flags.nodes === undefined ? smallest : integerFlag(flags.nodes, '--nodes');
  const aspects = compareMechanisms(mechanisms, nodes);
  const body = { schemaVersion: 1, kind: 'comparison', nodes, mechanisms: ids, aspects } as const;
  report.result(body, comparisonText(ids, nodes, aspects, report.style));
  return 0;
}

function comparisonText(ids: readonly string[], nodes: number, aspects: readonly Aspect[], style: Style): string {
  const rows = aspects.map(({ title, values }) => [
    title,
    ...values.map(({ text, best }) => (best ? style.green(`${text} *`) : text)),
  ]);
  const better = ids.map((id, i) => {
    const strong = aspects.filter(({ values }) => values[i]?.best).map(({ title }) => title);
    return strong.length === 0 ? `${id} is not the best in any aspect.` : `${id} is the best in: ${strong.join(', ')}.`;
  });
  const head = [`with ${nodes} nodes`, ...ids.map((id) => style.bold(id))];
  return `${table([head, ...rows.flatMap((row) => wrapLists(row, COLUMN_WIDTH))])}\n\n${better.join('\n')}\n(* best value in this row)`;
}

export interface Needs {
  readonly nodes: string;
  readonly consistency: Consistency;
  readonly needs?: string;
  readonly faults: 'crash' | 'byzantine';
  readonly failures: string;
  readonly latency?: string;
  readonly memory?: string;
  readonly cores?: string;
  readonly tier?: string;
}

/** Lists the mechanisms that meet the requirements, cheapest first, and why the others do not. */
export async function recommendation(context: Context, flags: Needs): Promise<number> {
  const { report } = context;
  const amount = (text: string | undefined, flag: string): number | null =>
    text === undefined ? null : integerFlag(text, flag, { most: 1e9 });
  const memory = amount(flags.memory, '--memory');
  const requirements = {
    nodes: integerFlag(flags.nodes, '--nodes'),
    consistency: flags.consistency,
    needs: flags.needs === undefined ? [] : parseNeeds(flags.needs),
    faults: flags.faults,
    failures: integerFlag(flags.failures, '--failures', { least: 0 }),
    roundTripMs:
      flags.latency === undefined ? null : durationFlag(flags.latency, '--latency', { unit: 'ms', bare: 'ms' }),
    memoryBytes: memory === null ? null : memory * 2 ** 20,
    cpuCores: amount(flags.cores, '--cores'),
    tier: flags.tier === undefined ? null : parseTier(flags.tier),
  };
  const catalog = activeCatalog(context);
  noteOtherTiers(context, catalog, null);
  const mechanisms = recommend(catalog, requirements);
  const body = { schemaVersion: 1, kind: 'recommendation', requirements, mechanisms } as const;
  report.result(body, recommendationText(mechanisms, report.style));
  return 0;
}

function recommendationText(mechanisms: readonly Recommendation[], style: Style): string {
  const fit = mechanisms.filter(({ fits }) => fits);
  const others = mechanisms.filter(({ fits }) => !fits);
  const [best, ...alternatives] = fit;
  const nearest = mechanisms.flatMap((one) => nearestLines(one, style));
  const lines =
    best === undefined
      ? ['No mechanism meets all of these requirements.', ...nearest, '', 'What each mechanism lacks:']
      : [
          `${style.green(best.mechanism)}${tierWords(best)}`,
          ...best.reasons.map((reason) => `  ${reason}`),
          ...nearest,
          ...(alternatives.length === 0 ? [] : ['', 'Also suitable:']),
          ...rowsOf(alternatives),
          ...(others.length === 0 ? [] : ['', 'Not suitable:']),
        ];
  const next = best === undefined ? [] : ['', `For details, run: hypersync info ${best.mechanism}`];
  return [...lines, ...rowsOf(others), ...next].join('\n');
}

function nearestLines(nearest: Recommendation, style: Style): readonly string[] {
  const { mechanism, fits, reasons, tier, settings, nearestIn } = nearest;
  if (nearestIn === undefined) return [];
  const choice = `The nearest choice in the ${tierName(nearestIn)} tier is ${style.bold(mechanism)}`;
  if (!fits) return ['', `${choice}, but it:`, ...reasons.map((reason) => `  ${reason}`)];
  const allowsSize = tier !== null && tierCovers(nearestIn, tier);
  const verdict = allowsSize ? 'which also meets the requirements' : 'but that tier allows fewer nodes';
  return ['', `${choice}, ${verdict}.`, ...(settings === undefined ? [] : [`  ${timeoutsText(settings)}`])];
}

function rowsOf(mechanisms: readonly Recommendation[]): readonly string[] {
  const rows = mechanisms.map(({ mechanism, reasons }) => [`  ${mechanism}`, reasons.join('; ')]);
  return rows.length === 0 ? [] : [table(rows)];
}

const tierWords = ({ tier }: Recommendation): string => (tier === null ? '' : ` (tier ${tierName(tier)} and above)`);
