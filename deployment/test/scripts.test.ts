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
  symlinkSync,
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
  it('installs the tier, then validates', () => {
    const { status, calls } = run('deploy.sh', [
      '--tier',
      'QM Venture',
      '--license',
      join(box, 'license.jwt'),
      '--config-dir',
      join(box, 'etc'),
    ]);
    expect(status).toBe(0);
    expect(calls).toEqual(['--tier QM Venture --root BOX/root --license BOX/license.jwt', 'validate --root BOX/root']);
  });

  it('passes an offline bundle to the installer if it is readable', () => {
    const bundle = join(box, 'core.tgz');
    expect(run('deploy.sh', ['--tier', 'CORE', '--offline', bundle])).toMatchObject({ status: 78, calls: [] });
    writeFileSync(bundle, '');
    expect(run('deploy.sh', ['--tier', 'CORE', '--offline', bundle])).toMatchObject({
      status: 0,
      calls: ['--tier CORE --root BOX/root --offline BOX/core.tgz', 'validate --root BOX/root'],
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
  it('rolls back, then validates, and keeps the configuration', () => {
    const { calls } = run('rollback.sh', ['--to', '3', '--config-dir', join(box, 'etc')]);
    expect(calls).toEqual(['rollback --to 3 --root BOX/root', 'validate --root BOX/root']);
    expect(backups()).toHaveLength(1);
  });
  it('defaults to the previous generation', () => {
    expect(run('rollback.sh', ['--config-dir', join(box, 'etc')]).calls[0]).toBe('rollback --root BOX/root');
  });
  it('refuses a generation that is not a number', () => {
    expect(run('rollback.sh', ['--to', 'last'])).toMatchObject({ status: 64, calls: [] });
  });
});

describe('with nodes that run under systemd', () => {
  /**
   * Two nodes; a has an API for everybody, b one for this machine. `started` is the time in seconds when both were
   * started. The host is in a time zone whose name `date` does not know.
   */
  const nodes = (started: number): Record<string, string> => {
    const bin = join(box, 'bin');
    mkdirSync(bin, { recursive: true });
    mkdirSync(join(box, 'root'), { recursive: true });
    writeFileSync(join(box, 'root', 'current'), '');
    const program = (name: string, text: string): void =>
      writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    program(
      'systemctl',
      `case "$*" in
        list-units*) printf 'hypersync@%s.service loaded active running x\\n' a b ;;
        *--timestamp=*) exit 1 ;; # only from systemd 251 on
        *ExecMainStartTimestamp*) LC_ALL=C date -d @${started} '+%a %Y-%m-%d %H:%M:%S %Z' ;;
        *StatusText*@a.service) echo 'Node "a" is running raft; peers at 0.0.0.0:7000; API at https://0.0.0.0:8443' ;;
        *FragmentPath*) ;;
        is-active*) exit "\${FAKE_DEAD:-0}" ;;
        *StatusText*) echo 'Node "b" is running raft; API at http://127.0.0.1:8080' ;;
        *) echo "$*" >> '${box}/calls'; exit "\${FAKE_RESTART:-0}" ;;
      esac`,
    );
    program('curl', `echo "curl $*" >> '${box}/calls'; exit "\${FAKE_READY:-0}"`);
    return { PATH: `${bin}:${process.env['PATH']}`, TZ: 'WIB-7' };
  };
  const after = (calls: readonly string[]): readonly string[] =>
    calls.slice(calls.indexOf('validate --root BOX/root') + 1);
  const args = ['--tier', 'CORE', '--config-dir', '/etc/hypersync'];

  it('restarts them one at a time, and waits for each to be ready', () => {
    const { status, calls } = run('deploy.sh', args, nodes(1));
    expect(status).toBe(0);
    expect(after(calls)).toEqual([
      'reset-failed hypersync@a.service',
      'restart hypersync@a.service',
      expect.stringMatching(/^curl --fail .*--cacert \/etc\/hypersync\/a\/ca\.crt https:\/\/localhost:8443\/readyz$/),
      'reset-failed hypersync@b.service',
      'restart hypersync@b.service',
      expect.stringMatching(/^curl --fail (?!.*cacert).* http:\/\/127\.0\.0\.1:8080\/readyz$/),
    ]);
    rmSync(join(box, 'calls'));
    expect(after(run('rollback.sh', ['--config-dir', '/etc/hypersync'], nodes(1)).calls)).toHaveLength(6);
  });

  it('does not restart nodes that run the current generation, but checks that they are ready', () => {
    const soon = Math.ceil(Date.now() / 1000) + 60;
    const ran = run('deploy.sh', args, nodes(soon));
    expect([ran.status, after(ran.calls).map((call) => call.split(' ')[0])]).toEqual([0, ['curl', 'curl']]);
    expect(run('deploy.sh', args, { ...nodes(soon), FAKE_DEAD: '3' }).calls).toContain('restart hypersync@a.service');
  });

  it('validate.sh restarts nothing, and reports nodes that are not ready or run an older generation', () => {
    const { status, calls, text } = run('validate.sh', [], nodes(1));
    expect([status, after(calls).map((call) => call.split(' ')[0])]).toEqual([0, ['curl', 'curl']]);
    expect(text).toContain('next: systemctl restart hypersync@b.service');
    for (const fault of [{ FAKE_DEAD: '3' }, { FAKE_READY: '22' }]) {
      const failed = run('validate.sh', [], { ...nodes(1), ...fault });
      expect([failed.status, failed.calls.join()]).toEqual([69, expect.not.stringContaining('restart')]);
    }
  });

  it('changes nothing if curl is missing, unless there are no nodes to check', () => {
    nodes(1);
    const bin = join(box, 'bin');
    rmSync(join(bin, 'curl'));
    for (const name of ['sh', 'dirname', 'cut', 'sed']) symlinkSync(join('/usr/bin', name), join(bin, name));
    expect(run('deploy.sh', args, { PATH: bin })).toMatchObject({
      status: 78,
      calls: [],
      text: expect.stringContaining('next: install curl') as string,
    });
    expect(run('validate.sh', ['--dry-run'], { PATH: bin }).status).toBe(0);
    rmSync(join(bin, 'systemctl'));
    expect(run('deploy.sh', args, { PATH: bin }).status).toBe(0);
  });

  it.each([{ FAKE_RESTART: '1' }, { FAKE_READY: '22' }])(
    'stops at the first node that does not become ready: %j',
    (fault) => {
      const { status, calls, text } = run('deploy.sh', args, { ...nodes(1), ...fault });
      expect(status).toBe(69);
      expect(calls.join('\n')).not.toContain('@b');
      expect(text).toContain('next: journalctl -u hypersync@a.service');
    },
  );
});
