import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { SHARED_WORKERS } from './runner/pool.ts';
import { LongestFirst } from './runner/sequencer.ts';
import { quickFilesOf } from './runner/quick-files.ts';
import { INTEGRATION_FILES, SUITES, type Suite } from './runner/suites.ts';
import { IS_LONG, IS_QUICK } from './strict.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Enough for as many files as runner/turns.ts usually lets run at once. */
const WORKERS = Number(process.env['HYPERSYNC_WORKERS'] ?? availableParallelism() + 1);
const PRELOAD = `--import=${new URL('runner/preload.ts', import.meta.url).href}`;
/**
 * Tests run much code briefly and allocate many buffers, and the other workers leave no core for V8's helper threads.
 * Fewer full collections and later optimization save about a sixth of their CPU time.
 */
const V8_FLAGS = [
  '--single-threaded',
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=256',
  '--min-semi-space-size=16',
  '--no-memory-reducer',
  '--no-flush-bytecode',
  '--invocation-count-for-turbofan=30000',
];
/** A timeout only ends a test that hangs, so it grows with the samples of the scheduled run. */
const LONG_TIMEOUT_FACTOR = 8;

function project(suite: Suite): TestProjectInlineConfiguration {
  const { name, exclude = [], timeoutSeconds } = suite;
  const include = IS_QUICK ? quickFilesOf(suite) : suite.include;
  const isIntegration = name === 'integration';
  return {
    test: {
      name,
      root,
      include: [...include],
      exclude: ['**/node_modules/**', '**/dist/**', '.*/**', ...(isIntegration ? [] : [INTEGRATION_FILES]), ...exclude],
      tags: [
        { name: 'slow', description: 'A plain `npm test` skips it.', skip: IS_QUICK },
        {
          name: 'linux',
          description: 'It runs a script that is written for Linux.',
          skip: process.platform !== 'linux',
        },
      ],
      // Each compliance test then simulates one seed. Seed 2 has faults in every test that takes any.
      env: IS_QUICK && name === 'sim' ? { HYPERSYNC_SEED: process.env['HYPERSYNC_SEED'] ?? '2' } : {},
      // The e2e and chaos suites add network addresses, which makes Chromium drop its queued requests.
      sequence: { groupOrder: isIntegration ? 2 : 1 },
      maxWorkers: WORKERS,
      testTimeout: timeoutSeconds * 1000 * (IS_LONG ? LONG_TIMEOUT_FACTOR : 1),
      hookTimeout: timeoutSeconds * 1000,
      // Conditions usually hold within milliseconds, but a busy machine can starve the signing threads for a second.
      expect: { poll: { timeout: 20_000 } },
      // Files share a worker process. With isolation, half of the time went into loading the same modules again.
      isolate: false,
      pool: SHARED_WORKERS,
      // Let Node load TypeScript. Vite turns each use of an import into a getter, which slows simulations by a third.
      // No test replaces a module, so Vitest need not parse each file for calls of `vi.mock`.
      experimental: { viteModuleRunner: false, nodeLoader: false },
      runner: 'test/runner/file-runner.ts',
      execArgv: [PRELOAD, ...V8_FLAGS, '--no-turbo-fast-api-calls'],
    },
  };
}

export default defineConfig({
  test: {
    root,
    globalSetup: 'test/e2e/harness/shared.ts',
    sequence: { sequencer: LongestFirst },
    projects: SUITES.map(project),
    coverage: {
      provider: 'v8',
      reporter: ['text-summary'],
      thresholds: { lines: 85 },
      // Exclude entry points, and code that runs only in other processes, worker threads or the sandbox.
      exclude: [
        '**/main.ts',
        '**/worker.ts',
        'packages/runtime/sandbox/src/prelude/**',
        '**/*-validators.mjs',
        '**/compile-validators.ts',
        // Benchmarks and examples run as separate programs, and the dashboard runs in a browser.
        'packages/{benchmark,examples}/**',
        'packages/{runtime/api/src/dashboard,services/federation/src/view,runtime/web/src/browser}/**',
      ],
      include: ['{packages,packages/*}/*/src/**/*.ts', '{registry,installer}/src/**/*.ts'],
    },
  },
});
