import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor } from '@hypersync/testkit';
import { beforeEach, expect, it } from 'vitest';
import { Host, printedCommand, writeSecret } from '../fixture.ts';

const DAY = 86_400_000;

let host: Host;
let paid: string;

beforeEach(async () => {
  const vendor = await createFakeVendor({ mechanisms: ['gossip', 'raft'] });
  const terms = { serial: 'trial', trial: true, expires: vendor.now + DAY, graceDays: 1 };
  host = new Host(vendor);
  paid = writeSecret(await vendor.license('basic'));
  await host.run('--tier', 'pro', '--license', writeSecret(await vendor.license('pro', terms)));
});

async function follow(advice: string): Promise<void> {
  const { code, stderr } = await host.run(...printedCommand(advice, 'run:'));
  expect(code, stderr).toBe(0);
  expect((await host.json('status')).json).toMatchObject({ ok: true, tier: 'basic' });
}

it('names a rollback to an unlicensed tier, with commands that lead back', async () => {
  await follow((await host.run('license', paid)).stderr);
  const rollback = await host.run('rollback');
  expect(rollback).toMatchObject({ code: 0, stderr: expect.stringContaining('for Basic, but PRO is installed') });
  await follow(rollback.stderr);

  for (const command of ['status', 'upgrade']) {
    await host.run('rollback', '--to', '1');
    await host.run('prune', '--keep', '0');
    const { code, stdout, stderr } = await host.run(command);
    expect(code).toBe(77);
    await follow(stdout + stderr);
  }
});

it('shows only the declined releases of the installed tier', async () => {
  await host.vendor.addPlugin('gossip', '1.1.0');
  host.vendor.publish();
  const { release } = (await host.json('upgrade')).json;
  await host.run('--tier', 'basic', '--license', paid, '--yes');
  for (const declines of [[], [{ release }]]) {
    await host.run('rollback');
    const { json } = await host.json('status');
    checkOutput(json);
    expect(json.declines).toMatchObject(declines);
  }
});

it('points to the paid license once the trial has expired or is revoked', async () => {
  const { vendor, clock } = host;
  const passDay = (): void => {
    vendor.repository.now += DAY;
    clock.set(vendor.now);
    vendor.publish();
  };
  passDay();
  const inGrace = await host.run('upgrade');
  expect(inGrace.stdout + inGrace.stderr).toContain('your paid license');
  passDay();
  expect((await host.run('upgrade')).stderr).toMatch(/HS-1303[^]*Available tiers: CORE\.[^]*your paid license/);
  vendor.revokedSerials.push('trial');
  vendor.publish();
  expect((await host.run('upgrade')).stderr).toMatch(/HS-1307[^]*your paid license/);
  expect((await host.run('status')).stdout).toMatch(/HS-1307[^]*your paid license/);
});
