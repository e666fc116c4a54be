import { readdirSync } from 'node:fs';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { isServiceFile } from '../../src/services/paths.ts';
import { handCopiedVersions } from '../../src/services/release-units.ts';
import { failed, ROOT } from '../fixture.ts';
import { ETC, NODE, nodeUnit, ServiceHost, TIMER, UNITS } from './service-host.ts';

const RUNNING_TIMER = { ok: true, output: 'hypersync-backup@n1.timer loaded active waiting Backups\n' };
const SUCCESS = { ok: true, output: '' };

it('accepts every file in deployment/systemd as a service file', () => {
  const names = readdirSync(new URL('../../../deployment/systemd', import.meta.url));
  expect(names).toContain(NODE);
  expect(names.filter((name) => !isServiceFile(name))).toEqual([]);
});

it('installs the units, the user and the links without a network, and changes nothing the second time', async () => {
  const host = await ServiceHost.create();
  await host.publishUnits('2.0.0', { 'sshd.service': '[Service]\n' });
  await host.run('--tier', 'core');
  expect(host.disk.stat('/usr')).toBeNull();
  host.opened.length = 0;
  const { json } = await host.json('services', 'install');
  checkOutput(json);
  expect(json).toMatchObject({ changed: true, current: true, installed: true, units: [NODE] });
  expect(host.disk.readDirectory(UNITS)).toEqual([NODE]);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.0.0'));
  expect(host.read('/usr/local/lib/sysusers.d/hypersync.conf')).toBe('u hypersync\n');
  expect(host.disk.readLink('/usr/local/bin/hypersync')).toBe(`${ROOT}/bin/hypersync`);
  expect(host.commands.slice(1, 3)).toEqual(['systemd-sysusers hypersync.conf', 'systemctl daemon-reload']);
  expect(host.opened).toEqual([]);
  host.commands = [];
  expect((await host.json('services', 'install')).json).toMatchObject({ changed: false });
  expect(host.commands).toEqual([]);
});

it('keeps a foreign program on the PATH, also when it uninstalls', async () => {
  const host = await ServiceHost.create();
  await host.run('--tier', 'core');
  await host.put('/usr/local/bin/hypersync', 'mine');
  expect((await host.run('services', 'install')).stderr).toContain('/usr/local/bin/hypersync is not a link');
  await host.run('uninstall', '--yes');
  expect(host.read('/usr/local/bin/hypersync')).toBe('mine');
});

it('follows an upgrade and a rollback, and stops and restarts a unit that only one release has', async () => {
  const host = await ServiceHost.withServices();
  await host.link(`${ETC}/timers.target.wants/hypersync-backup@n1.timer`, `${UNITS}/${TIMER}`);
  host.answer = (command) => (command.endsWith(' hypersync-backup@*.timer') ? RUNNING_TIMER : SUCCESS);
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  expect(host.disk.readDirectory(UNITS)).toEqual([NODE]);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.1.0'));
  expect(host.commands.slice(-2)).toEqual(['systemctl stop -- hypersync-backup@n1.timer', 'systemctl daemon-reload']);
  await host.run('rollback');
  expect(host.disk.readDirectory(UNITS)).toEqual([TIMER, NODE]);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.0.0'));
  expect(host.commands.at(-1)).toBe('systemctl start --no-block -- hypersync-backup@n1.timer');
});

it('starts the timers and updaters that are still enabled when the services are installed again', async () => {
  const host = await ServiceHost.withServices();
  await host.publishUnits('2.1.0', { [TIMER]: '[Timer]\n', 'hypersync-updater@.service': '[Service]\n' });
  await host.run('upgrade');
  for (const name of [TIMER, NODE, 'hypersync-updater@.service'])
    await host.link(`${ETC}/multi-user.target.wants/${name.replace('@', '@n1')}`, `${UNITS}/${name}`);
  await host.run('services', 'remove');
  host.commands = [];
  await host.run('services', 'install');
  expect(host.commands.filter((command) => command.startsWith('systemctl start'))).toEqual([
    'systemctl start --no-block -- hypersync-backup@n1.timer hypersync-updater@n1.service',
  ]);
});

it('leaves the units alone if the new release fails its self-test', async () => {
  const host = await ServiceHost.withServices();
  await host.publishUnits('2.1.0');
  host.selfTest = () => failed;
  expect((await host.run('upgrade')).code).toBe(83);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.0.0'));
  expect(host.commands).toEqual([]);
});

it('gives a runtime that ships no units those that were released with it', async () => {
  const host = await ServiceHost.create();
  await host.run('--tier', 'core');
  await host.publishUnits('2.0.0', { [TIMER]: '[Timer]\n' });
  await host.run('upgrade');
  await host.run('services', 'install');
  await host.run('rollback');
  expect(host.disk.readDirectory(UNITS)).toEqual(['hypersync-federation@.service', 'hypersync-updater@.service', NODE]);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(handCopiedVersions(NODE)[0]);
});

