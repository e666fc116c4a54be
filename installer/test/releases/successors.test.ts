import type { TierId } from '@hypersync/manifest';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { adoptLicense } from '../../src/maintenance/renewal.ts';
import { Upkeep } from '../../src/updater/upkeep.ts';
import { contextOf, Host, ROOT, writeSecret, type Run } from '../fixture.ts';
import { enterEpoch } from '../nodes/local-node.ts';

const DAY = 86_400_000;

let vendor: FakeVendor;
let host: Host;
let first: string;
let issued: number;

beforeEach(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip', 'raft', 'paxos'] });
  for (const role of ['timestamp', 'snapshot', 'targets']) vendor.repository.lifetimes[role] = 300;
  vendor.publish();
  issued = 1;
  first = await vendor.license('pro', { serial: 'L-1', expires: vendor.now + 30 * DAY });
  host = new Host(vendor);
  await install(host, 'pro');
});

const install = (on: Host, tier: TierId, ...flags: string[]): Promise<Run> =>
  on.json('--tier', tier, '--license', writeSecret(first), ...flags);

async function replace(old: string, tier: TierId, terms: Parameters<FakeVendor['license']>[1] = {}): Promise<string> {
  const token = await vendor.license(tier, { serial: `L-${++issued}`, sequence: issued, ...terms });
  vendor.successors.push([old, token]);
  vendor.publish();
  return token;
}

async function savedSerial(on = host): Promise<string> {
  return (await on.json('license')).json.license.serial;
}

/** Lets the clocks of the vendor and the host advance. */
function pass(days: number): void {
  vendor.repository.now += days * DAY;
  host.clock.set(vendor.now);
}

/** Returns an updater's upkeep, and a function that runs its refresh once. */
async function upkeepOf(errors: string[] = []): Promise<{ upkeep: Upkeep; refresh: () => Promise<void> }> {
  let now = 0;
  const upkeep = new Upkeep(await contextOf(host, errors), DAY, () => now);
  onTestFinished(() => upkeep.stop());
  const refresh = async (): Promise<void> => {
    // A refresh that starts after this one shows that this one has ended.
    const opened = host.opened.length;
    await expect
      .poll(() => ((now += 2 * DAY), upkeep.startDue(), host.opened.length - opened), { interval: 5, timeout: 30_000 })
      .toBeGreaterThan(2);
    await upkeep.stop();
  };
  return { upkeep, refresh };
}

it('installs with the last successor of an expired license, and the old file then changes nothing', async () => {
  await replace(await replace(first, 'pro'), 'pro');
  pass(100);
  const fresh = new Host(vendor);
  expect((await install(fresh, 'pro')).code).toBe(0);
  expect(await savedSerial(fresh)).toBe('L-3');
  expect((await install(fresh, 'pro')).json).toMatchObject({ changed: false });
  const again = await fresh.json('license', writeSecret(first));
  expect(again.json).toMatchObject({ changed: false, license: { serial: 'L-3' } });
  expect(again.stderr).toContain('has already saved');

  expect((await host.json('upgrade')).json).toMatchObject({ changed: true });
  expect(await savedSerial()).toBe('L-3');
});

it('saves a successor with --refresh or from a bundle that another customer has made', async () => {
  const second = await replace(first, 'pro');
  const planned = await host.json('license', '--refresh', '--dry-run');
  checkOutput(planned.json);
  expect(planned.json).toMatchObject({ changed: true, license: { serial: 'L-2' } });
  expect(await savedSerial()).toBe('L-1');
  const refreshed = await host.json('license', '--refresh');
  checkOutput(refreshed.json);
  expect(refreshed.json).toMatchObject({ changed: true, license: { serial: 'L-2' } });
  expect((await host.json('license', '--refresh')).json.changed).toBe(false);

  await replace(second, 'pro');
  expect((await host.run('bundle', '--tier', 'core', '--out', '/tmp/b.tgz')).code).toBe(0);
  const offline = await host.json('license', '--offline', '/tmp/b.tgz');
  expect(offline.json).toMatchObject({ changed: true, license: { serial: 'L-3' } });
});

