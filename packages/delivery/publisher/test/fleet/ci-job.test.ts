// @module-tag slow
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { parseLicenseKeys } from '@hypersync/entitlement';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { freePort } from '../../../../runtime/network/src/primitives/free-port.ts';
import { listLicenses } from '../../src/index.ts';
import { ownCheckout } from '../../src/own-checkout.ts';
import { readHistory } from '../../src/releases/history.ts';
import { DAY } from '../../src/tree/tuf-author.ts';
import { writeFacts } from '../../src/workspace.ts';
import { git, GIT_ENV, PROGRAM } from '../licenses/clones.ts';
import { runSigning } from '../run-cli.ts';
import { collectingVendor, reportAfter, storeReport } from './rollout-vendor.ts';

type Variables = Readonly<Record<string, string | undefined>>;

interface Job {
  readonly env: Variables;
  readonly steps: readonly { readonly run?: string; readonly if?: string; readonly env?: Variables }[];
}

const read = (path: string): string => readFileSync(join(ownCheckout(), path), 'utf8');
const WORKFLOW = parse(read('deployment/registry/publish.yaml')) as {
  readonly on: { readonly schedule: readonly { readonly cron: string }[] };
  readonly jobs: { readonly publish: Job };
};
const [DAILY, FREQUENT] = WORKFLOW.on.schedule.map(({ cron }) => cron);
const LOCK = 'refs/heads/publish-lock';

/** Runs a script as the runners' `shell: bash` does. */
function bash(script: string, cwd: string, env: Variables, onOutput = (_text: string) => {}) {
  return new Promise<{ readonly code: number; readonly log: string }>((resolve) => {
    const child = execFile('bash', ['-eo', 'pipefail', '-c', script], { cwd, env }, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode ?? 1, log: stdout + stderr }),
    );
    child.stdin!.end();
    child.stdout!.on('data', onOutput);
  });
}

/** Evaluates the workflow's expressions, whose operators mean the same in JavaScript. */
function evaluate(variables: Variables | undefined, contexts: object): Variables {
  const value = (text = ''): string =>
    text.replaceAll(/\$\{\{(.*?)\}\}/g, (_, code: string) => String(runInNewContext(code, { ...contexts }) ?? ''));
  return Object.fromEntries(Object.entries(variables ?? {}).map(([name, text]) => [name, value(text)]));
}

