import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';

const root = fileURLToPath(new URL('..', import.meta.url));

/** One project per time budget (DESIGN 10); `test/run.ts` runs them in order and holds the budgets. */
function project(name: string, include: string[], timeoutSeconds: number, exclude: string[] = []) {
  return {
    test: {
      name,
      root,
      include,
      exclude: ['**/node_modules/**', '**/dist/**', ...exclude],
      testTimeout: timeoutSeconds * 1000,
      hookTimeout: timeoutSeconds * 1000,
      // What is waited for comes in milliseconds, but on a busy machine the threads that sign may get none for a second.
      expect: { poll: { timeout: 20_000 } },
      // One process after the other runs all files: half of the time went into loading the same modules for each.
      isolate: false,
      // Node loads TypeScript itself. Through Vite each use of an import is a getter, which costs simulations a third.
      experimental: { viteModuleRunner: false },
      execArgv: [`--import=${new URL('preload.ts', import.meta.url).href}`],
    },
  };
}

/** Each is seconds of simulation: a part of its own, and without the price of measuring coverage. */
const COMPLIANCE = 'packages/mechanisms/*/test/compliance.test.ts';
/** What `npm run docs` writes: tidy holds it, so that a stale page is seen before a commit. */
const GENERATED = 'packages/*/test/generated.test.ts';
/** A real browser against a running cluster. */
const BROWSER = 'packages/api/test/dashboard.test.ts';

export default defineConfig({
  test: {
    root,
    // Vitest leaves one core free for watching. Two cores take three: tests of clusters mostly wait.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    globalSetup: 'test/e2e/shared.ts',
    projects: [
      project('tidy', ['test/tidy/*.test.ts', GENERATED], 60),
      project('unit', ['{packages,registry,installer,deployment}/**/test/*.test.ts'], 120, [
        COMPLIANCE,
        BROWSER,
        GENERATED,
      ]),
      project('sim', [COMPLIANCE, '{packages,test}/**/*.sim.ts'], 240),
      project('attacks', ['test/attacks/*.test.ts'], 120),
      project('crash', ['test/crash/*.test.ts'], 400),
      project('e2e', ['test/e2e/*.test.ts'], 240),
      project('browser', [BROWSER], 120),
      project('chaos', ['test/chaos/*.test.ts'], 240),
      project('compat', ['test/compat/*.test.ts'], 400),
      project('clients', ['test/clients/*.test.ts'], 240),
    ],
    coverage: {
      provider: 'v8',
      reporter: ['text-summary'],
      thresholds: { lines: 85 },
      // Programs' wiring, and code that runs only in other processes, worker threads and confined realms, where it cannot be measured.
      exclude: [
        '**/main.ts',
        '**/worker.ts',
        'packages/host/src/sandbox/prelude/**',
        '**/*-validators.mjs',
        '**/compile-validators.ts',
        // Figures and examples are run as programs; the dashboard runs in a browser.
        'packages/{benchmark,examples}/**',
        'packages/api/src/dashboard/**',
      ],
      include: ['{packages,packages/mechanisms}/*/src/**/*.ts', '{registry,installer}/src/**/*.ts'],
    },
  },
});
