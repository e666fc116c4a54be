import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it } from 'vitest';
import { newestRevocations } from '../../src/sources/revocations.ts';
import { HostInstallation } from '../../src/updater/installation.ts';
import type { Job } from '../../src/updater/journal.ts';
import { Upkeep } from '../../src/updater/upkeep.ts';
import { contextOf } from '../fixture.ts';
import { ETC, NODE, nodeUnit, ServiceHost, TIMER, UNITS } from './service-host.ts';

const INTERVAL_MS = 900_000;

/** Returns an installation at generation 2, which lacks the enabled timer of generation 1, and a job that goes to 1. */
async function goingBack(host: ServiceHost): Promise<{ installation: HostInstallation; job: Job }> {
  await host.link(`${ETC}/timers.target.wants/hypersync-backup@n1.timer`, `${UNITS}/${TIMER}`);
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  const context = await contextOf(host);
  const release = context.store.state().generations[0]?.lock?.manifest.release;
  const job = { release, generation: 1, previous: 2, choice: null, previousChoice: null } as Job;
  return { installation: new HostInstallation(context, { nodeFile: '/n.yaml', dataDir: '/n' }), job };
}

it('installs the units before it switches, and starts a returning unit only afterwards', async () => {
  const host = await ServiceHost.withServices();
  const { installation, job } = await goingBack(host);
  const steps: string[] = [];
  host.answer = async (command) => {
    if (/daemon-reload| start /.test(command)) steps.push(`${command.split(' ')[1]} at ${host.current}`);
    if (!command.startsWith('systemd-run')) return { ok: true, output: '' };
    const { code, stderr } = await host.run(...command.slice(command.indexOf('services install')).split(' '));
    return { ok: code === 0, output: stderr };
  };
  await installation.activate(job);
  expect(steps).toEqual(['daemon-reload at generations/2', 'daemon-reload at generations/1', 'start at generations/1']);
  expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit('2.0.0'));
  await installation.restore(job);
  expect([host.current, host.read(`${UNITS}/${NODE}`)]).toEqual(['generations/2', nodeUnit('2.1.0')]);
});

it('activates no generation whose units cannot be installed, but rolls back to one', async () => {
  const host = await ServiceHost.withServices();
  const { installation, job } = await goingBack(host);
  host.answer = () => ({ ok: false, output: 'No space left on device.' });
  await expect(installation.activate(job)).rejects.toMatchObject({ code: 'HS-1661' });
  expect(host.current).toBe('generations/2');
  await installation.restore({ ...job, previous: 1 });
  expect(host.current).toBe('generations/1');
});

it.each([
  ['warn', 'generations/1'],
  ['hidden', 'generations/1'],
  ['block', 'generations/2'],
  ['quarantine', 'generations/2'],
] as const)('ends a turn on a version with a recall at the level %s in %s', async (level, current) => {
  const host = await ServiceHost.withServices();
  const { installation, job } = await goingBack(host);
  const at = new Date(host.vendor.now).toISOString();
  host.vendor.revocations.push({
    package: '@hypersync/runtime',
    version: '2.0.0',
    level,
    reason: 'No.',
    replacement: null,
    at,
  });
  host.vendor.publish();
  const code = await installation.activate(job).catch((error) => error.code);
  expect([host.current, code]).toEqual([current, current === 'generations/1' ? undefined : 'HS-2800']);
});

it('fetches recalls at its start and after each interval, without a license, unless that is turned off', async () => {
  const host = await ServiceHost.withServices();
  const context = await contextOf(host);
  host.vendor.revocations.push({
    package: '@hypersync/mechanism-gossip',
    version: '1.0.0',
    level: 'quarantine',
    reason: 'It is broken.',
    replacement: null,
    at: new Date(host.vendor.now).toISOString(),
  });
  host.vendor.publish();
  host.opened.length = 0;
  new Upkeep(context, 0, () => 0).startDue();
  await delay(20);
  expect(host.opened).toEqual([]);

  let now = 0;
  const upkeep = new Upkeep(context, INTERVAL_MS, () => now);
  upkeep.startDue();
  await expect.poll(async () => (await newestRevocations(context))?.yanked).toMatchObject([{ level: 'quarantine' }]);
  await upkeep.stop();
  expect(host.opened.map(({ token }) => token)).toEqual([null, null]);
  for (const [time, opened] of [
    [INTERVAL_MS / 2, 2],
    [INTERVAL_MS, 4],
  ] as const) {
    now = time;
    upkeep.startDue();
    await upkeep.stop();
    expect(host.opened).toHaveLength(opened);
  }
});

it('reports an unreachable registry once, and keeps trying', async () => {
  const host = await ServiceHost.withServices();
  const errors: string[] = [];
  let [now, attempts] = [0, 0];
  const upkeep = new Upkeep(await contextOf(host, errors), INTERVAL_MS, () => (now += 60_000));
  host.registry = () => {
    attempts++;
    throw new HyperSyncError(codes.registryTimeout, 'The registry is down.');
  };
  await expect.poll(() => (upkeep.startDue(), attempts)).toBeGreaterThan(2);
  await upkeep.stop();
  expect(errors.filter((line) => line.includes('The registry is down.'))).toHaveLength(1);
});

it('does not let a registry that hangs delay an upgrade', async () => {
  const host = await ServiceHost.withServices();
  const upkeep = new Upkeep(await contextOf(host), INTERVAL_MS, () => 0);
  const { promise: isAsked, resolve } = Promise.withResolvers<void>();
  const answering = host.registry;
  host.registry = (options) => ({
    ...answering(options),
    metadata: () =>
      new Promise((_, reject) => {
        options.signal?.addEventListener('abort', () => reject(new Error('Aborted.')));
        resolve();
      }),
  });
  upkeep.startDue();
  await isAsked;
  expect(await upkeep.pausedFor(async () => upkeep.isPaused)).toBe(true);
});

it.each(['soon', '-1', '9999999'])('refuses the recall interval %s', async (value) => {
  const host = await ServiceHost.withServices();
  host.overrides = { ...host.overrides, env: { HYPERSYNC_RECALL_INTERVAL: value } };
  const run = await host.run('updater', '--node', 'node.yaml', '--restart', 'true');
  expect(run).toMatchObject({ code: 64, stderr: expect.stringContaining('HYPERSYNC_RECALL_INTERVAL must be') });
});