/** Puts a vendor with a rollout into a repository, by the manual's steps. */
async function vendorInGit() {
  const vendor = await collectingVendor();
  const { box, workspace, clock } = vendor;
  await runSigning(vendor, 'license', 'issue', '--customer', 'Globex', '--tier', 'basic');
  const [origin, tool] = [join(box, 'origin.git'), join(box, 'tool')];
  writeFacts(workspace.directory, { ...workspace, registry: `http://127.0.0.1:${await freePort()}` });
  git(box, 'init', '--bare', '--initial-branch', 'main', origin);
  mkdirSync(tool);
  const toyBuild = `[ "$1" != build ] || { shift; set -- build --source '${vendor.checkout}' "$@"; }`;
  writeFileSync(
    join(tool, 'hyper-publish'),
    PROGRAM.replace('\n', () => `\n${toyBuild}\n`),
    { mode: 0o755 },
  );
  writeFileSync(join(tool, 'package.json'), '{"name":"hyper-publish","version":"1.0.0","bin":"hyper-publish"}');
  writeFileSync(join(tool, 'sleep'), '#!/bin/sh\nexec /bin/sleep 0.2\n', { mode: 0o755 });
  const base = (): Variables => ({
    PATH: GIT_ENV.PATH,
    HOME: box,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(box, 'cache'),
    NOW: String(clock.now()),
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
  });
  const byHand = (script: string, cwd: string, env: Variables = {}) =>
    bash(script, cwd, { ...GIT_ENV, ...base(), PATH: `${tool}:${GIT_ENV.PATH}`, WORKSPACE_REPO: origin, ...env });
  const setUp = /^```sh\n([^]*?)^```/m.exec(read('packages/docs/publishing/ci.md'))![1]!;
  expect(await byHand(setUp, workspace.directory, { HYPERSYNC_PACKAGE: ownCheckout() })).toMatchObject({ code: 0 });
  const secrets = {
    HYPER_PUBLISH_PACKAGE: tool,
    VENDOR_KEYS: readFileSync(join(box, 'vendor-keys.txt'), 'utf8'),
    VENDOR_PASSPHRASE: vendor.passphrase.reveal(),
  };
  const pull = (): string => git(workspace.directory, 'pull', '--ff-only', origin, 'main');

  /** Runs the workflow's steps in a fresh clone. `task` is the inputs of a manual run, or a schedule. */
  async function run(
    task: Variables | string | undefined,
    options: { id?: string; env?: Variables; onOutput?: (text: string) => void } = {},
  ) {
    const temp = mkdtempSync(join(box, 'runner-'));
    const [clone, pathFile] = [join(temp, 'clone'), join(box, 'path')];
    git(temp, 'clone', '--depth', '1', `file://${origin}`, clone);
    const contexts = {
      secrets,
      vars: { REPORTS: join(workspace.directory, 'reports') },
      inputs: typeof task === 'object' ? task : {},
      github: { actor: 'ada', event: typeof task === 'string' ? { schedule: task } : {} },
    };
    const runner = { CI: 'true', RUNNER_TEMP: temp, GITHUB_PATH: pathFile, GITHUB_RUN_ID: options.id ?? temp };
    const job = WORKFLOW.jobs.publish;
    let [code, log] = [0, ''];
    for (const step of job.steps) {
      if (step.run === undefined || (code !== 0 && step.if !== 'always()')) continue;
      // npm is slow to start, so later jobs use the first one's installation.
      if (step.run.startsWith('npm install') && existsSync(pathFile)) continue;
      const added = existsSync(pathFile) ? `${readFileSync(pathFile, 'utf8').trim()}:${tool}:` : '';
      const env = { ...base(), ...runner, ...evaluate({ ...job.env, ...step.env }, contexts), ...options.env };
      const result = await bash(step.run, clone, { ...env, PATH: `${added}${GIT_ENV.PATH}` }, options.onOutput);
      [code, log] = [code || result.code, log + result.log];
    }
    expect(existsSync(join(clone, 'keys'))).toBe(false);
    expect(log).not.toContain(secrets.VENDOR_PASSPHRASE);
    pull();
    return { code, log };
  }
  const succeed = async (...args: Parameters<typeof run>): Promise<void> => {
    const { code, log } = await run(...args);
    expect(code, log).toBe(0);
  };
  return { vendor, origin, secrets, run, succeed, byHand, pull };
}

it('no step has an expression in its script', () => {
  expect(WORKFLOW.jobs.publish.steps.filter(({ run }) => run?.includes('${{'))).toEqual([]);
});

