import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runCli, runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { changesIn, manifestOf, runSuggested } from './vendor-view.ts';
import { GOSSIP, LEDGER, World } from './world.ts';

test('a hotfix and its recall stay within an older release line', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0');
  await world.run('channel', 'set', 'lts', '2');
  await world.vendor.build('2.0.0', ['gossip', 'raft']);
  await world.run('publish');
  expect(await world.errorOf('publish', 'gossip', '--channel', 'lts')).toContain('belongs to another release line');

  await world.vendor.build('2.0.1', ['gossip']);
  await world.release('gossip', '1.1.1', 'gossip', '--channel', 'lts');
  expect(await world.errorOf('publish', 'gossip@1.1.1', '--channel', 'stable')).toContain('higher than 1.1.1');
  expect(await world.errorOf('publish', 'gossip@1.1.1')).toMatch(/HS-1791.*higher than 1\.1\.1/);
  expect((await world.run('publish', 'gossip@1.1.1', '--channel', 'lts')).written).toBe(false);
  expect((await runSigning(world.vendor, 'publish', 'gossip@1.1.1', '--channel', 'ltss')).stderr).toContain(
    'Did you mean lts?',
  );
  await world.run('publish');
  expect([await changesIn(world, 'lts'), await changesIn(world, 'stable')]).toEqual([
    'gossip@1.1.1',
    'gossip@2.0.1 raft@2.0.0',
  ]);

  const { warnings } = await world.run('recall', 'raft@1.0.0', '--level', 'warn', '--reason', 'slow', '--use', '2.0.0');
  expect(warnings).toEqual([
    expect.stringContaining('The channel lts keeps the recalled raft@1.0.0'),
    expect.stringContaining('lts does not get raft@2.0.0'),
  ]);
  await world.run('channel', 'set', 'stable', '1', '--drop-fixes');
  await world.run('recall', 'gossip@1.1.1', '--level', 'block', '--reason', 'loses writes');
  expect(await changesIn(world, 'lts')).toBe('gossip@1.1.0');
  expect(await world.errorOf('publish', 'gossip@1.1.1', '--channel', 'lts')).toContain('is recalled');
  expect(await world.errorOf('publish', 'gossip@1.1.1')).toMatch(/HS-1791.*is recalled/);
  await world.run('recall', 'gossip@1.1.1', '--level', 'none');
  expect(await changesIn(world, 'lts')).toBe('gossip@1.1.1');
});

test('a recall does not go back past a fix that stable has, or is rolling out', async () => {
  await using world = await World.create();
  const recall = (id: string, ...flags: string[]) =>
    world.run('recall', id, '--level', 'block', '--reason', 'loses writes', ...flags);
  await world.run('channel', 'set', 'lts', '1');
  await world.vendor.build('2.0.0', ['gossip', 'raft', 'crdt']);
  await world.vendor.build('1.0.1', ['merkle-tree', 'vector-clock']);
  await world.run('publish', '--channel', 'beta', '--name', 'next');
  await world.run('channel', 'set', 'stable', 'next', '--percent', '10');
  await world.run('channel', 'pause', 'stable');
  await world.vendor.build('2.0.1', ['gossip', 'raft']);
  await world.vendor.build('1.0.1', ['crdt']);
  await world.run('publish', 'gossip@2.0.1', 'raft@2.0.1', 'crdt@1.0.1');

  await recall('raft@2.0.0', '--use', '2.0.1');
  await recall('gossip@2.0.0');
  await recall('crdt@2.0.0');
  const fixed = 'crdt@1.0.1 gossip@2.0.1 merkle-tree@1.0.1 raft@2.0.1 vector-clock@1.0.1';
  expect(await changesIn(world, 'beta')).toBe(fixed);
  await world.run('publish', '--channel', 'beta');
  expect(await changesIn(world, 'beta')).toBe(fixed);

  // A version of the paused rollout itself may be the reason for the pause, so the vendor must name it.
  await recall('merkle-tree@1.0.0');
  await recall('vector-clock@1.0.0', '--use', '1.0.1');
  expect([await changesIn(world, 'stable'), await changesIn(world, 'lts')]).toEqual([
    'crdt@1.0.1 vector-clock@1.0.1',
    'vector-clock@1.0.1',
  ]);

  await world.release('paxos', '1.1.0', 'paxos', '--channel', 'lts', '--name', 'one');
  await world.release('paxos', '1.2.0', 'paxos', '--channel', 'lts');
  await recall('paxos@1.2.0');
  const { releases } = await world.run('release', 'list');
  expect(releases.filter(({ name }: { name: string }) => name === 'one')).toHaveLength(1);
  expect((await runCli(world.vendor, ['channel', 'list'])).stdout).toMatch(/lts: .*one/);
});

