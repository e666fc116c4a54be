// An unmodified Verdaccio whose uplink is the vendor's registry must serve the installer, and must stay current.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRegistry } from '@hypersync/registry-client';
import { createFakeVendor, writeVendorTree } from '@hypersync/testkit';
import { expect, it, onTestFinished } from 'vitest';
import { Host, writeSecret } from '../../installer/test/fixture.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { makeTree } from '../../registry/test/fixture.ts';
import { createRegistryServer } from '../../registry/src/index.ts';
import { stockTools } from './tools.ts';
import { privateAccess, startVerdaccio } from './verdaccio.ts';

const DAY = 86_400_000;

it('serves the tiers of its own license with basic authentication, across renewals and releases', async () => {
  const port = await freePort();
  const { vendor, tree } = await makeTree(await createFakeVendor({ registry: `http://127.0.0.1:${port}` }));
  const clock = { now: () => vendor.now };
  const registry = await createRegistryServer({ tree, clock, recheckMs: 0 });
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-mirror-'));
  onTestFinished(async () => {
    await registry.close();
    for (const path of [tree, folder]) rmSync(path, { recursive: true, force: true });
  });
  const url = await registry.listen({ port });
  const user = { name: 'ops', password: 'pass word#7' };
  const uplink = { url, maxage: '1ms', auth: { type: 'bearer', token: await vendor.license('basic') } };
  const { address } = await startVerdaccio(stockTools(), folder, {
    user,
    settings: { ...privateAccess('vendor'), uplinks: { vendor: uplink } },
    onStart: (pid) => onTestFinished(() => void process.kill(pid, 'SIGTERM')),
  });

  const host = new Host(vendor);
  host.overrides = { clock, openRegistry: (options, unpack) => openRegistry({ ...options, partials: null }, unpack) };
  const mirror = ['--registry', address, '--token-file', writeSecret(`${user.name}:${user.password}`)];
  const license = ['--license', writeSecret(await vendor.license('pro'))];
  expect(await host.json('--tier', 'basic', ...license, ...mirror)).toMatchObject({ code: 0 });

  const beyond = await host.json('plan', '--tier', 'pro', ...license, ...mirror);
  expect(beyond.json.error).toMatchObject({ code: 'HS-1413', hint: expect.stringContaining('mirror') });

  // The metadata that Verdaccio has cached expires after a day.
  vendor.repository.now += 2 * DAY;
  await vendor.addPlugin('raft', '1.1.0');
  vendor.publish();
  await writeVendorTree(vendor, tree);
  expect(await host.json('upgrade', ...mirror)).toMatchObject({ code: 0 });
  expect((await host.json('verify')).json.plugins).toContainEqual(
    expect.objectContaining({ name: '@hypersync/mechanism-raft', version: '1.1.0' }),
  );
});
