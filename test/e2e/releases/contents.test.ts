/** @file Releases are known by what they contain, whatever their numbers are. */
import { expect, test } from 'vitest';
import { HostInstallation } from '../../../installer/src/updater/installation.ts';
import { contextOf, printedCommand } from '../../../installer/test/fixture.ts';
import { GOSSIP, RAFT, World, type Customer } from './world.ts';

const FOLLOW = { release: null, channel: 'stable', isAsked: false, byContents: true };

async function updaterOf(host: Customer, running: number): Promise<HostInstallation> {
  return new HostInstallation(await contextOf(host), { nodeFile: '/n.yaml', dataDir: '/n' }, () => running);
}

test('an updater offers the same contents under a new number without a restart', async () => {
  await using world = await World.create();
  const host = await world.installed();
  const updater = await updaterOf(host, 1);
  await world.release('raft', '1.1.0');
  expect(await updater.offer(FOLLOW)).toMatchObject({ release: 2, generation: 1, installsOnly: true });
  // An older node would take the other number for a failed restart.
  expect(await updater.offer({ ...FOLLOW, byContents: undefined })).toMatchObject({ generation: null });
  await host.upgrade();
  expect(await updater.offer(FOLLOW)).toMatchObject({ release: 2, generation: 1, installsOnly: false });

  await world.editTiers(({ tiers }) => tiers[0].maxNodes--);
  await world.run('publish');
  expect(await updater.offer(FOLLOW)).toMatchObject({ release: 3, generation: null, installsOnly: false });
});

test('an updater recognizes the contents of a stopped upgrade under a new number', async () => {
  await using world = await World.create();
  const updater = await updaterOf(await world.installed(), 1);
  await world.release('gossip', '1.1.0');
  await world.release('raft', '1.1.0');
  expect(await updater.offer({ ...FOLLOW, stopped: 2 })).toMatchObject({ release: 3, repeatsStopped: true });
  await world.release('gossip', '1.1.1');
  expect(await updater.offer({ ...FOLLOW, stopped: 2 })).toMatchObject({ release: 4, repeatsStopped: false });
});

test('an unrelated hotfix does not bring back the package that a host has rolled back', async () => {
  await using world = await World.create();
  const license = await world.license('Globex');
  const [host, asking] = [await world.installed(license), await world.installed(license)];
  await world.release('raft', '1.1.0');
  for (const one of [host, asking]) {
    await one.upgrade();
    await one.ok('rollback');
  }
  await world.release('gossip', '1.0.1', 'gossip@1.0.1');
  await host.ok('prune', '--keep', '0');
  expect([await host.upgrade(), await host.versionOf(RAFT)]).toEqual([1, '1.0.0']);

  const joined = await updaterOf(await world.installed(license, '--release', '1', '--channel', 'stable'), 1);
  expect(await joined.offer({ ...FOLLOW, declined: [2] })).toMatchObject({ release: 1 });

  await asking.ok(...printedCommand((await asking.run('upgrade')).stderr, 'to take it, run'));
  await world.release('gossip', '1.0.2', 'gossip@1.0.2');
  expect([await asking.upgrade(), await host.upgrade()]).toEqual([4, 1]);
  await world.release('raft', '1.1.1', 'raft@1.1.1');
  expect([await host.upgrade(), await host.versionOf(GOSSIP)]).toEqual([5, '1.0.2']);
});

test('a rollback holds back neither the fix of a recalled version, nor anything if it has undone only limits', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  await world.editTiers(({ tiers }) => tiers[2].maxNodes++);
  await world.run('publish');
  await host.upgrade();
  await host.ok('rollback');
  await world.release('raft', '1.1.0');
  expect(await host.upgrade()).toBe(3);

  await world.release('raft', '1.2.0');
  await host.upgrade();
  await host.ok('rollback');
  await world.release('gossip', '1.0.1', 'gossip@1.0.1');
  expect(await host.upgrade()).toBe(3);
  await world.run('recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'leaks');
  await host.upgrade();
  expect(await host.versionOf(GOSSIP)).toBe('1.0.1');
});

test('an old line gets a change of its limits alone', async () => {
  await using world = await World.create();
  await world.run('channel', 'set', 'lts', '1');
  const host = await world.installed(await world.license('Globex'), '--channel', 'lts');
  await world.release('raft', '2.0.0');
  await world.vendor.build('2.0.0', ['gossip']);
  await world.editTiers(({ tiers }) => tiers[2].maxNodes++);
  await world.run('publish', '--channel', 'lts', '--with-settings');
  await world.run('publish', '--channel', 'lts', '--with-settings');
  expect((await world.run('channel', 'list')).channels).toMatchObject({ lts: { release: 3 }, stable: { release: 2 } });
  const { changes, settings } = await host.ok('plan');
  expect(changes.filter(({ action }: { action: string }) => action !== 'keep')).toEqual([]);
  expect(settings).toHaveLength(1);
});
