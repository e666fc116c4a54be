// Runs every check and test for `npm test`, cheapest first, and compares each part with its time budget. `npm test --
// unit attacks` runs only those parts. The last line of output is a machine-readable count.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { watchPace } from './pace.ts';
import type { FileReport } from './reporter.ts';
import { IS_STRICT, REAL_ENGINE_TEST } from './strict.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const bin = join(root, 'node_modules', '.bin');

/**
 * The budget for a whole run on two cores: ten minutes, or twenty with the slow suites of strict mode. It is in CPU
 * seconds so that other load does not count.
 */
const CPU_BUDGET = 2 * (IS_STRICT ? 1200 : 600);
/** A run that exceeds its budget prints a warning. It fails at this multiple, adjusted for the machine's speed. */
const FAILING_MULTIPLE = 2;

interface Part {
  readonly name: string;
  /** The part's time budget, in seconds of wall time on two cores. */
  readonly budget: number;
  readonly what: string;
  /** Too slow for a plain `npm test`. It runs with HYPERSYNC_STRICT=1, or when it is named. */
  readonly isStrictOnly?: true;
}

interface Counts {
  readonly passed: number;
  /** The names of the failed tests. They are repeated at the end of the output. */
  readonly failures: readonly string[];
  readonly skipped: FileReport['skipped'];
}

const UNIT: Part = { name: 'unit', budget: 100, what: 'each package on its own' };

/** Stages run in sequence. The parts of one stage run concurrently, because several of them mostly wait. */
const STAGES: readonly (readonly Part[])[] = [
  [{ name: 'check', budget: 15, what: 'types, lint, format, dead code' }],
  [{ name: 'tidy', budget: 5, what: 'repository rules' }],
  // These must not overlap with e2e and chaos, which add network addresses. Chromium then drops its queued requests.
  [
    { name: 'attacks', budget: 30, what: 'the attack catalog' },
    { name: 'browser', budget: 20, what: 'the dashboard in Chromium' },
  ],
  IS_STRICT ? [UNIT] : [],
  [
    ...(IS_STRICT ? [] : [UNIT]),
    { name: 'crash', budget: 100, what: 'killed at every file-system operation', isStrictOnly: true },
    { name: 'sim', budget: 130, what: 'mechanisms under seeded faults' },
    { name: 'e2e', budget: 100, what: 'real processes with a vendor’s installer' },
    { name: 'chaos', budget: 60, what: 'crashes and partitions under load', isStrictOnly: true },
    { name: 'clients', budget: 40, what: 'stock npm, pnpm and Verdaccio', isStrictOnly: true },
  ],
  [{ name: 'compat', budget: 240, what: 'compatibility with every released commit', isStrictOnly: true }],
];

/** Downloads the third-party clients while the checks run. If this is late or fails, the tests download them. */
function fetchClients(): void {
  spawn(process.execPath, [join(root, 'test/clients/tools.ts')], { cwd: root, stdio: 'ignore' }).on('error', () => {});
}

interface Row extends Counts {
  readonly part: Part;
  readonly seconds: number;
}

function runStage(parts: readonly Part[], folder: string): Row[] {
  for (const { name, what } of parts) process.stdout.write(`\n== ${name}: ${what}`);
  process.stdout.write('\n');
  const start = performance.now();
  const checks = parts[0]?.name === 'check' ? runChecks() : null;
  const files = checks === null ? runVitest(parts, folder) : [];
  const seconds = (performance.now() - start) / 1000;
  const all = files.reduce((sum, file) => sum + file.seconds, 0);
  return parts.map((part) => {
    if (checks !== null) return { part, seconds, ...checks };
    const own = files.filter((file) => file.part === part.name);
    return {
      part,
      // Divide the stage's wall time among its parts in proportion to the duration of their files.
      seconds: (seconds * own.reduce((sum, file) => sum + file.seconds, 0)) / Math.max(all, 1e-9),
      passed: own.reduce((sum, file) => sum + file.passed, 0),
      failures: own.flatMap((file) => file.failures),
      skipped: own.flatMap((file) => file.skipped),
    };
  });
}

function runVitest(parts: readonly Part[], folder: string): readonly FileReport[] {
  const [first] = parts as readonly [Part];
  const report = join(folder, `${first.name}.json`);
  const projects = parts.flatMap(({ name }) => ['--project', name]);
  const coverage = IS_STRICT && first === UNIT ? ['--coverage'] : [];
  const reporters = ['--reporter=dot', `--reporter=${fileURLToPath(new URL('reporter.ts', import.meta.url))}`];
  const status = execute(
    'vitest',
    ['run', '--config', 'test/vitest.config.ts', '--passWithNoTests', ...projects, ...coverage, ...reporters],
    { HYPERSYNC_REPORT: report, HYPERSYNC_COMPILED: join(folder, 'compiled') },
  );
  const files = existsSync(report) ? (JSON.parse(readFileSync(report, 'utf8')) as FileReport[]) : [];
  if (status === 0 || files.some(({ failures }) => failures.length > 0)) return files;
  // The run failed without a failing test: a coverage threshold was missed, or an unhandled error occurred.
  const failures = ['something outside of a test (coverage, or an error): see above'];
  return [...files, { part: first.name, seconds: 0, passed: 0, failures, skipped: [] }];
}

