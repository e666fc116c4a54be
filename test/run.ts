// `npm test`: every check and every test, in the order in which a failure is cheapest to hear of, each with its share of
// time. `npm test -- unit attacks` runs only those parts. Ends with one line that machines count.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { watchPace } from './pace.ts';
import type { FileReport } from './reporter.ts';
import { IS_STRICT } from './strict.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const bin = join(root, 'node_modules', '.bin');

/** The promise of DESIGN 10 for the whole: ten minutes on two cores, in CPU seconds, which other work on the machine does not stretch. */
const WHOLE = 2 * 600;
/** Above the promise it is said; this much above it, at the pace of a usual machine, it is a fault. */
const WHOLE_LATE = 2;

interface Part {
  readonly name: string;
  /** Its share of the time: seconds of wall time on two cores (DESIGN 10). */
  readonly share: number;
  readonly what: string;
  /** Too slow for a plain `npm test`. It runs with HYPERSYNC_STRICT=1, or when it is named. */
  readonly isStrictOnly?: true;
}

interface Counts {
  readonly passed: number;
  /** What failed, by name: said again at the end, where it is looked for. */
  readonly failures: readonly string[];
  readonly skipped: readonly string[];
}

const UNIT: Part = { name: 'unit', share: 100, what: 'every room by itself' };

/** Stages run one after the other, the parts of one at once: several of them mostly wait. */
const STAGES: readonly (readonly Part[])[] = [
  [{ name: 'check', share: 15, what: 'types, lint, format, dead code' }],
  [{ name: 'tidy', share: 5, what: 'the rules of the house' }],
  // Not beside e2e and chaos: when they give this machine another address, Chromium drops the requests that it has queued.
  [
    { name: 'attacks', share: 30, what: 'the attack list, one row one test' },
    { name: 'browser', share: 20, what: 'the dashboard in Chromium' },
  ],
  IS_STRICT ? [UNIT] : [],
  [
    ...(IS_STRICT ? [] : [UNIT]),
    { name: 'crash', share: 100, what: 'killed at every file-system operation' },
    { name: 'sim', share: 130, what: 'mechanisms under seeded faults' },
    { name: 'e2e', share: 100, what: 'real processes, the vendor’s bundle' },
    { name: 'chaos', share: 60, what: 'hosts that die and lose their network, under load' },
    { name: 'clients', share: 40, what: 'stock npm, pnpm and Verdaccio' },
  ],
  [{ name: 'compat', share: 240, what: 'compatibility with every released commit', isStrictOnly: true }],
];

/** Waits for the network while the checks run; a test that comes sooner, or where this fails, fetches them itself and says so. */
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
      // of the time of the stage so much as its files took of their time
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
  // a threshold that is not met, or an error that belongs to no file
  const failures = ['something outside of a test (coverage, or an error): see above'];
  return [...files, { part: first.name, seconds: 0, passed: 0, failures, skipped: [] }];
}

function runChecks(): Counts {
  const commands: readonly (readonly string[])[] = [
    ['tsc', '-p', '.'],
    // What runs in a browser has other globals.
    ['tsc', '-p', 'packages/api/src/dashboard'],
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
    // a log is read without colours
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
    process.stderr.write(`npm test: no part ${unknown.join(', ')}; there are ${names.join(', ')}.\n`);
    return 64;
  }
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-test-'));
  const isSelected = ({ name, isStrictOnly }: Part): boolean =>
    wanted.length === 0 ? IS_STRICT || isStrictOnly !== true : wanted.includes(name);
  const stages = STAGES.map((parts) => parts.filter(isSelected));
  if (wanted.length === 0) fetchClients();
  const slowness = watchPace();
  const rows = stages.filter((parts) => parts.length > 0).flatMap((parts) => runStage(parts, folder));
  rmSync(folder, { recursive: true, force: true });
  return report(rows, slowness());
}

/** CPU seconds of all processes that ended below this one, their own children included; 0 where the system does not say. */
function cpuOfChildren(): number {
  if (process.platform !== 'linux') return 0;
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

function report(rows: readonly Row[], slowness: number): number {
  process.stdout.write('\npart      seconds   share  passed  failed  skipped\n');
  for (const { part, seconds, passed, failures, skipped } of rows) {
    const cells = [seconds.toFixed(1), part.share, passed, failures.length, skipped.length];
    const line = cells.map((cell) => String(cell).padStart(7)).join(' ');
    process.stdout.write(`${part.name.padEnd(9)} ${line}${seconds > part.share ? '  over its share' : ''}\n`);
  }
  const skipped = rows.flatMap((row) => row.skipped);
  const failures = rows.flatMap((row) => row.failures);
  for (const name of skipped) process.stdout.write(`skipped: ${name}\n`);
  const spent = cpuOfChildren();
  process.stdout.write(`all together: ${Math.round(performance.now() / 1000)} s, ${Math.round(spent)} s of CPU`);
  process.stdout.write(spent > WHOLE ? `, more than ${WHOLE}\n` : '\n');
  if (slowness > 1)
    process.stdout.write(`this machine took ${slowness.toFixed(2)} times as long as a usual one for a fixed task\n`);
  if (spent / slowness > WHOLE_LATE * WHOLE) failures.push('the time is over');
  if (IS_STRICT && skipped.length > 0) failures.push('skips are not allowed here (HYPERSYNC_STRICT=1)');
  for (const name of failures) process.stdout.write(`failed: ${name}\n`);
  const passed = rows.reduce((sum, row) => sum + row.passed, 0);
  process.stdout.write(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped\n`);
  return failures.length === 0 ? 0 : 1;
}

process.exit(main(process.argv.slice(2)));
