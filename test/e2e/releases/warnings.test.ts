/** @file What the vendor and its hosts are told when they go back, or when a channel falls behind. */
import { expect, test } from 'vitest';
import { HostInstallation } from '../../../installer/src/updater/installation.ts';
import type { Job } from '../../../installer/src/updater/journal.ts';
import { contextOf, failed } from '../../../installer/test/fixture.ts';
import { runCli } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { World } from './world.ts';

const RECALLED = /Release 1 has the recalled \S+gossip 1.0.0 \(level warn\): leaks\./;
const CROSSED = /crosses the required release 2\./;

test('every way in which a host goes back names the recalled version and the required step', async () => {
  await using world = await World.create();
  const [host, failing] = [await world.installed(), await world.installed()];
  await world.release('gossip', '1.1.0', '--required');
  await world.run('recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'leaks');
  await host.upgrade();

  failing.selfTest = () => failed;
  const { stderr } = await failing.run('upgrade');
  expect([RECALLED.test(stderr), CROSSED.test(stderr)]).toEqual([true, false]);

  const { warnings } = await host.ok('plan', '--release', '1');
  expect(warnings).toEqual([expect.stringMatching(CROSSED), expect.stringContaining('gossip 1.0.0 was recalled')]);

  const updater = new HostInstallation(await contextOf(host), { nodeFile: '/n.yaml', dataDir: '/n' }, () => 1);
  const unswitched = await updater.describeReturn({ generation: 2, previous: null } as Job);
  expect([RECALLED.test(unswitched!), CROSSED.test(unswitched!)]).toEqual([true, false]);
  const switched = await updater.describeReturn({ generation: 2, previous: 1 } as Job);
  expect([RECALLED.test(switched!), CROSSED.test(switched!)]).toEqual([true, true]);

  expect(await host.errorOf('rollback')).toBe('HS-1612');
  expect((await host.ok('rollback', '--yes')).warnings).toEqual(
    [RECALLED, CROSSED].map((text) => expect.stringMatching(text)),
  );
  expect((await host.ok('rollback', '--to', '2')).warnings).toEqual([]);
  expect((await host.run('rollback', '--to', '1')).stderr).toMatch(CROSSED);
});

test('a step that changes nothing for a tier is not crossed by its hosts', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('raft', '1.1.0', '--required');
  await world.release('gossip', '1.1.0');
  await host.upgrade();
  expect((await host.ok('plan', '--release', '1')).warnings).toEqual([]);
});

test('aborting a rollout or setting a channel back names the recalled version and the required step', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0', '--channel', 'beta', '--required');
  await world.run('channel', 'set', 'stable', '2', '--percent', '50');
  await world.run('recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'leaks');
  expect(await world.errorOf('channel', 'abort', 'stable')).toMatch(/HS-1793[^]*recalled 1.0.0[^]*required release 2/);
  const aborted = await world.run('channel', 'abort', 'stable', '--drop-fixes');
  const setBack = await world.run('channel', 'set', 'beta', '1', '--drop-fixes');
  for (const { text } of [aborted, setBack]) {
    expect(text).toMatch(/have release 2 go back to release 1, which has the recalled gossip@1.0.0/);
    expect(text).toMatch(/go back to release 1, across the required release 2\./);
  }
  expect((await world.run('channel', 'set', 'stable', '2')).text).not.toContain('go back');
});

test('a channel behind stable is pointed out to the vendor and to its hosts, until it has caught up', async () => {
  await using world = await World.create();
  const behind = 'beta is behind stable';
  expect((await world.release('gossip', '1.1.0', '--channel', 'beta')).text).not.toContain(behind);
  const host = await world.installed(null, '--channel', 'beta');
  const views = async (): Promise<boolean[]> =>
    [
      (await runCli(world.vendor, ['status'])).stdout,
      (await runCli(world.vendor, ['channel', 'list'])).stdout,
      (await host.run('upgrade')).stderr,
    ].map((text) => text.includes(behind));
  expect(await views()).toEqual([false, false, false]);

  expect((await world.release('crdt', '1.1.0')).text).toMatch(/beta is behind stable: it lacks \S+crdt@1.1.0/);
  expect(await views()).toEqual([true, true, true]);
  expect((await world.run('channel', 'list')).behind).toEqual({ beta: ['@hypersync/mechanism-crdt@1.1.0'] });
  expect((await world.release('crdt', '1.2.0')).text).not.toContain(behind);
  await world.run('publish', '--channel', 'beta');
  expect(await views()).toEqual([false, false, false]);
});

test('a promotion warns of a pre-release in stable, and of a channel that it leaves behind', async () => {
  await using world = await World.create();
  await world.run('channel', 'set', 'lts', '1');
  const host = await world.installed(null, '--channel', 'lts');
  const warning = 'Release 2 brings a pre-release to stable: gossip@2.0.0-rc.1.';
  expect((await world.release('gossip', '2.0.0-rc.1', '--channel', 'beta')).text).not.toContain(warning);
  expect((await world.run('channel', 'set', 'stable', '2', '--percent', '5')).text).toContain(warning);
  const { text } = await world.run('channel', 'set', 'stable', '2');
  expect(text).toContain(warning);
  expect(text).toContain('lts is behind stable');
  await host.upgrade();
  expect(await host.run('status')).toMatchObject({ code: 0, stdout: expect.stringContaining('lts is behind stable') });
});