it('goes on with the bundle that has brought a successor, because it refuses the earlier one from then on', async () => {
  await host.run('bundle', '--out', '/tmp/first.tgz');
  await host.run('upgrade', '--offline', '/tmp/first.tgz');
  await replace(first, 'pro');
  const connected = new Host(vendor);
  await connected.run('bundle', '--tier', 'pro', '--license', writeSecret(first), '--out', '/tmp/next.tgz');
  host.disk.writeFile('/tmp/next.tgz', connected.disk.readFile('/tmp/next.tgz', 1 << 26), 0o644);
  expect((await host.json('license', '--offline', '/tmp/next.tgz')).json.changed).toBe(true);
  expect(await host.run('upgrade')).toMatchObject({ code: 0, stderr: expect.stringContaining('/tmp/next.tgz') });
});

it('takes nothing that is sealed for another license, is revoked or has not started', async () => {
  await replace(await vendor.license('pro', { customer: 'Globex', serial: 'G-1' }), 'pro', { customer: 'Globex' });
  vendor.revokedSerials.push('L-3');
  await replace(first, 'pro');
  await replace(first, 'pro', { notBefore: vendor.now + DAY });
  expect((await host.json('license', '--refresh')).json).toMatchObject({ changed: false, license: { serial: 'L-1' } });

  pass(2);
  vendor.revokedSerials.push('L-1');
  vendor.publish();
  expect((await host.json('license', '--refresh')).json.error.code).toBe('HS-1307');
  expect((await host.json('upgrade')).json.error.code).toBe('HS-1307');
});

it('keeps the higher tier running after a downgrade, but gives it no later release', async () => {
  await replace(await replace(first, 'pro'), 'basic');
  await host.run('upgrade');
  expect(await savedSerial()).toBe('L-2');
  expect((await install(host, 'pro')).json).toMatchObject({ changed: false });
  expect((await install(new Host(vendor), 'pro')).json.error).toMatchObject({
    code: 'HS-1301',
    hint: expect.stringContaining('--replacement'),
  });
  const replacement = new Host(vendor);
  expect((await install(replacement, 'pro', '--replacement')).code).toBe(0);
  expect(await savedSerial(replacement)).toBe('L-2');

  pass(1);
  await vendor.addPlugin('raft', '1.1.0');
  vendor.publish();
  const nextStep = expect.stringContaining('run hypersync upgrade --tier basic.');
  expect((await host.json('upgrade')).json.error).toMatchObject({ code: 'HS-1301', hint: nextStep });
  const shown = (await host.json('license', '--refresh')).json;
  checkOutput(shown);
  expect(shown).toMatchObject({ changed: false, license: { serial: 'L-2' }, successor: { serial: 'L-3', nextStep } });
  expect(await host.run('status')).toMatchObject({ code: 0, stdout: nextStep });

  expect((await host.run('--tier', 'basic', '--channel', 'stable', '--yes')).code).toBe(0);
  expect(await savedSerial()).toBe('L-3');
});

it('grants nothing for a change that was cancelled before its start', async () => {
  first = await vendor.license('pro', { serial: 'L-later', notBefore: vendor.now + DAY });
  await replace(first, 'basic');
  pass(2);
  const fresh = new Host(vendor);
  fresh.clock.set(vendor.now);
  expect((await install(fresh, 'pro', '--replacement')).json.error.code).toBe('HS-1301');
});

it('does not let a clock that is set back restore a replaced license', async () => {
  await replace(first, 'basic', { notBefore: vendor.now + 60_000 });
  const behind = new Host(vendor);
  vendor.repository.now += 120_000;
  vendor.publish();
  expect((await install(behind, 'pro')).json.error.code).toBe('HS-1301');
});

