import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { BackgroundProcess } from '../harness/process.ts';
import { hypersyncOn, startByHand, untilReady } from './harness/by-hand.ts';
import { Site } from './harness/site.ts';
import { SiteVendor } from './harness/vendor.ts';

it('a host has systemd, no Node.js and no route out, and cannot change the settings of the kernel', async () => {
  await using site = await Site.create();
  const [host] = await site.boot(1);
  expect(await host.run('cat /proc/1/comm')).toBe('systemd');
  expect(await host.attempt('command -v node')).toMatchObject({ code: 1 });
  expect(await host.run('ip route')).toMatch(/^10\.0\.0\.0\/24 dev eth0[^\n]*$/);
  expect(await host.run('findmnt --noheadings --output OPTIONS /proc/sys')).toMatch(/^ro,/);
  expect(await host.run('setpriv --dump | grep bounding')).not.toMatch(/sys_time|sys_module/);
  expect(await host.run('id -un; sudo id -un', { user: 'admin' })).toBe('admin\nroot');
  expect(await host.attempt('sudo -n true', { user: 'guest' })).toMatchObject({ code: 1 });
});

it('the hosts and the programs on the bridge are removed when the test is killed', async () => {
  const script = `
    const { Site } = await import(${JSON.stringify(new URL('harness/site.ts', import.meta.url).href)});
    const site = await Site.create();
    site.onBridge('sleep', ['600']);
    await site.boot(1);
    console.log(site.folder);`;
  await using test = new BackgroundProcess(process.execPath, ['--input-type=module', '--eval', script]);
  const folder = await test.firstLine();
  const group = readFileSync(join(folder, 'cgroup'), 'utf8').trim();
  expect(readFileSync(join(group, 'cgroup.events'), 'utf8')).toContain('populated 1');

  await test.stop('SIGKILL');
  // Only a control group without processes can be removed.
  await expect.poll(() => [folder, group].filter((path) => existsSync(path))).toEqual([]);
});

it('a member that was set up by hand keeps its data through a reboot, a power cut and an upgrade', async () => {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site);
  const [host] = await site.boot(1);
  await vendor.install(host);
  await startByHand([host]);
  await host.run(`${hypersyncOn(host)} propose greeting hello`);

  await host.reboot();
  await untilReady(host);
  await host.cutPower();
  await host.start();
  await untilReady(host);

  await vendor.publishRuntime((files) => files.set('NEWS', Buffer.from('A new release.')));
  await host.run(`${hypersyncOn(host)} upgrade --release 2 --yes --allow-downtime --soak 1`);
  expect(await host.read('/var/lib/hypersync/current/runtime/NEWS')).toBe('A new release.');
  expect(await host.run(`${hypersyncOn(host)} read greeting`)).toBe('hello');
});