it('completes a change that ended before systemd had loaded it', async () => {
  const host = await ServiceHost.withServices();
  await host.publishUnits('2.1.0');
  host.answer = (command) => (command.includes('daemon-reload') ? { ok: false, output: 'Timed out.' } : SUCCESS);
  expect((await host.run('upgrade')).stderr).toContain('sudo hyper-install services install');
  expect((await host.json('services')).json).toMatchObject({ installed: true, current: false });
  expect((await host.json('services', 'install')).code).toBe(69);
  host.answer = () => SUCCESS;
  await host.run('upgrade');
  expect(host.commands.at(-1)).toBe('systemctl daemon-reload');
  expect((await host.json('services')).json).toMatchObject({ current: true });
  expect(host.disk.readDirectory(UNITS)).toEqual([NODE]);
});

it('saves an installed unit that was edited in place', async () => {
  const host = await ServiceHost.withServices();
  await host.put(`${UNITS}/${NODE}`, 'edited');
  await host.publishUnits('2.1.0');
  expect((await host.run('upgrade')).stderr).toContain(`saved as ${UNITS}/${NODE}.saved`);
  expect(host.read(`${UNITS}/${NODE}.saved`)).toBe('edited');
});

it('installs no unit from a generation that was modified', async () => {
  const host = await ServiceHost.create();
  await host.publishUnits('2.0.0');
  await host.run('--tier', 'core');
  const tree = host.disk.readLink(`${ROOT}/generations/1/runtime`).replace('../..', ROOT);
  host.disk.changeMode(`${tree}/systemd`, 0o755);
  host.file(`${tree}/systemd/${NODE}`, nodeUnit('6.6.6'));
  expect((await host.run('services', 'install')).code).toBe(80);
  expect(host.disk.stat('/usr')).toBeNull();
});

it('writes another root into the units, and lets only one installation provide them', async () => {
  const host = await ServiceHost.create();
  await host.publishUnits('2.0.0');
  for (const root of [ROOT, '/opt/hs']) await host.run('--tier', 'core', '--root', root);
  await host.run('services', 'install', '--root', '/opt/hs');
  const unit = host.read(`${UNITS}/${NODE}`);
  expect(unit).toContain('ExecStart=/opt/hs/bin/hypersync serve --data-dir /var/lib/hypersync-nodes/%i');
  expect(await host.run('services', 'install')).toMatchObject({ code: 78, stderr: expect.stringContaining('/opt/hs') });
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  await host.run('uninstall', '--yes');
  expect(host.read(`${UNITS}/${NODE}`)).toBe(unit);
});

it('keeps the name of the default root if that is a link to another disk', async () => {
  const host = await ServiceHost.create();
  await host.publishUnits('2.0.0');
  await host.run('--tier', 'core', '--root', '/data/hs');
  await host.link(ROOT, '/data/hs');
  host.overrides = { ...host.overrides, realPath: (path) => (path === ROOT ? '/data/hs' : path) };
  await host.run('services', 'install', '--root', '/data/hs');
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.0.0'));
  const { json } = await host.json('services', 'install', '--root', ROOT);
  expect(json).toMatchObject({ installed: true, changed: false });
});

it.each(['/tmp/hs', '/home/u/hs', '/opt/my root', '/opt/%h', '/opt/$x'])('refuses the root %s', async (root) => {
  const host = await ServiceHost.create();
  await host.run('--tier', 'core', '--root', root);
  const run = await host.run('services', 'install', '--root', root);
  expect(run).toMatchObject({ code: 78, stderr: expect.stringContaining('HS-1660') });
  expect(host.disk.stat('/usr')).toBeNull();
});

it('tells a user who is not root to use sudo', async () => {
  const host = await ServiceHost.withServices();
  host.overrides = { ...host.overrides, machine: { ...host.environment().machine, isAdministrator: false } };
  for (const action of ['install', 'remove'])
    expect((await host.run('services', action, '--root', ROOT)).stderr).toContain('sudo');
  expect((await host.json('services', '--root', ROOT)).json).toMatchObject({ current: true });
});

it('uninstalls the services but no drop-in, and removes nothing while a node runs', async () => {
  const host = await ServiceHost.withServices();
  await host.put(`${ETC}/${NODE}.d/mine.conf`, 'mine');
  host.answer = () => ({ ok: true, output: 'hypersync@n1.service loaded activating auto-restart Node\n' });
  expect((await host.run('uninstall', '--yes')).stderr).toContain('hypersync@n1.service is still running');
  expect(host.current).not.toBeNull();
  expect(host.disk.readDirectory(UNITS)).toEqual([TIMER, NODE]);
  host.answer = () => SUCCESS;
  expect((await host.run('uninstall', '--yes')).code).toBe(0);
  for (const folder of [UNITS, '/usr/local/bin', '/usr/local/lib/sysusers.d'])
    expect(host.disk.readDirectory(folder)).toEqual([]);
  expect(host.disk.stat('/usr/local/lib/hypersync')).toBeNull();
  expect(host.read(`${ETC}/${NODE}.d/mine.conf`)).toBe('mine');
});

it('removes nothing while an issuer runs', async () => {
  const host = await ServiceHost.withServices();
  const output = 'hypersync-issuer.service loaded active running Issuer\n';
  host.answer = (...call) => (call.flat().join(' ').includes('hypersync-issuer') ? { ok: true, output } : SUCCESS);
  expect((await host.run('uninstall', '--yes')).stderr).toMatch(
    /runs a cluster's issuer[^]*systemctl stop hypersync-issuer/,
  );
  expect(host.current).not.toBeNull();
});