it('keeps its license while its cluster exceeds the node limit of the successor, and still upgrades', async () => {
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'raft', featureVersion: 1 }, 5);
  const second = await replace(first, 'pro', { nodes: 3 });
  await vendor.addPlugin('raft', '1.1.0');
  vendor.publish();
  expect((await host.json('upgrade')).json.changed).toBe(true);
  const errors: string[] = [];
  const { upkeep, refresh } = await upkeepOf(errors);
  await refresh();
  await refresh();
  expect([await savedSerial(), upkeep.pendingSuccessor]).toEqual(['L-1', second]);
  expect(errors.filter((line) => line.includes('hypersync members remove'))).toHaveLength(1);

  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 2, mechanism: 'raft', featureVersion: 1 }, 3);
  await refresh();
  expect([await savedSerial(), upkeep.pendingSuccessor]).toEqual(['L-2', null]);
});

it('lets the updater adopt a successor when it starts, even if the registry is out of reach by then', async () => {
  await replace(first, 'pro', { notBefore: vendor.now + 10 * DAY });
  const { upkeep, refresh } = await upkeepOf();
  await refresh();
  expect([await savedSerial(), upkeep.pendingSuccessor]).toEqual(['L-1', null]);
  pass(10);
  vendor.repository.files.delete('metadata/timestamp.json');
  await refresh();
  expect(await savedSerial()).toBe('L-2');
});

it('lets the updater adopt a successor from the bundle that it is given', async () => {
  await replace(first, 'pro');
  await host.run('bundle', '--tier', 'core', '--out', '/tmp/b.tgz');
  host.overrides = { env: { HYPERSYNC_OFFLINE: '/tmp/b.tgz' } };
  host.opened.length = 0;
  const { upkeep } = await upkeepOf();
  upkeep.startDue();
  await expect.poll(() => savedSerial(), { timeout: 30_000 }).toBe('L-2');
  expect(host.opened).toEqual([]);
});

it('adopts a license only in place of the one that it was meant to replace', async () => {
  const context = await contextOf(host);
  const token = await vendor.license('pro', { serial: 'G-1', customer: 'Globex' });
  const lower = await vendor.license('basic', { serial: 'L-2', sequence: 2 });
  await expect(adoptLicense(context, lower, { replaces: 'L-1' })).rejects.toMatchObject({ code: 'HS-1301' });
  expect(await adoptLicense(context, token, { replaces: 'L-0' })).toBe('overtaken');
  expect(await adoptLicense(context, token, { replaces: 'L-1' })).toBe('saved');
  expect(await adoptLicense(context, token, { replaces: 'L-1' })).toBe('already-saved');
});

it('writes the successor to a private file without an installation, and refuses an expired license', async () => {
  const bare = new Host(vendor);
  const fetch = (...flags: string[]): Promise<Run> =>
    bare.json('license', writeSecret(first), '--refresh', '--out', '/tmp/new.jwt', ...flags);
  expect((await fetch()).json).toMatchObject({ changed: true, replaces: null, license: { serial: 'L-1' } });
  bare.clock.set(vendor.now + 100 * DAY);
  expect((await fetch()).json.error.code).toBe('HS-1303');

  const second = await replace(first, 'basic');
  checkOutput((await fetch('--dry-run')).json);
  const run = await fetch();
  checkOutput(run.json);
  expect(run.json).toMatchObject({ changed: true, replaces: 'L-1', license: { serial: 'L-2', tier: 'basic' } });
  expect(run.stdout + run.stderr).not.toContain(second);
  expect(Buffer.from(bare.disk.readFile('/tmp/new.jwt', 9999)).toString()).toBe(`${second}\n`);
  expect([bare.disk.stat('/tmp/new.jwt')?.mode, bare.disk.stat(ROOT)]).toEqual([0o600, null]);
  expect((await fetch()).json.changed).toBe(false);
});
