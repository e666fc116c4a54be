// @module-tag slow
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describePlatform } from '@hypersync/base/platform';
import type { FileSystem } from '@hypersync/store';
import { createFakeVendor, faultyDisk } from '@hypersync/testkit';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { COMPILE_CACHE } from '../../test/runner/compile-cache.ts';
import { bundledInstaller } from './bundled-installer.ts';
import { Host, ROOT } from './fixture.ts';
import { removeAll } from './real-host.ts';
import { serveVendor } from './vendor-server.ts';

const PRIVATE_MOUNTS = ['unshare', '--map-root-user', '--mount'];
const OVERLAY =
  'mkdir -p upper work root; mount -t overlay -o userxattr,lowerdir=lower,upperdir=upper,workdir=work x root';

/** Whether a script succeeds in a mount namespace of its own. Some machines do not allow that. */
function isPossible(script: string): boolean {
  const cwd = mkdtempSync(join(tmpdir(), 'hs-probe-'));
  const { status } = spawnSync('env', [...PRIVATE_MOUNTS, 'sh', '-ec', script], { cwd });
  removeAll(cwd);
  return status === 0;
}
const canMount = isPossible('mount -t tmpfs x .');
/** An overlay cannot keep its upper layer on another overlay, which is what a container's /tmp may be. */
const ON_TMPFS = 'mkdir disk; mount -t tmpfs x disk; cd disk';

/** Serves a vendor, and returns it with a function that runs a shell script in which `$HI` is the real installer. */
async function lab() {
  const served = await serveVendor({ mechanisms: ['gossip'], tiers: ['core'] });
  const cwd = mkdtempSync(join(tmpdir(), 'hs-environment-'));
  onTestFinished(async () => {
    await served.close();
    removeAll(cwd);
  });
  writeFileSync(join(cwd, 'anchor.json'), JSON.stringify(served.vendor.anchor));
  // The scripts run with a bare environment. Without the cache, each start would compile the installer again.
  const variables = `NODE_COMPILE_CACHE='${COMPILE_CACHE}' TEST_ANCHOR='${cwd}/anchor.json'`;
  const command = `${variables} exec '${process.execPath}' '${await bundledInstaller()}' "$@"`;
  writeFileSync(join(cwd, 'hi'), `#!/bin/sh\nunset PWD\n${command}\n`, { mode: 0o755 });
  const sh = async (script: string, prefix: readonly string[] = []): Promise<string> => {
    const env = { PATH: process.env['PATH'], HI: join(cwd, 'hi') };
    const { stdout, stderr } = await promisify(execFile)('env', [...prefix, 'sh', '-ec', script], { cwd, env });
    return stdout + stderr;
  };
  return { served, sh };
}

describe('a layered file system', () => {
  it('allows repair, gc and uninstall of what a lower layer holds', async ({ skip }) => {
    skip(
      !isPossible(`${ON_TMPFS}; mkdir lower; ${OVERLAY}`),
      'the machine does not allow overlayfs in a user namespace',
    );
    const { served, sh } = await lab();
    await sh('$HI --tier core --root image');
    await served.vendor.addPlugin('gossip', '1.1.0');
    served.vendor.publish();
    const output = await sh(
      `${ON_TMPFS}; cp -a ../image lower; ${OVERLAY}
        echo >> root/current/runtime/LICENSE
        $HI upgrade --root root; $HI prune --keep 0 --root root; $HI verify --root root
        echo left: $(ls -A root/generations) $(ls -A root/store | wc -l)
        $HI uninstall --yes --root root; echo "last: $(ls -A root)."`,
      PRIVATE_MOUNTS,
    );
    expect(output).toContain('1 to repair');
    expect(output).toContain('left: 2 2.health.json 2\n');
    expect(output).toContain('last: .');
  });

  it('never shows a half-deleted generation if gc is killed', async () => {
    const vendor = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] });
    const host = new Host(vendor);
    await host.run('--tier', 'core');
    await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    await host.run('upgrade');
    const start = host.disk;
    const layered = (fs: FileSystem): FileSystem => ({
      ...fs,
      rename: (from, to) => {
        if (fs.stat(from)?.kind === 'directory') throw Object.assign(new Error('EXDEV'), { code: 'EXDEV' });
        fs.rename(from, to);
      },
    });
    for (let at = 0, fired = true; fired; at++) {
      host.disk = start.clone();
      const fs = faultyDisk(host.disk, { at, kind: 'kill' });
      host.overrides = { fs: layered(fs) };
      await host.run('prune', '--keep', '0');
      fired = fs.fired;
      host.overrides = { fs: layered(faultyDisk(host.disk, null)) };
      expect([0, 78], `killed at ${at}`).toContain((await host.run('verify', '--generation', '1')).code);
      expect((await host.run('prune', '--keep', '0')).code).toBe(0);
      expect(host.disk.readDirectory(`${ROOT}/generations`)).toEqual(['2', '2.health.json']);
      expect(host.disk.readDirectory(`${ROOT}/store`)).toHaveLength(2);
    }
  });
});