test('a named package takes the edits of manifests/ only with --with-settings', async () => {
  await using world = await World.create();
  await world.buildLedger('1.0.0', 'core', { burst: 1, obsolete: true });
  await world.run('publish');
  const before = await manifestOf(world, 'stable', 'core');
  await world.editTiers((mapping) => {
    mapping.mechanisms.find(({ id }: { id: string }) => id === 'gossip').firstTier = 'pro';
    mapping.tiers[0].maxNodes = 4;
  });
  const defaults = join(world.vendor.workspace.directory, 'manifests/defaults/gossip.yaml');
  writeFileSync(defaults, readFileSync(defaults, 'utf8').replace(/fanout: \d+/, 'fanout: 7'));
  await world.run('publish', '--channel', 'beta');

  await world.buildLedger('1.0.1', 'core', { burst: 2, added: true });
  const { text } = await world.release('gossip', '1.0.1', 'gossip', 'ledger');
  expect(text).toContain('gossip keeps the tiers and settings of its base');
  const after = await manifestOf(world, 'stable', 'core');
  const pluginIn = ({ plugins }: typeof after, wanted: string) => plugins.find(({ name }) => name === wanted)!;
  expect(after.maxNodes).toBe(before.maxNodes);
  expect(pluginIn(after, GOSSIP)).toMatchObject({ version: '1.0.1', config: pluginIn(before, GOSSIP).config });
  expect(pluginIn(after, LEDGER).config).toEqual({ burst: 2, added: true });

  await world.run('publish', 'gossip', '--with-settings');
  expect(pluginIn(await manifestOf(world, 'stable'), GOSSIP).config['fanout']).toBe(7);
  expect((await manifestOf(world, 'stable', 'core')).maxNodes).toBe(before.maxNodes);
});

test('a hotfix reaches both sides of a paused rollout, and the rollout continues under its name', async () => {
  await using world = await World.create();
  const license = await world.license('Globex');
  const [early, late] = [await world.installed(license), await world.installed(license)];
  await world.release('gossip', '2.0.0', '--channel', 'beta', '--name', 'next');
  await world.run('channel', 'set', 'stable', 'next', '--customer', 'Globex');
  await early.upgrade();
  await world.run('channel', 'pause', 'stable');

  const fix = await world.release('raft', '1.0.1', 'raft', '--name', 'cve-1');
  expect(fix.text).toContain('Channel stable: release 3 (cve-1), and release 4 (next+cve-1) for Globex, paused');
  expect([await changesIn(world, await late.upgrade()), await changesIn(world, await early.upgrade())]).toEqual([
    'raft@1.0.1',
    'gossip@2.0.0 raft@1.0.1',
  ]);
  expect((await world.run('publish', 'raft', '--name', 'cve-1')).written).toBe(false);
  await runSuggested(world, fix.text);
  expect(await changesIn(world, 'beta')).toBe('gossip@2.0.0 raft@1.0.1');

  expect((await world.release('gossip', '1.0.1', 'gossip')).warnings).toEqual([
    expect.stringContaining('The hosts in the rollout of stable keep gossip@2.0.0'),
  ]);
  await world.vendor.build('1.0.2', ['gossip']);
  expect((await world.release('gossip', '2.0.1', 'gossip')).warnings).toEqual([
    expect.stringContaining('beta still has'),
  ]);
  expect(await changesIn(world, 'stable')).toBe('gossip@1.0.2 raft@1.0.1');
  expect(await world.errorOf('promote')).toContain('gossip@2.0.1 is being rolled out to stable');

  await world.release('raft', '1.0.2', 'raft', '--from', 'next');
  await world.run('channel', 'resume', 'stable');
  expect((await world.run('channel', 'set', 'stable', 'next')).warnings).toEqual([
    expect.stringContaining('beta is behind stable'),
  ]);
  expect((await world.run('channel', 'set', 'stable', 'next')).written).toBe(false);
  expect(await changesIn(world, 'stable')).toBe('gossip@2.0.1 raft@1.0.2');
});

