// @module-tag slow
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { nodeFileSystem, openStore } from '../../packages/delivery/store/src/index.ts';

const scripts = fileURLToPath(new URL('..', import.meta.url));
let box = '';

beforeEach(() => {
  box = mkdtempSync(join(tmpdir(), 'hypersync deploy '));
  mkdirSync(join(box, 'etc'));
  writeFileSync(join(box, 'etc', 'node.yaml'), 'consensus: {}\n');
  writeFileSync(join(box, 'license.jwt'), 'x.y.z\n');
  // Stands in for hyper-install: writes down how it was called and ends as the test says.
  writeFileSync(
    join(box, 'hyper-install'),
    `#!/bin/sh\nprintf '%s\\n' "$*" >> '${box}/calls'\nexit "\${FAKE_EXIT:-0}"\n`,
  );
  chmodSync(join(box, 'hyper-install'), 0o755);
});
afterEach(() => rmSync(box, { recursive: true, force: true }));

/** As root on a hardened host, whose umask is strict. */
function run(script: string, args: readonly string[], env: Record<string, string> = {}) {
  const common = ['--root', join(box, 'root'), '--installer', join(box, 'hyper-install')];
  const result = spawnSync('sh', ['-c', 'umask 077; exec sh "$@"', 'sh', join(scripts, script), ...args, ...common], {
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });
  const calls = existsSync(join(box, 'calls')) ? readFileSync(join(box, 'calls'), 'utf8').trim().split('\n') : [];
  return { status: result.status, text: result.stderr, calls: calls.map((call) => call.replaceAll(box, 'BOX')) };
}

const backups = (): string[] => {
  const folder = join(box, 'root', 'config-backups');
  return existsSync(folder) ? readdirSync(folder) : [];
};