it('the workflow releases after a failed push, rolls out, recalls and renews', { timeout: 240_000 }, async () => {
  const { vendor, origin, secrets, run, succeed, byHand, pull } = await vendorInGit();
  const { workspace, clock, box } = vendor;
  const release = { task: 'release', subject: 'gossip crdt', version: '7.0.0', name: '2030.7', channel: 'beta' };
  const before = readHistory(workspace).releases.length;
  // The server accepts the lock and then fails, so the lock stays too.
  const [hook, used] = [join(origin, 'hooks/pre-receive'), join(box, 'pushed')];
  writeFileSync(hook, `#!/bin/sh\nmkdir '${used}'\n`, { mode: 0o755 });
  expect((await run(release, { id: '1' })).code).not.toBe(0);
  expect(readHistory(workspace).releases).toHaveLength(before);
  rmSync(hook);

  // A recall waits for that lock instead of being dropped, and runs when the repeated job has ended.
  const reason = 'slow "$(touch pasted)" `exit 1`';
  const waiting = Promise.withResolvers<void>();
  const onOutput = (text: string): void => {
    if (text.includes('Waiting for run 1')) waiting.resolve();
  };
  const recall = succeed({ task: 'recall', subject: 'crdt@7.0.0', level: 'warn', reason }, { onOutput });
  await Promise.race([waiting.promise, recall]);
  await succeed(release, { id: '1' });
  await recall;
  expect((await vendor.client()).revocations.yanked).toMatchObject([{ version: '7.0.0', reason }]);

  await succeed({ task: 'abort' });
  const fixed = readHistory(workspace).channels['beta']!.release;
  await succeed({ task: 'rollout', subject: String(fixed), percent: '10' });
  expect(readHistory(workspace).channels['stable']?.rollout).toMatchObject({ release: fixed, percent: 10 });

  clock.set(clock.now() + 20 * DAY);
  await succeed(DAILY);
  await succeed({ task: 'renew-license', subject: 'Globex' });
  const renewed = listLicenses(workspace).find(({ renews }) => renews)!;
  // This is the job that the manual of 0.5.0 showed.
  const script = `git clone "$WORKSPACE_REPO" workspace && cd workspace
    printf '%s' "$VENDOR_KEYS" | base64 -d | tar -xzf -
    printf '%s\\n' "$VENDOR_PASSPHRASE" | hyper-publish license revoke ${renewed.terms.serial} --passphrase-stdin
    git add --all; git diff --cached --quiet || git commit --message Revoke; git push`;
  expect(await byHand(script, mkdtempSync(join(box, 'runner-')), secrets)).toMatchObject({ code: 0 });
  pull();
  const keys = parseLicenseKeys((await vendor.client()).licenseKeys, 'license-keys.json');
  expect(keys.revokedSerials).toContain(renewed.terms.serial);
  expect(git(origin, 'log', '--format=%an %s')).toContain('ada renew-metadata');
  expect(git(origin, 'for-each-ref', LOCK)).toBe('');
  for (const secret of ['PRIVATE KEY', secrets.VENDOR_PASSPHRASE]) expect(git(origin, 'log', '-S', secret)).toBe('');
});

it('a failed job saves what it has published, but not what it has only built', { timeout: 120_000 }, async () => {
  const { vendor, origin, run } = await vendorInGit();
  const { workspace } = vendor;
  // A runner died with the lock long ago.
  const stale = `git update-ref ${LOCK} $(GIT_COMMITTER_DATE=2020-01-01T00:00:00Z git commit-tree -m 'run 0' main^{tree})`;
  await bash(stale, origin, GIT_ENV);
  for (const customer of ['Globex', 'Initech']) storeReport(vendor, customer, reportAfter(1, 'rolled-back'));
  const halted = await run(FREQUENT, { env: { HYPERSYNC_NOTIFY_COMMAND: 'exit 3' } });
  expect(halted).toEqual({ code: 69, log: expect.stringContaining('HS-1787') });
  expect(readHistory(workspace).channels['stable']?.rollout?.paused).toBe(true);
  expect(git(workspace.directory, 'ls-files')).toContain('fleet-halts.json');

  expect((await run({ task: 'release', subject: 'gossip', version: '7.0.0', name: '7' })).code).toBe(64);
  expect(git(workspace.directory, 'ls-files')).not.toContain('7.0.0');

  const mirror = { name: 'down', address: `http://127.0.0.1:${await freePort()}`, tier: 'core', allowAnonymous: true };
  writeFileSync(join(workspace.directory, 'mirrors.json'), JSON.stringify({ mirrors: [mirror] }));
  git(workspace.directory, 'add', 'mirrors.json');
  git(workspace.directory, 'commit', '--message', 'Add a mirror');
  git(workspace.directory, 'push', origin, 'main');
  const behind = await run({ task: 'release', subject: 'gossip', version: '7.0.1', channel: 'beta' });
  expect([behind.code === 0, behind.log]).toEqual([false, expect.stringMatching(/error HS-[^]*\bdown\b/)]);
  expect(git(workspace.directory, 'ls-files')).toMatch(/^builds\/.*7\.0\.1\.json$[^]*^tree\/.*7\.0\.1\.tgz$/m);
  expect(await run({ task: 'renew-metadata', level: 'warn' })).toEqual({
    code: 64,
    log: expect.stringContaining('takes no level'),
  });
});