function runChecks(): Counts {
  const commands: readonly (readonly string[])[] = [
    ['tsc', '-p', '.'],
    // The dashboard and the federation view run in a browser and have different globals.
    ['tsc', '-p', 'packages/runtime/api/src/dashboard'],
    ['tsc', '-p', 'packages/services/federation/src/view'],
    ['oxlint', '--type-aware', '--deny-warnings'],
    ['oxfmt', '--check'],
    ['knip', '--no-progress'],
  ];
  const failed = commands.filter(([command, ...args]) => execute(command ?? '', args) !== 0);
  return { passed: commands.length - failed.length, failures: failed.map((command) => command.join(' ')), skipped: [] };
}

function execute(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): number {
  const windows = process.platform === 'win32';
  const result = spawnSync(join(bin, windows ? `${command}.cmd` : command), args, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    shell: windows,
    // Disable colors when the output is not a terminal.
    env: {
      ...(process.stdout.isTTY ? {} : { NO_COLOR: '1' }),
      ...process.env,
      ...env,
      PATH: `${bin}${delimiter}${process.env['PATH'] ?? ''}`,
    },
  });
  return result.status ?? 1;
}

function main(wanted: readonly string[]): number {
  const names = STAGES.flat().map((part) => part.name);
  const unknown = wanted.filter((name) => !names.includes(name));
  if (unknown.length > 0) {
    process.stderr.write(`npm test: unknown part ${unknown.join(', ')}. The parts are ${names.join(', ')}.\n`);
    return 64;
  }
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-test-'));
  const isSelected = ({ name, isStrictOnly }: Part): boolean =>
    wanted.length === 0 ? IS_STRICT || isStrictOnly !== true : wanted.includes(name);
  const stages = STAGES.map((parts) => parts.filter(isSelected));
  if (wanted.length === 0 && IS_STRICT) fetchClients();
  const slowness = watchPace();
  const rows = stages.filter((parts) => parts.length > 0).flatMap((parts) => runStage(parts, folder));
  rmSync(folder, { recursive: true, force: true });
  return report(rows, slowness());
}

/** Returns the CPU seconds of all terminated descendant processes, or 0 on systems other than Linux. */
function cpuOfChildren(): number {
  if (process.platform !== 'linux') return 0;
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

function report(rows: readonly Row[], slowness: number): number {
  process.stdout.write('\npart      seconds  budget  passed  failed  skipped\n');
  for (const { part, seconds, passed, failures, skipped } of rows) {
    const cells = [seconds.toFixed(1), part.budget, passed, failures.length, skipped.length];
    const line = cells.map((cell) => String(cell).padStart(7)).join(' ');
    process.stdout.write(`${part.name.padEnd(9)} ${line}${seconds > part.budget ? '  over budget' : ''}\n`);
  }
  const skipped = rows.flatMap((row) => row.skipped);
  const failures = rows.flatMap((row) => row.failures);
  for (const { name, reason } of skipped) process.stdout.write(`skipped: ${name}${reason ? ` (${reason})` : ''}\n`);
  const spent = cpuOfChildren();
  process.stdout.write(`total: ${Math.round(performance.now() / 1000)} s, ${Math.round(spent)} s of CPU`);
  process.stdout.write(spent > CPU_BUDGET ? `, more than ${CPU_BUDGET}\n` : '\n');
  if (slowness > 1)
    process.stdout.write(
      `This machine was ${slowness.toFixed(2)} times slower than a typical one on a fixed workload.\n`,
    );
  if (spent / slowness > FAILING_MULTIPLE * CPU_BUDGET) failures.push('the run exceeded its CPU time limit');
  if (IS_STRICT && skipped.some(({ name }) => name !== REAL_ENGINE_TEST))
    failures.push('skips are not allowed here (HYPERSYNC_STRICT=1)');
  for (const name of failures) process.stdout.write(`failed: ${name}\n`);
  const passed = rows.reduce((sum, row) => sum + row.passed, 0);
  process.stdout.write(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped\n`);
  return failures.length === 0 ? 0 : 1;
}

process.exit(main(process.argv.slice(2)));
