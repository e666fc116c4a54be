// @module-tag slow
import { execSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { REPORTS_MARKER, type HostReport } from '@hypersync/base/host-report';
import { beforeEach, describe, expect, it } from 'vitest';
import { advanceRollouts } from '../../src/fleet/advance.ts';
import { issueWorkspaceLicense, revokeLicense } from '../../src/index.ts';
import { changeRollout, setChannel } from '../../src/releases/channels.ts';
import { readHistory } from '../../src/releases/history.ts';
import { isInterrupted } from '../../src/tree/tree-transaction.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, readTree, type VendorBox } from '../test-vendor.ts';
import { collectingVendor, HOUR, reportAfter, storeReport, type Receipt } from './rollout-vendor.ts';

let vendor: VendorBox;
let folder: string;

beforeEach(async () => {
  vendor = await collectingVendor();
  folder = join(vendor.workspace.directory, 'reports');
});

const store = (customer: string | null, report: HostReport, receipt?: Receipt): string =>
  storeReport(vendor, customer, report, receipt);
const rollout = () => readHistory(vendor.workspace).channels['stable']?.rollout;
const files = () => readTree(vendor.workspace.directory);

async function advance(...flags: readonly string[]): Promise<unknown> {
  const least = flags.some((flag) => flag.startsWith('--min-successes')) ? [] : ['--min-successes=0'];
  const result = (await runSigning(vendor, 'fleet', 'advance', '--output=json', ...least, ...flags)).json();
  return result['kind'] === 'error' ? result['error']!['code'] : result['rollouts']![0]?.['action'];
}

describe('hyper-publish fleet', () => {
  it('shows who runs what, who runs a recalled version, and the failures of each release', async () => {
    await runSigning(vendor, 'yank', 'gossip@1.0.0', '--level', 'warn', '--reason', 'slow');
    store('Globex', reportAfter(1, 'installed'));
    store('Globex', reportAfter(2, 'self-test-failed', 'installed'));
    store('Initech', reportAfter(3, 'installed', 'rolled-back'));
    store(null, reportAfter(3, 'installed'));
    store(null, reportAfter(4, 'self-test-failed'));
    store(null, { ...reportAfter(5, 'installed'), release: 999, outcomes: [] });
    store('Gone', reportAfter(6), { received: NOW - 31 * 24 * HOUR });
    const status = (await runCli(vendor, ['fleet', '--output', 'json'])).json();
    expect(status).toMatchObject({
      silentHosts: 1,
      releases: [
        { number: 2, hosts: 2, customers: 1, recalledHosts: 0, failedHosts: 2, failedCustomers: 1, recoveredHosts: 1 },
        { number: 1, hosts: 2, customers: 1, recalledHosts: 2, failedHosts: 0 },
      ],
    });
    const { stdout } = await runCli(vendor, ['fleet']);
    expect(stdout).toMatch(/^ +Initech +@hypersync\/mechanism-gossip@1\.0\.0 +warn +1$/m);
    expect(stdout).toMatch(/^ +2 +Initech +rolled-back +no +1$/m);
    expect(stdout).toMatch(/^ +Globex +core +stable +2 +2$/m);
  });

  it('shows who still runs a license whose successor has started', async () => {
    const license = (...args: string[]) => runSigning(vendor, 'license', ...args);
    await license('issue', '--customer', 'C-1', '--name', 'Globex', '--tier', 'core', '--serial', 'first');
    await license('renew', 'first', '--serial', 'second');
    await license('change', 'second', '--tier', 'basic', '--from', '2030-06-01', '--serial', 'third');
    store('C-1', reportAfter(1), { serial: 'first' });
    store('C-1', reportAfter(2), { serial: 'second' });
    const { hosts } = (await runCli(vendor, ['fleet', '--output', 'json'])).json();
    expect(hosts).toMatchObject([{ license: 'first', replacedBy: { serial: 'second' } }, { replacedBy: null }]);
    expect((await runCli(vendor, ['fleet'])).stdout).toMatch(/^ +Globex \(C-1\) +first +core +second +core +\S+ +1$/m);
  });

  it('drops uninstalled hosts but not their failures, and lists the customers who have never reported', async () => {
    const { workspace, passphrase } = vendor;
    for (const [customer, days] of Object.entries({ Globex: 9, Quiet: 9, Expired: 1 }))
      await issueWorkspaceLicense(workspace, passphrase, { customer, tier: 'core', days, graceDays: 0 });
    vendor.clock.set(NOW + 48 * HOUR);
    store(null, reportAfter(1));
    store('Globex', { ...reportAfter(1, 'self-test-failed'), release: null, packages: {} });
    const file = join(workspace.directory, 'fleet.html');
    const status = (await runCli(vendor, ['fleet', '--html', file, '--output', 'json'])).json();
    expect(status).toMatchObject({ hosts: [], failures: [{ customer: 'Globex' }], neverReported: ['Quiet'] });
    for (const text of [readFileSync(file, 'utf8'), (await runCli(vendor, ['fleet'])).stdout])
      expect(text).toMatch(/never reported.*Quiet/s);
    expect(await advance('--halt-after', '1', '--dry-run')).toBe('halt');
  });

  it("keeps a customer's name as text in the table and on the page, and names damaged files", async () => {
    store('<img src=x>&\nForged row', reportAfter(1, 'self-test-failed'));
    const damaged = store('Initech', reportAfter(2));
    writeFileSync(damaged, readFileSync(damaged, 'utf8').replace('Initech', 'Globex'));
    const file = join(vendor.workspace.directory, 'fleet.html');
    const { code, stdout, stderr } = await runCli(vendor, ['fleet', '--html', file]);
    expect([code, stderr]).toEqual([65, expect.stringContaining(`${damaged} is damaged`)]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(stdout).not.toMatch(/^Forged|Globex/m);
    const page = readFileSync(file, 'utf8');
    expect(page).toContain('&#60;img src=x&#62;&#38;');
    expect(page).toMatch(/<svg.*<rect class="failed"[^>]* width="480".*<\/svg>/s);
    expect(page).not.toMatch(/<img|<script|<link|https?:/);
  });
});

describe('hyper-publish fleet advance', () => {
  it('does not widen a rollout without a report of success', async () => {
    const { stdout } = await runSigning(vendor, 'fleet', 'advance', '--step-time=0s');
    expect(stdout).toContain('stays at 5% until 1 more customer(s) report success');
  });

  it('widens by one step when it is due, keeps the named customers, and changes nothing when repeated', async () => {
    await setChannel(vendor.workspace, vendor.passphrase, {
      channel: 'stable',
      release: '2',
      percent: 5,
      customers: ['Globex'],
    });
    vendor.clock.set(NOW + 23 * HOUR);
    expect(await advance()).toBe('wait');
    vendor.clock.set(NOW + 100 * HOUR);
    const before = files();
    const dry = await runCli(vendor, ['fleet', 'advance', '--min-successes=0', '--dry-run']);
    expect(dry.stdout).toBe('Release 2 on stable would be widened from 5% to 25%.\n');
    expect(files()).toEqual(before);
    expect(await advance()).toBe('widen');
    const widened = files();
    expect(await advance()).toBe('wait');
    expect(files()).toEqual(widened);
    expect(rollout()).toMatchObject({ percent: 25, customers: ['Globex'] });
    expect(await advance('--steps', '25', '--step-time', '0s')).toBe('hold');
    expect(await advance('--steps', '100', '--step-time', '0s')).toBe('widen');
    expect(readHistory(vendor.workspace).channels['stable']).toEqual({ release: 2, rollout: null });
    expect(await advance()).toBeUndefined();
  });

  it('counts the failures under a replaced license, but not the successes', async () => {
    const { workspace, passphrase } = vendor;
    for (const serial of ['old', 'new'])
      await issueWorkspaceLicense(workspace, passphrase, { customer: 'Globex', tier: 'core', days: 9, serial });
    await revokeLicense(workspace, passphrase, 'old');
    store('Globex', reportAfter(1, 'installed'), { serial: 'old' });
    expect(await advance('--step-time=0s', '--min-successes=1', '--dry-run')).toBe('unconfirmed');
    store('Globex', reportAfter(1, 'rolled-back'), { serial: 'old' });
    expect(await advance('--halt-after=1', '--dry-run')).toBe('halt');
  });

  it('counts a failure for its own tier, and an installation in another tier as no recovery', async () => {
    const packages = { '@outcome-tier/0': '0.0.0-core' };
    store('Globex', { ...reportAfter(1, 'rolled-back', 'installed'), tier: 'basic', packages });
    expect((await runCli(vendor, ['fleet', '--output=json'])).json()).toMatchObject({
      rollouts: [{ failedCustomers: ['Globex'], succeededCustomers: [] }],
      releases: [{ hosts: 1, failedHosts: 1 }],
      failures: [{ recovered: false }],
    });
  });

  it('counts each licensed customer once, and no unlicensed, revoked, recovered or unrelated failure', async () => {
    const { workspace, passphrase } = vendor;
    await issueWorkspaceLicense(workspace, passphrase, { customer: 'Thief', tier: 'core', days: 9, serial: 'L-9' });
    await revokeLicense(workspace, passphrase, 'L-9');
    for (const host of [1, 2, 3]) store('Globex', reportAfter(host, 'self-test-failed'), { serial: `L-${host}` });
    for (const host of [4, 5, 6]) store(null, reportAfter(host, 'self-test-failed'));
    store('Thief', reportAfter(7, 'self-test-failed'), { serial: 'L-9' });
    store('Initech', reportAfter(8, 'verification-failed', 'installed'));
    const other = reportAfter(9, 'rolled-back');
    store('Hooli', { ...other, outcomes: [{ ...other.outcomes[0]!, release: 1 }] });
    expect(await advance()).toBe('wait');
    expect(await advance('--halt-after', '1', '--dry-run')).toBe('halt');
    expect(rollout()).toMatchObject({ paused: false });
  });

  it('halts, never resumes, and after the vendor resumes halts only for new failures', async () => {
    store('Globex', reportAfter(1, 'self-test-failed'));
    store('Initech', reportAfter(2, 'installed', 'rolled-back'));
    expect(await advance()).toBe('halt');
    vendor.clock.set(NOW + 48 * HOUR);
    expect(await advance()).toBe('paused');
    expect(rollout()).toMatchObject({ paused: true, percent: 5 });
    await changeRollout(vendor.workspace, vendor.passphrase, { channel: 'stable', action: 'resume' });
    expect(await advance('--step-time', '0s')).toBe('widen');
    store('Globex', reportAfter(3, 'self-test-failed'));
    store('Hooli', reportAfter(4, 'verification-failed'));
    expect(await advance()).toBe('halt');
  });

  it('does not widen if the reports are missing or damaged, but still halts', async () => {
    vendor.clock.set(NOW + 48 * HOUR);
    for (const location of [join(folder, 'missing'), vendor.workspace.directory, join(folder, REPORTS_MARKER)])
      expect(await advance('--reports', location)).toBe(codes.reportsUnreadable);
    writeFileSync(store(null, reportAfter(1)), '{');
    expect(await advance('--dry-run')).toBe('widen');
    writeFileSync(store('Globex', reportAfter(2)), '{');
    expect(await advance()).toBe(codes.reportsDamaged);
    expect(rollout()).toMatchObject({ percent: 5 });
    store('Initech', reportAfter(3, 'self-test-failed'));
    expect(await advance('--halt-after', '1')).toBe('halt');
  });

  it('demands the success of new licensed customers at each step, and still keeps to the schedule', async () => {
    const demand = ['--min-successes', '2', '--step-time', '0s'];
    for (const host of [1, 2]) store('Globex', reportAfter(host, 'installed'));
    store(null, reportAfter(3, 'installed'));
    store('Gone', { ...reportAfter(4, 'installed'), release: null });
    store('Mixed', reportAfter(5, 'installed'));
    store('Mixed', reportAfter(6, 'self-test-failed'));
    expect(await advance(...demand)).toBe('unconfirmed');
    store('Initech', reportAfter(7, 'installed'));
    expect(await advance('--min-successes', '2')).toBe('wait');
    expect(await advance(...demand)).toBe('widen');
    store('Globex', reportAfter(8, 'installed'));
    store('Hooli', reportAfter(9, 'installed'));
    expect(await advance(...demand)).toBe('unconfirmed');
    store('Umbrella', reportAfter(10, 'installed'));
    expect(await advance(...demand, '--dry-run')).toBe('widen');
  });

  it('says whom a step waits for, or that it reaches nobody, and prints a command that widens it', async () => {
    const explain = async (): Promise<string> =>
      (await runCli(vendor, ['fleet', 'advance', '--min-successes=1', '--step-time=0s', '--dry-run'])).stdout;
    store('Globex', reportAfter(1));
    expect(await explain()).toContain('nobody new');
    await setChannel(vendor.workspace, vendor.passphrase, { channel: 'stable', release: '2', customers: ['Globex'] });
    const text = await explain();
    expect(text).toContain('Yet to upgrade: Globex.');
    const words = execSync(`printf '%s\\n' ${/: hyper-publish (.*)/.exec(text)![1]}`, { encoding: 'utf8' });
    await runCli(vendor, words.trim().split('\n'), vendor.passphrase.reveal());
    expect(rollout()).toMatchObject({ percent: 25 });
  });

  it('completes a halt that was interrupted', async () => {
    const { workspace, passphrase } = vendor;
    const onStep = (step: string): void => {
      if (step === 'done') throw new RangeError('crash');
    };
    await expect(
      changeRollout(workspace, passphrase, { channel: 'stable', action: 'pause' }, { onStep }),
    ).rejects.toThrow('crash');
    expect(await advance()).toBe('paused');
    expect(isInterrupted(workspace.paths.tree)).toBe(false);
  });

  it('does not undo a step that the vendor takes at the same time', async () => {
    const { workspace, passphrase } = vendor;
    let byVendor: Promise<unknown> | undefined;
    // The clock is first read after the rollouts, so the vendor gets the lock between the decision and the step.
    const now = (): number => {
      byVendor ??= setChannel(workspace, passphrase, { channel: 'stable', release: '2', percent: 80 });
      return NOW;
    };
    const advancing = advanceRollouts({ ...workspace, clock: { now } }, passphrase, {
      steps: [25],
      stepMs: 0,
      minSuccesses: 0,
      haltAfter: 2,
    });
    await expect(advancing).rejects.toMatchObject({ code: codes.releaseRefused });
    await byVendor;
    expect(rollout()).toMatchObject({ percent: 80 });
  });

  it('does not open a release for named customers to others', async () => {
    const { workspace, passphrase } = vendor;
    await changeRollout(workspace, passphrase, { channel: 'stable', action: 'abort' });
    await setChannel(workspace, passphrase, { channel: 'stable', release: '2', customers: ['Globex'] });
    expect(await advance('--step-time', '0s')).toBe('hold');
  });

  it('refuses a policy that it cannot follow, and applies the flags before its name', async () => {
    const policies = [
      '--steps=50,25',
      '--steps=0,100',
      '--steps=101',
      '--steps=',
      '--step-time=24',
      '--halt-after=0',
      '--channel=constructor',
    ];
    for (const flag of policies) expect(await advance(flag), flag).toBe(codes.invalidUsage);
    expect((await runCli(vendor, ['fleet', 'advance'])).stderr).toContain(codes.passphraseRequired);
    expect((await runCli(vendor, ['fleet', '-w', folder, 'advance', '--dry-run'])).stderr).toContain(
      codes.notAWorkspace,
    );
  });

  it('runs with the command line of the shipped unit', async () => {
    const unit = readFileSync(
      new URL('../../../../../deployment/registry/hyper-publish-advance.service', import.meta.url),
      'utf8',
    );
    const { directory } = vendor.workspace;
    writeFileSync(join(directory, 'passphrase'), vendor.passphrase.reveal(), { mode: 0o600 });
    const command = /^ExecStart=\S+ \S+ (.*)$/m
      .exec(unit)![1]!
      .replace('$OPTIONS', /OPTIONS=(.*)"/.exec(unit)![1]!)
      .split(' ')
      .map((word) => word.replace(/\/var\/lib\/hypersync-vendor|\$\{CREDENTIALS_DIRECTORY\}/, directory));
    expect((await runCli(vendor, command)).stdout).toBe(
      'Release 2 on stable stays at 5% until 2030-01-02T00:00:00.000Z.\n',
    );
    vendor.clock.set(NOW + 25 * HOUR);
    expect((await runCli(vendor, command)).stdout).toContain('until 1 more customer(s) report success');
  });
});
