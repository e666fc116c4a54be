import { assertOptions } from '@hypersync/base/options';
import type { Guarantee } from '@hypersync/interface';
import { wantedCoverage } from '../simulator/coverage.ts';
import { runSimulation } from '../simulator/simulate.ts';
import type { Violation } from '../simulator/failures/violation.ts';
import { campaignRun, possibleFaults } from './campaign.ts';
import { COMPLIANCE_OPTIONS, type ComplianceOptions } from './options.ts';

/**
 * The totals of a campaign, which is a series of runs with consecutive seeds. Serializable, so that worker processes
 * can return it.
 */
export interface CampaignTotals {
  readonly seeds: number;
  readonly events: number;
  readonly messages: number;
  readonly messageBytes: number;
  readonly decisions: number;
  readonly acknowledged: number;
  /** Number of injections per fault kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** Number of runs that reached each coverage goal. */
  readonly coverage: Readonly<Record<string, number>>;
  /** Number of runs per fault mix (including its attacker) and per variation. */
  readonly mixes: Readonly<Record<string, number>>;
  /** The trace hash of each seed, in order. */
  readonly hashes: readonly string[];
  /** The first seed with a violation, at which the campaign stopped. */
  readonly broken: { readonly seed: number; readonly mix: string; readonly violation: Violation } | null;
}

/**
 * Runs `seeds` consecutive seeds starting at `from`, each configured by `campaignRun`. Stops at the first violation.
 */
export function runCampaign<G extends Guarantee>(
  options: ComplianceOptions<G>,
  from: number,
  seeds: number,
): CampaignTotals {
  assertOptions('runCampaign', options, COMPLIANCE_OPTIONS);
  let totals = EMPTY_TOTALS;
  const watched = { ...options, sometimes: options.sometimes ?? [] };
  for (let seed = from; seed < from + seeds && totals.broken === null; seed++) {
    const { mix, variation, options: run } = campaignRun(watched, seed);
    const report = runSimulation(run);
    totals = addTotals(totals, {
      ...report,
      seeds: 1,
      coverage: Object.fromEntries(Object.entries(report.coverage).map(([name, count]) => [name, Math.min(count, 1)])),
      mixes: Object.fromEntries([mix, ...variation].map((name) => [name, 1])),
      hashes: [report.hash],
      broken:
        report.violation === null ? null : { seed, mix: [mix, ...variation].join(', '), violation: report.violation },
    });
  }
  return totals;
}

const EMPTY_TOTALS: CampaignTotals = {
  seeds: 0,
  events: 0,
  messages: 0,
  messageBytes: 0,
  decisions: 0,
  acknowledged: 0,
  faults: {},
  coverage: {},
  mixes: {},
  hashes: [],
  broken: null,
};

/** Combines the totals of two parts of a campaign, where `b` follows `a`. */
export function addTotals(a: CampaignTotals, b: CampaignTotals): CampaignTotals {
  return {
    seeds: a.seeds + b.seeds,
    events: a.events + b.events,
    messages: a.messages + b.messages,
    messageBytes: a.messageBytes + b.messageBytes,
    decisions: a.decisions + b.decisions,
    acknowledged: a.acknowledged + b.acknowledged,
    faults: addCounts(a.faults, b.faults),
    coverage: addCounts(a.coverage, b.coverage),
    mixes: addCounts(a.mixes, b.mixes),
    hashes: [...a.hashes, ...b.hashes],
    broken: a.broken ?? b.broken,
  };
}

type Counts = Readonly<Record<string, number>>;

function addCounts(a: Counts, b: Counts): Counts {
  const sum: Record<string, number> = { ...a };
  for (const [name, count] of Object.entries(b)) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}

/**
 * Lists the fault kinds and coverage goals that a campaign never reached. A long campaign fails if there are any,
 * because it has not tested them.
 */
export function unmet(options: ComplianceOptions, totals: CampaignTotals): string[] {
  assertOptions('unmet', options, COMPLIANCE_OPTIONS);
  const { descriptor } = options.plugin;
  const wanted = wantedCoverage(descriptor, options.sometimes ?? []);
  return [
    ...possibleFaults(options).filter((kind) => (totals.faults[kind] ?? 0) === 0),
    ...['lost-writes'].filter((kind) => (totals.faults[kind] ?? 0) === 0),
    ...wanted.filter((name) => (totals.coverage[name] ?? 0) === 0),
  ];
}