test('--from corrects a release that only pinned hosts have, and a published version needs no build', async () => {
  await using world = await World.create();
  await world.release('gossip', '2.0.0');
  await world.release('raft', '1.0.1');
  rmSync(join(world.vendor.workspace.directory, 'builds'), { recursive: true });
  const command = ['publish', 'raft@1.0.1', '--from', '1', '--name', 'old.1'];
  expect((await world.run(...command)).channels).toEqual([]);
  expect((await world.run(...command)).written).toBe(false);
  expect(await changesIn(world, 'old.1')).toBe('raft@1.0.1');
  expect((await world.run(...command, '--channel', 'lts')).channels).toMatchObject([{ to: { release: 4 } }]);
  expect(await world.errorOf('publish', '--from', '1')).toContain('HS-1002');
  expect(await world.errorOf('publish', 'raft@1.0.1', '--from', '9')).toContain('HS-1790');
  expect((await runCli(world.vendor, ['release', 'list'])).stdout).toMatch(
    /4 +old.1 .* against release 1: raft 1.0.0 -> 1.0.1; by .+\n/,
  );
  expect((await runCli(world.vendor, ['status'])).stdout).toContain('Channel lts: release 4 (old.1)');
});

test('a required release follows recalls and hotfixes, and cannot be retired', async () => {
  await using world = await World.create();
  const steps = async () => (await (await world.vendor.client()).releases!('core'))!.lineage!.steps;
  await world.vendor.build('1.1.0', ['gossip']);
  await world.release('raft', '2.0.0', '--required');
  await world.release('raft', '3.0.0');
  expect(await world.errorOf('release', 'retire', '2')).toContain('Hosts must pass through');
  await world.run('recall', 'gossip@1.1.0', '--level', 'block', '--reason', 'loses writes');
  expect([await steps(), await changesIn(world, 5)]).toEqual([[{ release: 2, install: 5 }], 'raft@2.0.0']);

  // With raft 1.0.0, the step would no longer prepare hosts for raft 3.0.0.
  const { warnings } = await world.run('recall', 'raft@2.0.0', '--level', 'block', '--reason', 'loses writes');
  expect(warnings).toEqual([expect.stringMatching(/required release 5 keeps the recalled raft@2.0.0.* --from 5/)]);
  await world.release('raft', '2.0.1', 'raft', '--from', '5');
  world.vendor.clock.set(world.vendor.clock.now() + 100 * 86_400_000);
  await world.run('publish', '--renew');
  expect(await steps()).toEqual([{ release: 2, install: 6 }]);
  await world.run('release', 'require', '6', '--undo');
  expect(await steps()).toEqual([]);
});

test('a hotfix prints the command that corrects a required release, and corrections add up', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  await world.release('raft', '2.0.0', '--required');
  await runSuggested(world, (await world.release('raft', '2.0.1', 'raft')).text);
  await world.release('raft', '3.0.0');
  await runSuggested(world, (await world.release('gossip', '1.0.1', 'gossip')).text);
  await world.release('crdt', '1.0.1', 'crdt', '--from', '2');
  const { json: step } = await host.json('upgrade', '--yes');
  expect(await changesIn(world, step.release)).toBe('crdt@1.0.1 gossip@1.0.1 raft@2.0.1');
  expect((await host.run('releases')).stdout).toMatch(/ 7 .* required, installed/);

  const recall = ['recall', 'crdt@1.0.0', '--level', 'warn', '--reason', 'slow', '--use', '1.0.1'];
  await runSuggested(world, (await world.run(...recall)).text);
  expect(await changesIn(world, 'stable')).toContain('crdt@1.0.1');
  world.vendor.clock.set(world.vendor.clock.now() + 1000);
  expect((await world.run(...recall)).written).toBe(false);
});
