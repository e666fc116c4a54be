import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { runToCompletion } from '../harness/process.ts';
import { select } from '../runner/selection.ts';
import { SUITES } from '../runner/suites.ts';
import { read } from './source-files.ts';

/** Loads the jobs with stand-ins that install nothing, and that print each call of npm instead of running it. */
const DRY_RUN = `
  set -euo pipefail
  source .ci/tools.sh
  source .ci/jobs.sh
  for name in $(compgen -A function install_) build_pkcs11_binding actionlint npx; do eval "$name() { :; }"; done
  npm() { echo "npm $*"; return "\${NPM_STATUS:-0}"; }
`;

async function dryRun(command: string, settings = {}) {
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  const env = { PATH: process.env['PATH'] ?? '', HOME: '/nonexistent', ...settings };
  const { code, stdout, stderr } = await runToCompletion('bash', ['-c', DRY_RUN + command], { cwd, env });
  expect(stderr).toBe('');
  return { code, lines: stdout.trim().split('\n') };
}

const jobsOf = async (list: string) => (await dryRun(`printf '%s\\n' "\${${list}[@]}"`)).lines;

it.each([
  ['JOBS', 'ci.yaml', 'ci'],
  ['LONG_JOBS', 'scheduled.yaml', 'long'],
])('the %s of .ci/run exist, and %s runs exactly those', async (list, workflow, name) => {
  const jobs = await jobsOf(list);
  expect(parse(read(`.github/workflows/${workflow}`)).jobs[name].strategy.matrix.job).toEqual(jobs);
  for (const job of jobs) expect(await dryRun(`start_job ${job}`)).toMatchObject({ code: 0 });
});

it('the jobs for each change run the checks and every suite, with the slow tests', async () => {
  const { lines } = await dryRun('for job in "${JOBS[@]}"; do start_job "$job"; done');
  const calls = lines.filter((line) => line.startsWith('npm test '));
  const runs = calls.map((call) => select(call.split(' -- ')[1]!.split(' '), true));
  const argumentsFor = (suite: string) =>
    runs.filter(({ suites }) => suites.includes(suite)).map(({ vitestArgs }) => vitestArgs);
  // Each suite runs once, without arguments that would select only some of its files.
  for (const { name } of SUITES) expect(argumentsFor(name), name).toEqual([[]]);
  expect(runs.filter(({ hasChecks }) => hasChecks)).toHaveLength(1);
  expect(runs.filter(({ isQuick }) => isQuick)).toEqual([]);
});

it('a full run has every job in exactly one lane', async () => {
  const lanes = [...read('.ci/run').matchAll(/^ +run_(?:background_)?lane (.+) &$/gm)].flatMap(([, jobs]) =>
    jobs!.split(' '),
  );
  expect(lanes.sort()).toEqual((await jobsOf('JOBS')).sort());
});

describe('a scheduled job', () => {
  it.each(['searches', 'planted-bugs', 'lifecycle', 'chaos', 'life'])(
    '%s takes a new seed, which repeats the run',
    async (job) => {
      const first = await dryRun(`start_job ${job}`);
      const second = await dryRun(`start_job ${job}`);
      expect(second.lines.slice(1, -1)).not.toEqual(first.lines.slice(1, -1));

      const [, seed] = /HYPERSYNC_FIRST_SEED=(\d+) \.ci\/run /.exec(first.lines[0]!)!;
      expect(await dryRun(`start_job ${job}`, { HYPERSYNC_FIRST_SEED: seed })).toEqual(first);
    },
  );

  it('ends with the command that repeats it when it fails', async () => {
    const { code, lines } = await dryRun('start_job samples', { HYPERSYNC_FIRST_SEED: '7', NPM_STATUS: '3' });
    expect(code).toBe(3);
    expect(lines.at(-1)).toBe('To repeat this run: HYPERSYNC_FIRST_SEED=7 .ci/run samples');
  });
});

it('the workflows use no version of an action that needs Node.js 20, which GitHub’s runners have dropped', () => {
  const first: Record<string, number> = {
    'actions/checkout': 5,
    'actions/setup-node': 5,
    'mamba-org/setup-micromamba': 3,
  };
  const text = ['ci', 'job', 'scheduled'].map((name) => read(`.github/workflows/${name}.yaml`)).join('');
  const used = [...text.matchAll(/uses: ([\w/-]+)@v(\d+)/g)];
  expect(used.length).toBeGreaterThan(0);
  expect(used.filter(([, name, major]) => !(Number(major) >= first[name!]!)).map(([line]) => line)).toEqual([]);
});