describe('deploy.sh', () => {
  it('installs the tier and verifies it, without a second self-test', () => {
    const { status, calls } = run('deploy.sh', [
      '--tier',
      'QM Venture',
      '--license',
      join(box, 'license.jwt'),
      '--config-dir',
      join(box, 'etc'),
    ]);
    expect(status).toBe(0);
    expect(calls).toEqual(['--tier QM Venture --root BOX/root --license BOX/license.jwt', 'verify --root BOX/root']);
  });

  it('completes a required step, and then exits with 2', () => {
    writeFileSync(join(box, 'hyper-install'), `#!/bin/sh\necho "$1" >> '${box}/calls'\n[ "$1" != --tier ] || exit 2\n`);
    expect(run('deploy.sh', ['--tier', 'CORE'])).toMatchObject({ status: 2, calls: ['--tier', 'verify'] });
  });

  it('passes an offline bundle to the installer if it is readable', () => {
    const bundle = join(box, 'core.tgz');
    expect(run('deploy.sh', ['--tier', 'CORE', '--offline', bundle])).toMatchObject({ status: 78, calls: [] });
    writeFileSync(bundle, '');
    expect(run('deploy.sh', ['--tier', 'CORE', '--offline', bundle])).toMatchObject({
      status: 0,
      calls: ['--tier CORE --root BOX/root --offline BOX/core.tgz', 'verify --root BOX/root'],
    });
  });

  it('passes --yes to an installation, but not to a plan', () => {
    const args = ['--tier', 'CORE', '--yes', '--config-dir', join(box, 'etc')];
    expect(run('deploy.sh', [...args, '--dry-run'])).toMatchObject({
      status: 0,
      calls: ['plan --tier CORE --root BOX/root'],
    });
    expect(run('deploy.sh', args).calls[1]).toBe('--tier CORE --root BOX/root --yes');
    expect(run('rollback.sh', ['--yes'])).toMatchObject({ status: 64 });
  });

  it('passes --allow-downtime to the installer, and refuses it for any target but a host', () => {
    const args = ['--tier', 'CORE', '--allow-downtime'];
    expect(run('deploy.sh', args).calls[0]).toBe('--tier CORE --root BOX/root --allow-downtime');
    const refusal = { status: 64, text: expect.stringContaining('--allow-downtime cannot be used with --compose') };
    expect(run('deploy.sh', [...args, '--compose', box])).toMatchObject(refusal);
  });

  it('backs up the configuration to a file that only its owner can read', () => {
    run('deploy.sh', ['--tier', 'CORE', '--config-dir', join(box, 'etc')]);
    const [backup] = backups();
    const path = join(box, 'root', 'config-backups', backup ?? 'none');
    expect(statSync(path).mode & 0o077).toBe(0);
    expect(execFileSync('tar', ['-xzOf', path, './node.yaml'], { encoding: 'utf8' })).toBe('consensus: {}\n');
  });

  it('creates a root that the package store accepts', async () => {
    const root = join(box, 'root');
    run('deploy.sh', ['--tier', 'CORE', '--config-dir', join(box, 'etc')]);
    expect(readdirSync(root)).toEqual(['config-backups']);
    await openStore({ root, fs: nodeFileSystem, clock: Date }).write('install', async () => {});
  });

  it("installs with modes that let the node's user read the files, even under a strict umask", () => {
    run('deploy.sh', ['--tier', 'CORE', '--config-dir', join(box, 'etc')]);
    expect([join(box, 'root'), join(box, 'calls')].map((path) => statSync(path).mode & 0o777)).toEqual([0o755, 0o644]);
  });

  it('changes nothing in a dry run', () => {
    const { status, calls } = run('deploy.sh', ['--tier', 'PRO', '--config-dir', join(box, 'etc'), '--dry-run']);
    expect(status).toBe(0);
    expect(calls).toEqual(['plan --tier PRO --root BOX/root']);
    expect(backups()).toEqual([]);
  });

  it('exits with the code of a failed hyper-install, and skips validation', () => {
    const { status, calls } = run('deploy.sh', ['--tier', 'Advanced'], { FAKE_EXIT: '77' });
    expect(status).toBe(77);
    expect(calls).toHaveLength(1);
  });

  it.each([
    [['--license', 'eyJa.secret.c']],
    [['--license=eyJa.secret.c']],
    [['eyJa.secret.c']],
    [['--registry=https://me:secret@mirror.example']],
  ])('does not print the secret in %j', (args) => {
    const refused = { status: 64, calls: [], text: expect.not.stringContaining('secret') as string };
    expect(run('deploy.sh', ['--tier', 'PRO', ...args])).toMatchObject(refused);
  });

  it.each([
    [[], 64, '--tier is required'],
    [['--tier'], 64, '--tier'],
    [['--teir', 'PRO'], 64, "unknown option '--teir'"],
    [['--tier', 'PRO', '--license', '/no/such/file'], 78, 'cannot read the license'],
    [['--tier', 'PRO', '--to', '3'], 64, "unknown option '--to'"],
  ])('refuses %j', (args, code, words) => {
    const { status, text, calls } = run('deploy.sh', args);
    expect(calls).toEqual([]);
    expect(status).toBe(code);
    expect(text).toContain(words);
    expect(text).toContain('next:');
  });
});

describe('validate.sh', () => {
  it('runs validate, or only verify in a dry run', () => {
    expect(run('validate.sh', []).calls).toEqual(['validate --root BOX/root']);
    expect(run('validate.sh', ['--dry-run']).calls.at(-1)).toBe('verify --root BOX/root');
  });
});

describe('rollback.sh', () => {
  it('rolls back without a second self-test, and keeps the configuration', () => {
    const { calls } = run('rollback.sh', ['--to', '3', '--config-dir', join(box, 'etc')]);
    expect(calls).toEqual(['rollback --to 3 --root BOX/root']);
    expect(backups()).toHaveLength(1);
  });
  it('defaults to the previous generation', () => {
    expect(run('rollback.sh', ['--config-dir', join(box, 'etc')]).calls[0]).toBe('rollback --root BOX/root');
  });
  it('refuses a generation that is not a number', () => {
    expect(run('rollback.sh', ['--to', 'last'])).toMatchObject({ status: 64, calls: [] });
  });
});
