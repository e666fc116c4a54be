import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import about from '../package.json' with { type: 'json' };
import { issueWorkspaceLicense, publish, revokeLicense, yank } from '../src/index.ts';
import { DAY } from '../src/tree/tuf-author.ts';
import { runCli, runSigning } from './run-cli.ts';
import { NOW, readTree, vendorThat, type VendorBox } from './test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const run = (...args: readonly string[]) => runCli(vendor, args);
const status = async () => (await run('status', '--output', 'json')).json();
const issue = (serial: string, customer: string, days: number) =>
  issueWorkspaceLicense(vendor.workspace, vendor.passphrase, { serial, customer, tier: 'pro', days });

describe('status', () => {
  it('shows tiers, waiting builds and yanked versions without a passphrase, and writes nothing', async () => {
    const { workspace, passphrase } = vendor;
    await vendor.build('1.1.0', ['crdt', 'gossip']);
    await publish(workspace, passphrase, { only: ['crdt'], stage: 'candidate' });
    await yank(workspace, passphrase, { package: 'gossip@1.0.0', level: 'warn', reason: 'slow', replacement: null });
    rmSync(join(workspace.directory, '.gitignore'));
    const before = readTree(workspace.directory);
    expect(await status()).toMatchObject({
      release: 1,
      tiers: expect.arrayContaining([
        { tier: 'core', title: 'CORE', published: true, packages: 6, missing: [] },
        expect.objectContaining({ tier: 'pro', published: false, missing: expect.arrayContaining(['raft']) }),
      ]),
      unpublished: ['@hypersync/mechanism-gossip@1.1.0'],
      candidates: ['@hypersync/mechanism-crdt@1.1.0'],
      yanked: [{ version: '1.0.0', level: 'warn', reason: 'slow' }],
      warnings: [],
    });
    const { stdout } = await run('status');
    expect(stdout).toContain('@hypersync/mechanism-gossip@1.0.0 (warn): slow');
    expect(stdout).toMatch(/root +expires on 2031-01-01, in 365 days/);
    expect(readTree(workspace.directory)).toEqual(before);
  });

  it('works before the first publication', async () => {
    vendor.remove();
    vendor = await vendorThat('built');
    expect(await status()).toMatchObject({ release: 0, expiries: [{ role: 'root' }], unpublished: { length: 6 } });
  });

  it('warns about metadata that is due or has expired', async () => {
    vendor.clock.set(NOW + 31 * DAY);
    const { code, stderr } = await run('status');
    expect(code).toBe(0);
    expect(stderr).toContain('warning: The snapshot metadata expires on 2030-03-02, in 29 days.');
    expect(stderr).toContain('warning: The timestamp metadata expired on 2030-01-31.');
  });

  it('warns about licenses that are about to expire or are in their grace period, unless they were replaced', async () => {
    const licenses = { valid: 365, due: 20, expired: 5, revoked: 20, superseded: 20 };
    for (const [name, days] of Object.entries(licenses)) await issue(name, name, days);
    await issue('renewal', 'superseded', 365);
    await revokeLicense(vendor.workspace, vendor.passphrase, 'revoked');
    vendor.clock.set(NOW + 6 * DAY);
    expect(await status()).toMatchObject({
      licenses: expect.arrayContaining(
        Object.keys(licenses).map((state) => expect.objectContaining({ serial: state, state })),
      ),
      warnings: [
        'The license due of due expires on 2030-01-21, in 14 days.',
        'The license expired of expired expired on 2030-01-06.',
      ],
    });
  });
});

describe('publish', () => {
  it('gives the expiry of every role after the metadata renewal', async () => {
    vendor.clock.set(NOW + 20 * DAY);
    const { stderr, json } = await runSigning(vendor, 'publish', '--renew', '--output', 'json');
    expect(stderr).toMatch(/timestamp +expires on 2030-02-20, in 30 days/);
    expect(stderr).not.toContain('warning');
    const roles = ['root', 'targets', 'tier-core', 'snapshot', 'timestamp'];
    expect(json()['expiries']).toMatchObject(roles.map((role) => ({ role, state: 'valid' })));
  });

  it.for([
    { role: 'targets', days: 91, date: '2030-06-30' },
    { role: 'root', days: 183, date: '2031-01-01' },
  ])('warns months ahead when the offline keys of $role are needed', async ({ role, days, date }) => {
    rmSync(join(vendor.workspace.paths.keys, `${role}-1.pem`));
    vendor.clock.set(NOW + days * DAY);
    const warning = new RegExp(`warning: The ${role} metadata expires on ${date}.*Mount the ${role} keys`);
    expect(await runSigning(vendor, 'publish', '--renew')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(warning),
    });
    expect(await runSigning(vendor, 'publish')).toMatchObject({
      stdout: expect.stringContaining('due for renewal'),
      stderr: expect.stringMatching(warning),
    });
  });

  it('lists the packages in a dry run of --to-npm, and does not contact the registry', async () => {
    const { code, json } = await run(
      'publish',
      '--to-npm',
      'http://127.0.0.1:1',
      '--tier=all',
      '--dry-run',
      '--output',
      'json',
    );
    expect(code).toBe(0);
    expect(json()).toMatchObject({
      dryRun: true,
      published: [],
      planned: expect.arrayContaining(['@hypersync/runtime@0.1.0', '@hypersync/metadata']),
    });
  });
});

describe('the program', () => {
  it('prints its version, and leaves --version after build to that command', async () => {
    expect(await run('--version')).toMatchObject({ code: 0, stdout: `${about.version}\n` });
    const built = await run('build', 'crdt', '--version', '1.2.3', '--source', vendor.checkout);
    expect(built.stdout).toContain('@hypersync/mechanism-crdt@1.2.3');
  });

  it.for(['bash', 'zsh', 'fish'])('completes nested commands and their flags in %s', async (shell) => {
    const { script } = (await run('completion', shell, '--output', 'json')).json();
    for (const word of ['hyper-publish', 'status', 'rotate', 'revoke']) expect(script).toContain(word);
  });

  it('rejects an unknown shell', async () => {
    expect((await run('completion', 'csh')).code).toBe(64);
  });
});
