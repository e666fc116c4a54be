import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { declineRelease } from '../../src/releases/history.ts';
import { HostInstallation } from '../../src/updater/installation.ts';
import { contextOf, failed, Host, passed, ROOT } from '../fixture.ts';

/** Upgrades once for each version. Null stands for a release that has only a new number. */
async function upgradeThrough(host: Host, ...versions: (string | null)[]): Promise<void> {
  for (const version of versions) {
    if (version !== null) await host.vendor.addPlugin('gossip', version);
    host.vendor.publish();
    await host.run('upgrade');
  }
}

async function hostAfter(...versions: (string | null)[]): Promise<Host> {
  const host = new Host(await createFakeVendor());
  await host.run('--tier', 'core');
  await upgradeThrough(host, ...versions);
  return host;
}

it('each rollback reaches other contents, and gc keeps those generations', async () => {
  const host = await hostAfter('1.1.0', null, '1.2.0', null, null);
  await host.run('prune');
  expect((await host.json('generations')).json.generations).toMatchObject([{ id: 1 }, { id: 3 }, { id: 6 }]);
  expect((await host.json('rollback')).json.generation).toBe(3);
  expect((await host.json('rollback')).json.generation).toBe(1);
  expect((await host.json('rollback')).json.error.code).toBe('HS-1611');
});

it('a rollback skips the generations that an earlier one has passed over', async () => {
  const host = await hostAfter('1.1.0', '1.2.0');
  await host.run('rollback', '--to', '1');
  await upgradeThrough(host, '1.3.0');
  expect((await host.json('rollback')).json.generation).toBe(1);
});

it('remembers a failed release after gc and many others, and keeps the choice small', async () => {
  const host = await hostAfter();
  host.selfTest = () => failed;
  await upgradeThrough(host, '1.1.0');
  host.selfTest = () => passed;
  await host.run('prune', '--keep', '0');
  const context = await contextOf(host);
  for (let release = 100; release < 170; release++)
    await declineRelease(context, { release, contents: String(release).padEnd(64, 'f'), reason: 'rolled-back' });
  await upgradeThrough(host, null);
  expect(host.current).toBe('generations/1');
  expect(host.disk.stat(`${ROOT}/choice.json`)?.size).toBeLessThan(4096);
  expect((await host.run('status')).stdout).toContain('failed its self-test');

  await host.run('upgrade', '--channel', 'stable');
  await upgradeThrough(host, '1.2.0');
  expect((await host.run('status')).stdout).not.toContain('failed its self-test');
  expect((await host.json('uninstall', '--yes')).json.kept).toEqual([]);
});

it('declines by contents what an installer of 0.3.0 has declined by number', async () => {
  const host = await hostAfter('1.1.0');
  await host.run('rollback');
  host.disk.remove(`${ROOT}/history.json`);
  await upgradeThrough(host, null);
  expect(host.current).toBe('generations/1');
});

it('an updater does not offer a release again that has failed its self-test', async () => {
  const host = await hostAfter();
  await host.publishRuntime('2.0.0', 'updater');
  const { json: installed } = await host.json('upgrade');
  await host.publishRuntime('2.1.0', 'updater');
  const updater = new HostInstallation(await contextOf(host), { nodeFile: '/n.yaml', dataDir: '/n' });
  const selector = { release: null, channel: 'stable', isAsked: false };
  const { release } = await updater.offer(selector);
  host.selfTest = () => failed;
  const order = { upgrade: 'u', selector, release, action: 'prepare', timeoutSeconds: 1 } as const;
  await expect(updater.prepare(order, async () => {})).rejects.toMatchObject({ code: 'HS-1608' });
  host.vendor.publish();
  expect(await updater.offer(selector)).toMatchObject({ release: installed.release, changes: [] });
});
