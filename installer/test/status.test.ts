import { execFileSync } from 'node:child_process';
import { codes } from '@hypersync/base';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { warnIfUnlicensed } from '../src/diagnosis/saved-license.ts';
import { updateHistory } from '../src/releases/history.ts';
import { contextOf, Host, ROOT, writeSecret } from './fixture.ts';

const DAY = 86_400_000;
let vendor: FakeVendor;
let host: Host;
beforeEach(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip', 'crdt'], tiers: ['core', 'pro'] });
  Object.assign(vendor.repository.lifetimes, { snapshot: 60, timestamp: 30 });
  vendor.publish();
  host = new Host(vendor);
});

const day = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
const finding = async (command: string, id: string) =>
  ((await host.json(command)).json.findings as { id: string; status: string; message: string }[]).find(
    (one) => one.id === id,
  );
const installFor = async (days: number) =>
  host.run(
    '--tier',
    'pro',
    '--license',
    writeSecret(await vendor.license('pro', { expires: vendor.now + days * DAY })),
  );

/** Makes one operation of the disk fail with EIO for the paths that end in `suffix`. */
function failReads(operation: 'readFile' | 'readDirectory', suffix: string) {
  const original: (path: string, maxBytes: number) => unknown = host.disk[operation].bind(host.disk);
  const failing = (path: string, maxBytes: number): unknown => {
    if (path.endsWith(suffix)) throw Object.assign(new Error(`EIO: ${path}`), { code: 'EIO' });
    return original(path, maxBytes);
  };
  return vi.spyOn(host.disk, operation).mockImplementation(failing as never);
}

describe('an I/O error', () => {
  it('in the saved license is reported as a disk error, and not as a missing license', async () => {
    await installFor(100);
    failReads('readFile', '/license.jwt');
    expect(await finding('status', 'license')).toMatchObject({ status: 'fail', code: codes.diskError });
  });

  it('that prevents the check of the saved license gives a warning', async () => {
    await installFor(100);
    const errors: string[] = [];
    const context = await contextOf(host, errors);
    failReads('readDirectory', '/generations');
    await warnIfUnlicensed(context, 'pro');
    expect(errors.join('')).toMatch(/could not be checked.*EIO/);
  });

  it('in the history does not let an update erase the declined releases', async () => {
    await installFor(100);
    const errors: string[] = [];
    const context = await contextOf(host, errors);
    await updateHistory(context, { declined: [{ release: 7, contents: 'digest', reason: 'rolled-back' }] });
    const failure = failReads('readFile', '/history.json');
    await updateHistory(context);
    failure.mockRestore();
    expect(errors.join('')).toContain('EIO');
    expect((await host.json('status')).json.declined).toEqual([7]);
  });
});

describe('status', () => {
  it('shows what is installed, without the network and without changing anything', async () => {
    await installFor(100);
    const [before, requests] = [host.disk.fingerprint(), host.opened.length];
    const { code, json } = await host.json('status');
    expect([code, host.disk.fingerprint(), host.opened.length]).toEqual([0, before, requests]);
    expect(json).toMatchObject({ generation: 1, tier: 'pro', health: 'healthy', license: { state: 'active' } });
    expect(json.packages).toHaveLength(3);
    expect(json.metadata.map(({ role }: { role: string }) => role).sort()).toEqual([
      'root',
      'snapshot',
      'targets',
      'tier-pro',
      'timestamp',
    ]);
  });

  it('says that nothing is installed', async () => {
    expect(await host.run('status')).toMatchObject({ code: 0, stdout: `ok    nothing is installed in ${ROOT}\n` });
  });

  it.each([
    ['warn', 0],
    ['quarantine', 81],
  ] as const)('shows a version that was withdrawn at level %s', async (level, code) => {
    await host.run('--tier', 'core');
    const yank = {
      version: '1.0.0',
      level,
      reason: 'it loses messages',
      replacement: null,
      at: '2030-01-01T00:00:00Z',
    };
    vendor.revocations.push({ package: '@hypersync/mechanism-gossip', ...yank });
    vendor.publish();
    await host.run('plan');
    expect(await host.json('status')).toMatchObject({ code, json: { withdrawn: [{ version: '1.0.0', level }] } });
  });
});

describe.each(['status', 'doctor'])('%s', (command) => {
  it.each([
    [31, 'pass'],
    [29, 'warn'],
  ])('gives the date of a license that has %i days left: %s', async (days, status) => {
    await installFor(days);
    const message = expect.stringContaining(day(vendor.now + days * DAY));
    expect(await finding(command, 'license')).toMatchObject({ status, message });
  });

  it('calls a license in its grace period expired', async () => {
    await installFor(1);
    host.clock.set(vendor.now + 2 * DAY);
    const message = expect.stringMatching(/^license: expired\. .* its grace period ends on /);
    expect(await finding(command, 'license')).toMatchObject({ status: 'warn', message });
    expect((await host.json('status')).json.license.state).toBe('expired');
    expect((await host.run('plan')).stderr).toContain(`expired on ${day(vendor.now + DAY)}`);
  });

  it('gives the date of the signed metadata, and warns ahead of it', async () => {
    await host.run('--tier', 'core');
    const end = vendor.now + 30 * DAY;
    const message = expect.stringContaining(`expires on ${day(end)}`);
    expect(await finding(command, 'metadata')).toMatchObject({ status: 'pass', message });
    host.clock.set(vendor.now + 0.7 * (end - vendor.now));
    expect(await finding(command, 'metadata')).toMatchObject({ status: 'warn', message });
  });
});

it('bash completion completes commands and flags, regardless of the settings', async () => {
  host.overrides = { env: { HYPERSYNC_WAIT: 'soon' } };
  const { stdout } = await host.run('completion', 'bash');
  const complete = (...words: string[]): string => {
    const call = `COMP_WORDS=(hyper-install ${words.join(' ')}); COMP_CWORD=${words.length}; _hyper_install`;
    return execFileSync('bash', ['-c', `${stdout}\n${call}; echo "\${COMPREPLY[*]}"`], { encoding: 'utf8' }).trim();
  };
  expect([complete('unin'), complete('prune', '--k')]).toEqual(['uninstall', '--keep']);
  expect((await host.run('completion', 'csh')).code).toBe(64);
});