it('installs with the usual modes under a strict umask, from linked input files', async () => {
  const { sh } = await lab();
  const output = await sh(`umask 077; mkdir ..data; echo 'tier: core' > ..data/config
    $HI bundle --tier core --out ..data/bundle; ln -s ..data/config ..data/bundle .
    $HI --config config --offline bundle --root new/root
    echo closed: $(find new ! -type l ! -perm -o=r | sort) $(find new -type d ! -perm -o=x | wc -l)`);
  expect(output).toContain('closed: new/root/license new/root/partial 2\n');
});

describe('in a user namespace', () => {
  beforeEach(({ skip }) => skip(!canMount, 'the machine does not allow user namespaces'));

  it('needs no HOME, PATH, passwd entry or temporary directory', async () => {
    const { sh } = await lab();
    const bare = 'unshare --map-user=54321 --map-group=54321 env -i PATH= TMPDIR=/nowhere';
    const output = await sh(`${bare} $HI --tier core --root root; ${bare} $HI prune --root root
      ${bare} root/bin/hypersync self-test; ${bare} $HI status || echo "exit $?"`);
    expect(output).toContain('Self-test passed');
    expect(output).toContain('exit 78');
    expect(output).toContain('Pass --root DIR');
  });

  it('installs on a noexec mount, and says how to start the launcher', async () => {
    const { sh } = await lab();
    const script =
      'mkdir root; mount -t tmpfs -o noexec x root; $HI --tier core --root root; sh root/bin/hypersync self-test';
    expect(await sh(script, PRIVATE_MOUNTS)).toMatch(/\(noexec\).*: sh \S+\/root\/bin\/hypersync/);
  });

  it('compares the needs of the mechanisms with the memory limit of its cgroup', async () => {
    const { sh } = await lab();
    // Stand in for the kernel's files of both cgroup versions, because setting a real limit needs privileges.
    const script = `mount -t tmpfs x /sys/fs/cgroup; own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
      mkdir -p "$own" /sys/fs/cgroup/memory
      for file in "$own"/memory.max "$own"/memory.high /sys/fs/cgroup/memory/memory.limit_in_bytes \
        /sys/fs/cgroup/memory/memory.soft_limit_in_bytes; do echo 300000000 > "$file"; done
      $HI doctor --root root`;
    expect(await sh(script, PRIVATE_MOUNTS)).toContain('memory: 300 MB');
  });
});

describe('the platform', () => {
  const glibc = { getReport: () => ({ header: { glibcVersionRuntime: '2.36' } }) };
  const other = { getReport: () => ({ header: {} }) };

  it.each([
    ['linux', 'arm64', glibc, null],
    ['linux', 'x64', other, 'linux on x64 without glibc'],
    ['linux', 's390x', glibc, 'linux on s390x'],
    ['darwin', 'arm64', other, null],
    ['darwin', 'x64', other, null],
    ['win32', 'x64', other, 'win32 on x64'],
  ])(
    'the installer and the set-up script agree on whether %s on %s is supported',
    (platform, arch, report, refusal) => {
      const { name, support } = describePlatform({ platform, arch, report }, '');
      expect(support === 'none' ? name : null).toBe(refusal);
      const pretend = `Object.defineProperties(process, { platform: { value: '${platform}' }, arch: { value: '${arch}' } });
      process.report.getReport = () => (${JSON.stringify(report.getReport())});`;
      const setup = fileURLToPath(new URL('../../deployment/setup.mjs', import.meta.url));
      const argv = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`, setup];
      const ended = spawnSync(process.execPath, argv, { encoding: 'utf8' });
      const refused = { status: 78, stderr: expect.stringContaining(`this is ${refusal}.`) };
      expect(ended).toMatchObject(refusal === null ? { status: 0 } : refused);
    },
  );

  it('installs on a development platform, with a warning', async () => {
    const host = new Host(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
    const machine = { node: 'v26.15.1', cores: 8, memoryBytes: 2 ** 40, home: '/home/u', isAdministrator: true };
    host.overrides = { machine: { ...machine, isForDevelopment: true } };
    const stderr = expect.stringContaining('for development only');
    expect(await host.run('--tier', 'core')).toMatchObject({ code: 0, stderr });
  });

  it('if unsupported, allows making a bundle but no installation', async () => {
    const host = new Host(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
    const machine = { node: 'v26.15.1', cores: 8, memoryBytes: 2 ** 40, home: '/home/u', isAdministrator: true };
    host.overrides = { machine: { ...machine, unsupportedPlatform: 'win32 on x64' } };
    expect((await host.json('--tier', 'core')).json.error.code).toBe('HS-1620');
    expect(host.opened).toEqual([]);
    expect((await host.run('bundle', '--tier', 'core')).code).toBe(0);
  });
});
