import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { IS_STRICT } from './strict.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Tests that need outside programs. */
const INTEGRATION = '**/*.integration.test.ts';

/** Defines one Vitest project. `test/run.ts` runs the projects in order and checks their time budgets. */
function project(name: string, include: string[], timeoutSeconds: number, exclude: string[] = []) {
  return {
    test: {
      name,
      root,
      include,
      exclude: ['**/node_modules/**', '**/dist/**', ...(name === 'integration' ? [] : [INTEGRATION]), ...exclude],
      tags: [{ name: 'slow', description: 'Too slow for a plain `npm test`.', skip: !IS_STRICT }],
      testTimeout: timeoutSeconds * 1000,
      hookTimeout: timeoutSeconds * 1000,
      // Conditions usually hold within milliseconds, but a busy machine can starve the signing threads for a second.
      expect: { poll: { timeout: 20_000 } },
      // Files share a worker process. With isolation, half of the time went into loading the same modules again.
      isolate: false,
      // Let Node load TypeScript. Vite turns each use of an import into a getter, which slows simulations by a third.
      experimental: { viteModuleRunner: false },
      execArgv: [`--import=${new URL('preload.ts', import.meta.url).href}`],
    },
  };
}

/** Each compliance suite simulates for seconds, so they run with `sim` and without coverage overhead. */
const COMPLIANCE = 'packages/mechanisms/*/test/compliance.test.ts';
/** Checks the output of `npm run docs`. It belongs to `tidy` so that `npm run check` finds a stale page. */
const GENERATED = 'packages/**/test/generated.test.ts';
/** A real browser against a running cluster or forge. */
const BROWSER = 'packages/{runtime/api/test/dashboard,services/federation/test/view}.test.ts';

export default defineConfig({
  test: {
    root,
    // Vitest defaults to one worker fewer than there are cores. Cluster tests mostly wait, so two cores can run three.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    globalSetup: 'test/e2e/harness/shared.ts',
    projects: [
      project('tidy', ['test/tidy/*.test.ts', GENERATED], 60),
      project('unit', ['{packages,registry,installer,deployment}/**/test/**/*.test.ts'], 120, [
        COMPLIANCE,
        BROWSER,
        GENERATED,
      ]),
      project('sim', [COMPLIANCE, '{packages,test}/**/*.sim.ts'], 240),
      project('attacks', ['test/attacks/*.test.ts'], 120),
      project('crash', ['test/crash/*.test.ts'], 400),
      project('e2e', ['test/e2e/**/*.test.ts'], 240),
      project('browser', [BROWSER], 120),
      project('integration', [INTEGRATION], 240),
      project('chaos', ['test/chaos/*.test.ts'], 240),
      project('compat', ['test/compat/*.test.ts'], 400),
      project('clients', ['test/clients/*.test.ts'], 240),
    ],
    coverage: {
      provider: 'v8',
      reporter: ['text-summary'],
      thresholds: { lines: 85 },
      // Exclude entry points, and code that runs only in other processes, worker threads or the sandbox.
      exclude: [
        '**/main.ts',
        '**/worker.ts',
        'packages/runtime/host/src/sandbox/prelude/**',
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
