/** @file The test suites. Each is a Vitest project. */
import { IS_LONG } from '../strict.ts';

export interface Suite {
  readonly name: string;
  readonly include: readonly string[];
  readonly exclude?: readonly string[];
  readonly timeoutSeconds: number;
  /** Whether a plain `npm test` runs it. */
  readonly isDefault: boolean;
  /** The files that a plain `npm test` runs instead of `include`, if nearly all of those are slow. */
  readonly quickInclude?: readonly string[];
}

/** Tests that need outside programs. They belong to the `integration` suite, wherever they are. */
export const INTEGRATION_FILES = '**/*.integration.test.ts';

/** Each compliance suite simulates for seconds, so they belong to `sim`. */
const COMPLIANCE = 'packages/mechanisms/*/test/compliance.test.ts';
/** It cannot carry the tag for slow tests, because vendors get a copy of it. */
const KEYED_TEMPLATE = 'packages/sdk/template/keyed/test/compliance.test.ts';
/** These need a folder that `hyper-publish new` has completed, so sdk.test.ts and the tutorials run them. */
const TEMPLATES_IN_SANDBOX = 'packages/sdk/template/**/sandbox.test.ts';
/** A cheap test in the simulated cluster for the examples and for each of its interfaces, and the counts of work. */
const QUICK_SIMULATIONS = [
  'packages/examples/test/*.sim.ts',
  'packages/cli/test/{data/values,upgrade/command}.sim.ts',
  'packages/runtime/api/test/values.sim.ts',
  'packages/runtime/host/test/requests/clients.sim.ts',
  'test/work/counts.sim.ts',
];
/** Checks the output of `npm run docs`. It belongs to `tidy` so that `npm run check` finds a stale page. */
const GENERATED = 'packages/**/test/generated.test.ts';

/** Upgrades real clusters for two minutes and kills their processes, so it belongs to `chaos`. */
const UPGRADES = 'test/e2e/upgrades/cluster.test.ts';
/** Kills members too. */
const LIFE = 'test/e2e/life/life.test.ts';
/** These take several minutes each, so only the scheduled run has them. */
const LONG_UPGRADES = 'test/e2e/upgrades/*.long.test.ts';
/** These install providers and packages and take a tenth of a whole run, so only the scheduled run has them. */
const LONG_INTEGRATION = ['test/e2e/cloud.integration.test.ts', 'test/e2e/package.integration.test.ts'];

/** In `.ci/run`, a suite with a low priority may get only a twentieth of a core for minutes. */
const BACKGROUND_TIMEOUT_SECONDS = 900;

export const SUITES: readonly Suite[] = [
  {
    name: 'tidy',
    include: ['test/tidy/*.test.ts', GENERATED],
    timeoutSeconds: BACKGROUND_TIMEOUT_SECONDS,
    isDefault: true,
  },
  {
    name: 'unit',
    include: ['{packages,registry,installer,deployment}/**/test/**/*.test.ts', 'test/{runner,harness}/*.test.ts'],
    exclude: [COMPLIANCE, KEYED_TEMPLATE, TEMPLATES_IN_SANDBOX, GENERATED],
    timeoutSeconds: 120,
    isDefault: true,
  },
  { name: 'attacks', include: ['test/attacks/*.test.ts'], timeoutSeconds: 120, isDefault: false },
  {
    name: 'sim',
    include: [COMPLIANCE, KEYED_TEMPLATE, '{packages,test}/**/*.sim.ts'],
    quickInclude: [COMPLIANCE, ...QUICK_SIMULATIONS],
    timeoutSeconds: BACKGROUND_TIMEOUT_SECONDS,
    isDefault: true,
  },
  {
    name: 'e2e',
    include: ['test/{e2e,clients}/**/*.test.ts'],
    quickInclude: ['test/e2e/smoke.test.ts'],
    exclude: [UPGRADES, LIFE, LONG_UPGRADES],
    timeoutSeconds: 240,
    isDefault: true,
  },
  { name: 'crash', include: ['test/crash/*.test.ts'], timeoutSeconds: 400, isDefault: false },
  {
    name: 'chaos',
    include: ['test/chaos/**/*.test.ts', UPGRADES, LIFE, ...(IS_LONG ? [LONG_UPGRADES] : [])],
    timeoutSeconds: 240,
    isDefault: false,
  },
  { name: 'compat', include: ['test/compat/**/*.test.ts'], timeoutSeconds: 400, isDefault: false },
  { name: 'tutorials', include: ['test/tutorials/*.test.ts'], timeoutSeconds: 900, isDefault: false },
  { name: 'node-versions', include: ['test/node-versions/*.test.ts'], timeoutSeconds: 600, isDefault: false },
  { name: 'hosts', include: ['test/hosts/*.test.ts'], timeoutSeconds: 900, isDefault: false },
  { name: 'containers', include: ['test/containers/*.test.ts'], timeoutSeconds: 900, isDefault: false },
  {
    name: 'integration',
    include: [INTEGRATION_FILES],
    exclude: IS_LONG ? [] : LONG_INTEGRATION,
    timeoutSeconds: 400,
    isDefault: false,
  },
];
