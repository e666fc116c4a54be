import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const UNIT = fileURLToPath(new URL('../systemd/hypersync@.service', import.meta.url));
const text = readFileSync(UNIT, 'utf8');
const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' });
const here = analyze('--version').status === 0;

describe('the systemd unit', () => {
  it.skipIf(!here)('exposes at most 2.0 of 10 (needs the Debian package systemd)', () => {
    const { status, stdout, stderr } = analyze('security', '--offline=true', '--threshold=20', '--no-pager', UNIT);
    expect(stderr).toBe('');
    expect(stdout).toMatch(/Overall exposure level .*: [01]\.\d OK/);
    expect(status).toBe(0);
  });

  const units = ['hypersync@.service', 'hypersync-federation@.service'];
  it.skipIf(!here).each(units)('%s has no unknown directive (needs the Debian package systemd)', (unit) => {
    const folder = mkdtempSync(join(tmpdir(), 'unit-'));
    // Programs are looked for, too, and this machine has no installation.
    const source = readFileSync(join(dirname(UNIT), unit), 'utf8');
    const runnable = source.replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true');
    writeFileSync(join(folder, unit), runnable);
    const { status, stdout, stderr } = analyze('verify', '--man=no', join(folder, unit));
    rmSync(folder, { recursive: true });
    expect([status, stdout, stderr]).toEqual([0, '', '']);
  });

  it('lets a node look up its own addresses, as Fastify does when it listens on all of them', () => {
    expect(text).toMatch(/^RestrictAddressFamilies=.*\bAF_NETLINK\b/m);
  });

  it('lets Node compile, and systemd-notify speak for it', () => {
    expect(text).not.toMatch(/^MemoryDenyWriteExecute=/m);
    expect(text).toMatch(/^Type=notify$/m);
    expect(text).toMatch(/^NotifyAccess=all$/m);
  });
});
