import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { JsonTestResults } from 'vitest/node';
import type { DirectedTest } from './overrides.ts';
import type { Edit } from './plant.ts';
import type { Finding } from './search.ts';

/** The name under which a directed test appears among the checks. */
export const DIRECTED_TEST = 'directed test';

const VITEST = fileURLToPath(new URL('../../node_modules/vitest/vitest.mjs', import.meta.url));
const CONFIG = fileURLToPath(new URL('../vitest.config.ts', import.meta.url));
const LOAD_HOOK = new URL('load-hook.ts', import.meta.url).href;

/**
 * Runs one test with `bug` planted, or on the unmodified code if it is null. The bug counts as caught
 * only if that test ran and failed, and not if its file failed to load.
 * @throws Unless exactly one test ran.
 */
export function runDirectedTest(test: DirectedTest, bug: Edit | null): Finding {
  const start = performance.now();
  const files = runVitest(test.file, test.name, bug).testResults;
  const ran = files.flatMap((file) => file.assertionResults).filter(({ status }) => /^(passed|failed)$/.test(status));
  const [result] = ran;
  if (result === undefined || ran.length > 1) {
    const details = files.map(({ message }) => message).join('\n');
    throw new Error(`"${test.name}" must select one test in ${test.file}, but ${ran.length} ran.\n${details}`);
  }
  const message = [result.fullName, ...(result.failureMessages ?? [])].join('\n');
  const caught = result.status === 'failed' ? { check: DIRECTED_TEST, message, seed: 1 } : null;
  // Node does not report a child's CPU time, so the elapsed time stands in for it.
  return { caught, seeds: 1, cpuSeconds: (performance.now() - start) / 1000, events: 0 };
}

function runVitest(file: string, name: string, bug: Edit | null): JsonTestResults {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-directed-test-'));
  const report = join(directory, 'report.json');
  const pattern = name.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  const options = ['--config', CONFIG, '-t', pattern, '--reporter=json', `--outputFile=${report}`];
  const env = bug === null ? process.env : { ...process.env, NODE_OPTIONS: nodeOptionsWith(bug) };
  try {
    const { stderr } = spawnSync(process.execPath, [VITEST, 'run', file, ...options], { env, encoding: 'utf8' });
    if (!existsSync(report)) throw new Error(`Vitest wrote no report for ${file}.\n${stderr}`);
    return JSON.parse(readFileSync(report, 'utf8')) as JsonTestResults;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns a value of `NODE_OPTIONS` that plants the bug in a process and its children, such as Vitest's workers. */
function nodeOptionsWith(bug: Edit): string {
  const preload = `import { disableAssertions, plantOnLoad } from ${JSON.stringify(LOAD_HOOK)};
    disableAssertions();
    plantOnLoad(${JSON.stringify(bug)});`;
  return `${process.env['NODE_OPTIONS'] ?? ''} --import=data:text/javascript,${encodeURIComponent(preload)}`;
}
