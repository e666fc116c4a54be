// `npm test`: runs the static checks and Vitest, and prints one summary. README.md in this folder lists the arguments.
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { removeTree } from './e2e/harness/shared.ts';
import { COMPILE_CACHE } from './runner/compile-cache.ts';
import { cpuSecondsSoFar } from './runner/cpu-time.ts';
import { createMemoryFolder } from './runner/memory-disk.ts';
import { pathsIn, select, type Selection } from './runner/selection.ts';
import { INTEGRATION_FILES, SUITES } from './runner/suites.ts';
import { progressLine, summarize, type FileReport } from './runner/summary.ts';
import { IS_STRICT } from './strict.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const bin = join(root, 'node_modules', '.bin');

/** Each of the compiler's checkers builds its own copy of the types that it meets. Four nearly double the CPU time. */
const CHECKERS = Math.min(4, Math.ceil(availableParallelism() / 2));

const CHECKS = [
  `tsc -p . --checkers ${CHECKERS}`,
  // The dashboard and the federation view run in a browser and have different globals.
  'tsc -p packages/runtime/api/src/dashboard',
  'tsc -p packages/services/federation/src/view',
  'oxlint --type-aware --deny-warnings',
  'oxfmt --check',
];
const SLOW_CHECKS = ['knip --no-progress --no-config-hints'];
/** The compiler and the linter's type checker are written in Go, and keep most of what they allocate. */
const CHECK_SETTINGS = { GOGC: '400' };

function execute([command = '', ...args]: readonly string[], env: Readonly<Record<string, string>> = {}): boolean {
  const { status } = spawnSync(join(bin, command), args, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: {
      ...(process.stdout.isTTY ? {} : { NO_COLOR: '1' }),
      ...process.env,
      ...env,
      PATH: `${bin}${delimiter}${process.env['PATH'] ?? ''}`,
    },
  });
  return status === 0;
}

function runCheck(command: string, index: number, all: readonly string[]): FileReport {
  const start = performance.now();
  const cpuAtStart = cpuSecondsSoFar();
  const isClean = execute(command.split(' '), CHECK_SETTINGS);
  const times = { seconds: (performance.now() - start) / 1000, cpuSeconds: cpuSecondsSoFar() - cpuAtStart };
  const failures = isClean ? [] : ['see its output above'];
  const report = { suite: 'check', path: command, ...times, passed: isClean ? 1 : 0, failures, skipped: [] };
  process.stdout.write(`${progressLine(report, index + 1, all.length)}\n`);
  return report;
}

function runVitest({ suites, vitestArgs, isQuick }: Selection): readonly FileReport[] {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-test-'));
  const report = join(folder, 'report.json');
  const projects = suites.flatMap((name) => ['--project', name]);
  const hasReporter = vitestArgs.some((arg) => arg.startsWith('--reporter'));
  const reporters = [
    ...(hasReporter ? [] : ['--reporter=./test/runner/progress.ts']),
    '--reporter=./test/runner/reporter.ts',
  ];
  const command = ['vitest', 'run', '--config', 'test/vitest.config.ts', ...projects, ...reporters, ...vitestArgs];
  // The compile cache would distort coverage. Child processes use it in either case; see preload.ts.
  const cache = vitestArgs.includes('--coverage') ? {} : { NODE_COMPILE_CACHE: COMPILE_CACHE };
  const memoryFolder = isQuick ? createMemoryFolder() : null;
  // Ctrl-C also reaches Vitest. This process outlives it to remove the folders.
  process.once('SIGINT', () => process.exit(130));
  const isClean = execute(command, {
    ...cache,
    // Tests compare paths, and the temporary directory of macOS is behind a symbolic link.
    TMPDIR: memoryFolder ?? realpathSync(tmpdir()),
    HYPERSYNC_REPORT: report,
    HYPERSYNC_TURNS: process.env['HYPERSYNC_TURNS'] ?? join(folder, 'turns'),
    HYPERSYNC_QUICK: isQuick ? '1' : '0',
  });
  if (memoryFolder !== null) removeTree(memoryFolder);
  const files = existsSync(report) ? (JSON.parse(readFileSync(report, 'utf8')) as FileReport[]) : [];
  rmSync(folder, { recursive: true, force: true });
  if (isClean || files.some(({ failures }) => failures.length > 0)) return files;
  // No file matched, the coverage threshold was missed, or an error occurred outside of any test.
  const nothing = { seconds: 0, cpuSeconds: 0, passed: 0, skipped: [] };
  return [...files, { suite: 'vitest', path: 'vitest', failures: ['see above'], ...nothing }];
}

const selection = select(process.argv.slice(2), IS_STRICT);
const paths = pathsIn(selection.vitestArgs);
// Vitest takes these as substrings, so a typo would run other tests or silently none.
const unknown = paths.filter((path) => !existsSync(resolve(root, path)));
if (unknown.length > 0) {
  const suites = ['all', 'check', ...SUITES.map(({ name }) => name)].join(', ');
  process.stderr.write(`npm test: there is no path or suite ${unknown.join(', ')}. The suites are ${suites}.\n`);
  process.exit(64);
}
const commands = selection.isQuick ? CHECKS : [...CHECKS, ...SLOW_CHECKS];
const checks = selection.hasChecks ? commands.map(runCheck) : [];
const tests = selection.suites.length > 0 ? runVitest(selection) : [];
const { text, isSuccess } = summarize([...checks, ...tests], IS_STRICT);
const integrationFiles = globSync(
  paths.map((path) => join(path, INTEGRATION_FILES)),
  { cwd: root, exclude: ['**/node_modules/**'] },
);
if (selection.isQuick) process.stdout.write('\nSlow tests were left out. To run those too, run: npm test -- all\n');
if ((selection.isAll || integrationFiles.length > 0) && !selection.suites.includes('integration'))
  process.stdout.write(
    '\nTests that need outside programs were left out. To run those, add the argument "integration".\n',
  );
process.stdout.write(text);
process.exitCode = isSuccess ? 0 : 1;
