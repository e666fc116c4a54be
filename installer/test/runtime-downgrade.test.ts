import { openStore } from '@hypersync/store';
import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { createReporter } from '../src/report.ts';
import { resolveSettings } from '../src/settings.ts';
import { HostInstallation } from '../src/updater/installation.ts';
import { Host } from './fixture.ts';

const WARNING = /runtime 0\.1\.0 cannot start a node whose cluster is at feature version 2/;

async function hostThatRan(...versions: readonly string[]): Promise<Host> {
  const host = new Host(await createFakeVendor());
  for (const version of versions) {
    await host.vendor.addRuntime(version);
    host.vendor.publish();
    expect((await host.run('--tier', 'core')).stderr).not.toContain('feature version');
  }
  return host;
}

it('a rollback warns if the older runtime does not support feature version 2', async () => {
  const host = await hostThatRan('0.1.0', '0.2.0', '0.2.1');
  expect((await host.run('rollback')).stderr).not.toContain('feature version');
  expect(await host.run('rollback')).toMatchObject({ code: 0, stderr: expect.stringMatching(WARNING) });
  expect((await host.run('rollback', '--to', '3')).stderr).not.toContain('feature version');
});

it('a rollback to runtime 0.2.0 warns of feature version 3', async () => {
  const host = await hostThatRan('0.2.0', '0.3.0');
  expect((await host.run('rollback')).stderr).toMatch(/runtime 0\.2\.0 cannot start .* at feature version 3/);
});

it('the installation of an older runtime warns before it asks for confirmation', async () => {
  const host = await hostThatRan('0.2.0');
  await host.vendor.addRuntime('0.1.0');
  host.vendor.publish();
  expect(await host.run('upgrade')).toMatchObject({ code: 64, stderr: expect.stringMatching(WARNING) });
  expect(host.current).toBe('generations/1');
});

it('the updater offers a runtime only if it declares that its nodes talk to one, whatever its number', async () => {
  const host = await hostThatRan('0.3.0');
  const environment = host.environment();
  const settings = await resolveSettings(environment, {});
  const store = openStore({ ...environment, root: settings.root });
  const context = { environment, settings, store, report: createReporter(environment, settings.output, false) };
  const installation = new HostInstallation(context, { nodeFile: '/tmp/node.yaml', dataDir: '/tmp/data' });
  const selector = { release: null, channel: null, isAsked: false };

  await host.publishRuntime('0.1.5', 'feature-version-3', 'updater');
  expect(await installation.offer(selector)).toMatchObject({ changes: [{ to: '0.1.5' }] });
  await host.publishRuntime('7.0.0', 'feature-version-3');
  await expect(installation.offer(selector)).rejects.toThrow('do not work with an updater');
});
