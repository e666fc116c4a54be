// Implements `npm run sim`, which simulates many seeds and checks each mechanism's guarantee and invariants. A seed
// determines the cluster size, the faults, the attackers and whether the epoch is sealed.
import { parseArgs } from 'node:util';
import {
  campaignRun,
  runCampaign,
  simulate,
  unmet,
  type CampaignTotals,
  type ComplianceOptions,
} from '@hypersync/testkit/consensus';
import { campaign, hashOf, Simulators } from './campaign.ts';
import { isComplete, ledgerOf, seedLedgers } from './ledger.ts';
import { simulatedMechanisms, simulationOfMechanism } from './simulations.ts';

const USAGE = `usage: npm run sim -- [--mechanism ID]... [options]

  --mechanism ID  mechanism to simulate, repeatable (default: all)
  --seeds N       number of seeds (default: 1000)
  --from N        first seed (default: 1)
  --jobs N        number of worker processes (default: 2)
  --hash-only     print only the mechanism, seeds and hash of all traces, to compare machines or Node versions
  --ledger        record the results in the mechanism's simulation.ledger.json and in test/sim/ledger.md
  --check         replay only the first recorded seed, and exit with 1 if its trace differs from the recorded one

Exits with 0 if no violation is found. A search of 500 or more seeds must also reach every fault kind and coverage
goal, with its own seeds or else with the recorded ones. A violation is reported with a shrunk execution trace and a
command that replays it.
`;

/** A search with at least this many seeds fails if it misses a fault kind or a coverage goal. */
const COVERAGE_FROM = 500;
/** How many of the recorded seeds are searched at a time for a missing goal. */
const RECORDED_STEP = 50;

interface Options {
  readonly mechanisms: readonly string[];
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
  readonly hashOnly: boolean;
  readonly ledger: boolean;
  readonly check: boolean;
}

