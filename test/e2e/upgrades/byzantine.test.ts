// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Part, Upgrade } from '../../../packages/runtime/host/src/upgrade/part.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { NEW, OLD } from './simulated-host.ts';

const boot = (seed = 1): Promise<SimulatedCluster> =>
  SimulatedCluster.boot({ seed, weights: [1, 1, 1, 1], isByzantine: true });

const ORDER = ['n1', 'n2', 'n3', 'n4'];
const UPGRADE: Upgrade = {
  id: 'shared',
  number: 1,
  release: NEW,
  name: null,
  selector: { release: null, channel: null, isAsked: false },
  by: 'admin',
  startedAt: 0,
  notAfter: null,
  order: ORDER,
  outdated: ORDER,
  cluster: 'cluster',
  allowDowntime: false,
  soakSeconds: 1,
  timeoutSeconds: 300,
};

async function start(cluster: SimulatedCluster, upgrade = UPGRADE): Promise<void> {
  const askers = [cluster.host(0).member!, cluster.host(1).member!];
  for (const member of askers) member.request = { start: upgrade };
  await cluster.runUntil(() => cluster.hosts.every(({ member }) => member?.isBusy));
  for (const member of askers) member.request = {};
}

/** Tells all others that the last member has this part. */
async function forge(cluster: SimulatedCluster, claim: Partial<Part>): Promise<void> {
  const part: Part = { upgrade: UPGRADE, step: 'prepared', stop: null, end: null, ...claim };
  cluster.broadcast(cluster.host(3), { run: 0, serial: cluster.now, release: OLD, hasUpdater: true, part });
  await cluster.runFor(500);
}

describe('one Byzantine member', () => {
  it('starts no upgrade, not even beside a request with other settings', async () => {
    const cluster = await boot();
    cluster.host(0).member!.request = { start: { ...UPGRADE, allowDowntime: true } };
    cluster.start(UPGRADE, cluster.host(3));
    await cluster.runFor(5000);
    expect(cluster.hosts.slice(0, 3).map(({ disk }) => disk.part)).toEqual([null, null, null]);
  });

  it('neither stops, ends nor replaces an upgrade', async () => {
    const cluster = await boot();
    await start(cluster);
    cluster.host(3).member!.request = { abort: { id: UPGRADE.id, by: 'admin', keep: false } };
    await forge(cluster, { stop: 'No.' });
    for (const outcome of ['done', 'cancelled', 'stopped'] as const) await forge(cluster, { end: { outcome, at: 0 } });
    for (const number of [1, 2]) await forge(cluster, { upgrade: { ...UPGRADE, id: 'other', number } });
    expect(await cluster.settle()).toBe('done');
  });

  it('cannot keep an upgrade in progress by changing its step', async () => {
    const cluster = await boot();
    await start(cluster, { ...UPGRADE, timeoutSeconds: 12 });
    await cluster.runUntil(() => cluster.host(2).disk.part?.step === 'upgraded');
    cluster.host(3).powerOff();
    for (let i = 0; i < 200; i++) await forge(cluster, { step: i % 2 === 0 ? 'restarting' : 'soaking' });
    for (const { disk } of cluster.hosts.slice(0, 3)) expect(disk.part?.end?.outcome).toBe('stopped');
  });
});

describe.each([0, 1, 2, 3])('a Byzantine cluster, with member %d affected,', (position) => {
  it.each([
    ['prepare fails', 'cancelled'],
    ['crashes before its socket', 'rolled-back'],
    ['crashes while soaking', 'rolled-back'],
  ] as const)('goes back before the timeout of a step: %s', async (defect, outcome) => {
    const cluster = await boot(position);
    cluster.host(position).defects.add(defect);
    await start(cluster);
    expect(await cluster.settle()).toBe(outcome);
    for (const { disk } of cluster.hosts) expect(disk.part?.stop).toContain(`"${ORDER[position]}" failed`);
  });

  it('finishes although that member loses its record', async () => {
    const cluster = await boot(position);
    await start(cluster);
    cluster.host(position).killNode();
    cluster.host(position).disk.part = null;
    expect(await cluster.settle()).toBe('done');
  });
});

it.each([
  [false, 'rolled-back'],
  [true, 'stopped'],
])('two of four members abort an upgrade, with keep %s', async (keep, outcome) => {
  const cluster = await boot();
  await start(cluster);
  await cluster.runUntil(() => cluster.host(0).disk.part?.step === 'upgraded');
  for (const { member } of cluster.hosts.slice(2)) member!.request = { abort: { id: UPGRADE.id, by: 'admin', keep } };
  expect(await cluster.settle()).toBe(outcome);
});
