// Implements `npm run planted-bugs`, a mutation test of the simulator's checks. Each planted bug must be caught within
// the limits, and the unmodified code must pass on the same seeds.
import { parseArgs } from 'node:util';
import { mechanismsWithBugs, plantedBugs } from './catalogue.ts';
import { evaluateBugs, searchScenarios, type Verdict } from './evaluate.ts';
import { ledgerOf, writeLedger, type Ledger } from './ledger.ts';
import type { PlantedBug } from './plant.ts';
import { simulationOfMechanism } from '../sim/simulations.ts';

const USAGE = `usage: npm run planted-bugs -- [--mechanism ID]... [options]

  --mechanism ID   mechanism to test, repeatable (default: all that have test/planted-bugs.yaml)
  --bug ID         bug to plant, repeatable (default: all)
  --seeds N        maximum seeds per bug (default: 1000)
  --seconds N      maximum CPU seconds per bug (default: 600)
  --from N         also run the unmodified code in each bug's scenario on a few seeds from N
  --jobs N         number of worker processes (default: 2)
  --ledger         record the results in the mechanism's planted-bugs.ledger.json and in test/planted-bugs/ledger.md

Exits with 0 if every bug is caught and the unmodified code passes on the same seeds, and otherwise with 1. Without
--bug, each of the mechanism's invariants must also be needed: some bug must go undetected when it is disabled.
`;

interface Options {
  readonly mechanisms: readonly string[];
  readonly bugs: readonly string[];
  readonly seeds: number;
  readonly seconds: number;
  readonly from: number | null;
  readonly jobs: number;
  readonly ledger: boolean;
}

function parse(args: readonly string[]): Options | 'help' {
  const { values } = parseArgs({
    args: [...args],
    options: {
      mechanism: { type: 'string', multiple: true },
      bug: { type: 'string', multiple: true },
      seeds: { type: 'string', default: '1000' },
      seconds: { type: 'string', default: '600' },
      from: { type: 'string' },
      jobs: { type: 'string', default: '2' },
      ledger: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return 'help';
  const count = (key: 'seeds' | 'seconds' | 'from' | 'jobs'): number => {
    if (!/^[1-9]\d{0,8}$/.test(values[key] ?? '')) throw new Error(`--${key} must be a positive integer.`);
    return Number(values[key]);
  };
  if (values.ledger && values.bug !== undefined)
    throw new Error('--ledger cannot be combined with --bug, because it records all bugs of a mechanism.');
  return {
    ledger: values.ledger,
    mechanisms: values.mechanism ?? mechanismsWithBugs(),
    bugs: values.bug ?? [],
    seeds: count('seeds'),
    seconds: count('seconds'),
    from: values.from === undefined ? null : count('from'),
    jobs: count('jobs'),
  };
}

function chosen(mechanism: string, ids: readonly string[]): readonly PlantedBug[] {
  const all = plantedBugs(mechanism);
  const unknown = ids.filter((id) => !all.some((bug) => bug.id === id));
  if (unknown.length > 0)
    throw new Error(
      `Mechanism "${mechanism}" has no planted bug ${unknown.join(', ')}. Its bugs are ${all.map((bug) => bug.id).join(', ')}.`,
    );
  return ids.length === 0 ? all : all.filter((bug) => ids.includes(bug.id));
}

async function main(options: Options): Promise<boolean> {
  let good = true;
  for (const mechanism of options.mechanisms) {
    const bugs = chosen(mechanism, options.bugs);
    process.stdout.write(`\n${mechanism}: ${bugs.length} planted bugs\n`);
    const limits = { seeds: options.seeds, cpuSeconds: options.seconds };
    const verdicts = await evaluateBugs(bugs, {
      mechanism,
      limits,
      jobs: options.jobs,
      onFinding: (bug, finding) => process.stdout.write(`  ${row(bug, finding)}\n`),
    });
    const all = options.bugs.length === 0;
    const { invariants = [] } = await simulationOfMechanism(mechanism);
    const names = all ? invariants.map(({ name }) => name) : [];
    const ledger = ledgerOf(mechanism, names, verdicts);
    good = report(ledger, verdicts) && good;
    if (options.ledger) writeLedger(ledger);
    if (options.from !== null) good = (await tryNewSeeds(mechanism, bugs, options.from)) && good;
  }
  return good;
}

async function tryNewSeeds(mechanism: string, bugs: readonly PlantedBug[], from: number): Promise<boolean> {
  // A crash-tolerant mechanism keeps only some of its guarantees under attack. Its own tests check which.
  const { model } = (await simulationOfMechanism(mechanism)).plugin.descriptor.faults;
  const tolerated = bugs.filter(({ run }) => model === 'byzantine' || run.attackers === undefined);
  const violations = await searchScenarios(mechanism, tolerated, from);
  for (const { bug, caught } of violations) {
    const replay = `npm run planted-bugs -- --mechanism ${mechanism} --bug ${bug.id} --from ${caught.seed}`;
    process.stdout.write(`  The unmodified code fails: ${caught.message}\n  replay: ${replay}\n`);
  }
  process.stdout.write(`${mechanism}: ${violations.length} violations in the bugs' scenarios from seed ${from}\n`);
  return violations.length === 0;
}

function row(bug: PlantedBug, finding: Verdict['finding']): string {
  const { caught, seeds, cpuSeconds } = finding;
  const cost = `${String(seeds).padStart(5)} seeds ${cpuSeconds.toFixed(1).padStart(6)} s`;
  if (caught === null) return `${bug.id.padEnd(44)} ${cost}  NOT CAUGHT`;
  const summary = caught.message.split('\n')[0]!;
  return `${bug.id.padEnd(44)} ${cost}  ${caught.check}: ${summary.length > 150 ? `${summary.slice(0, 150)}...` : summary}`;
}

function report(ledger: Ledger, verdicts: readonly Verdict[]): boolean {
  const { mechanism, mutants, caught, medianSeeds, neededChecks, decorative } = ledger;
  const loud = verdicts.filter(({ clean }) => clean !== null);
  for (const { bug, clean } of loud)
    process.stdout.write(`  ${bug.id}: The unmodified code also fails, with seed ${clean!.seed}: ${clean!.message}\n`);
  for (const [check, bug] of Object.entries(neededChecks))
    process.stdout.write(`  Without check "${check}", bug ${bug} goes undetected.\n`);
  for (const { bug, finding, without } of verdicts)
    if (without !== null)
      process.stdout.write(
        `  Without check "${finding.caught!.check}", bug ${bug.id} is caught by "${without.check}".\n`,
      );
  for (const check of decorative) process.stdout.write(`  UNNEEDED: No planted bug needs check "${check}".\n`);
  process.stdout.write(`${mechanism}: ${mutants} planted bugs, ${caught} caught, median ${medianSeeds} seeds\n`);
  return caught === mutants && loud.length === 0 && decorative.length === 0;
}

try {
  const options = parse(process.argv.slice(2));
  if (options === 'help') process.stdout.write(USAGE);
  else process.exitCode = (await main(options)) ? 0 : 1;
} catch (error) {
  process.stderr.write(`planted-bugs: ${(error as Error).message}\n`);
  process.exitCode = 64;
}