function parse(args: readonly string[]): Options | 'help' {
  const { values } = parseArgs({
    args: [...args],
    options: {
      mechanism: { type: 'string', multiple: true },
      seeds: { type: 'string', default: '1000' },
      from: { type: 'string', default: '1' },
      jobs: { type: 'string', default: '2' },
      'hash-only': { type: 'boolean', default: false },
      ledger: { type: 'boolean', default: false },
      check: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return 'help';
  const count = (key: 'seeds' | 'from' | 'jobs'): number => {
    if (!/^[1-9]\d{0,8}$/.test(values[key])) throw new Error(`--${key} must be a positive integer.`);
    return Number(values[key]);
  };
  return {
    mechanisms: values.mechanism ?? simulatedMechanisms(),
    from: count('from'),
    seeds: count('seeds'),
    jobs: count('jobs'),
    hashOnly: values['hash-only'],
    ledger: values.ledger,
    check: values.check,
  };
}

async function search(mechanism: string, options: Options, simulators: Simulators): Promise<boolean> {
  const { from, seeds, hashOnly } = options;
  const simulation = await simulationOfMechanism(mechanism);
  const start = performance.now();
  const onProgress = (done: number): void => {
    if (!hashOnly && process.stderr.isTTY) process.stderr.write(`\r${mechanism}: ${done} of ${seeds} seeds`);
  };
  const totals = await campaign(simulators, { mechanism, from, seeds, onProgress });
  if (!hashOnly && process.stderr.isTTY) process.stderr.write('\r\u001b[K');
  reportViolation(simulation, totals);
  if (hashOnly) {
    process.stdout.write(`${mechanism} ${from}..${from + seeds - 1} ${hashOf(totals)}\n`);
    return true;
  }
  printTotals(mechanism, from, totals, (performance.now() - start) / 1000);
  let missing: readonly string[] = unmet(simulation, totals);
  if (seeds >= COVERAGE_FROM && !options.ledger) missing = await missedByRecordedSeeds(simulation, missing, simulators);
  if (missing.length > 0) process.stdout.write(`  never reached: ${missing.join(', ')}\n`);
  const rejected = missing.length > 0 && seeds >= COVERAGE_FROM;
  if (rejected)
    process.stdout.write(
      `  FAILED: A search of ${COVERAGE_FROM} or more seeds must reach every fault kind and coverage goal.\n`,
    );
  if (options.ledger && !rejected) seedLedgers.write(mechanism, ledgerOf(mechanism, from, totals));
  return !rejected;
}

/** Replays the seed that failed, if there is one, and throws the report of its violation. */
function reportViolation(simulation: ComplianceOptions, { broken }: CampaignTotals): void {
  if (broken === null) return;
  const { id } = simulation.plugin.descriptor;
  const replay = (seed: number): string => `npm run sim -- --mechanism ${id} --from ${seed} --seeds 1`;
  simulate({ ...campaignRun(simulation, broken.seed).options, replay });
  throw new Error(
    `Seed ${broken.seed} failed in a worker process but passed when replayed: ${broken.violation.message}`,
  );
}

/**
 * Returns those of the goals that the recorded seeds miss too. Some goals are reached once in a thousand runs, so new
 * seeds can miss them by chance. The recorded seeds miss one only if the code has changed.
 */
async function missedByRecordedSeeds(
  simulation: ComplianceOptions,
  goals: readonly string[],
  simulators: Simulators,
): Promise<readonly string[]> {
  const mechanism = simulation.plugin.descriptor.id;
  const ledger = seedLedgers.read(mechanism);
  if (ledger === null || goals.length === 0) return goals;
  process.stdout.write(`  searching the recorded seeds for: ${goals.join(', ')}\n`);
  let missing = goals;
  for (let from = ledger.from; from < ledger.from + ledger.seeds && missing.length > 0; from += RECORDED_STEP) {
    const totals = await campaign(simulators, { mechanism, from, seeds: RECORDED_STEP });
    reportViolation(simulation, totals);
    const missed = unmet(simulation, totals);
    missing = missing.filter((goal) => missed.includes(goal));
  }
  return missing;
}

/** Reports a violation as a failure of one mechanism, so that the others are still searched. */
function failOnViolation(error: unknown): false {
  if ((error as { readonly code?: string }).code !== 'HS-2102') throw error;
  process.stderr.write(`sim: ${(error as Error).message}\n`);
  return false;
}

/** Reports whether the recorded results are of today's protocol code, by replaying the first recorded seed. */
async function checkRecord(mechanism: string): Promise<boolean> {
  const ledger = seedLedgers.read(mechanism);
  const simulation = await simulationOfMechanism(mechanism);
  const { hashes } = runCampaign(simulation, ledger?.from ?? 1, 1);
  const isCurrent = ledger !== null && hashes[0] === ledger.first && isComplete(simulation, ledger);
  const remedy = `Rerun npm run sim, explore, fuzz and planted-bugs, each with -- --mechanism ${mechanism} --ledger.`;
  process.stdout.write(`${mechanism}: The record is ${isCurrent ? 'current.' : `out of date. ${remedy}`}\n`);
  return isCurrent;
}

function printTotals(mechanism: string, from: number, totals: CampaignTotals, seconds: number): void {
  const counts = (all: Readonly<Record<string, number>>): string =>
    Object.entries(all)
      .map(([name, count]) => `${name} ${count.toLocaleString('en')}`)
      .join(', ');
  const { seeds, events, decisions, acknowledged } = totals;
  const rate = Math.round(events / seconds).toLocaleString('en');
  const numbers = [events, decisions, acknowledged].map((one) => one.toLocaleString('en'));
  process.stdout.write(
    [
      `${mechanism}: seeds ${from} to ${from + seeds - 1}, no violations`,
      `  ${numbers[0]} events, ${numbers[1]} decisions, ${numbers[2]} acknowledged; ${seconds.toFixed(1)} s, ${rate} events/s`,
      `  runs per fault mix: ${counts(totals.mixes)}`,
      `  faults: ${counts(totals.faults)}`,
      `  runs per coverage goal: ${counts(totals.coverage)}`,
      `  hash of all traces: ${hashOf(totals)}`,
      '',
    ].join('\n'),
  );
}

try {
  const options = parse(process.argv.slice(2));
  if (options === 'help') process.stdout.write(USAGE);
  else {
    using simulators = new Simulators(options.jobs);
    for (const mechanism of options.mechanisms) {
      const hasPassed = await (options.check
        ? checkRecord(mechanism)
        : search(mechanism, options, simulators).catch(failOnViolation));
      if (!hasPassed) process.exitCode = 1;
    }
  }
} catch (error) {
  process.stderr.write(`sim: ${(error as Error).message}\n`);
  process.exitCode = 64;
}
