import { expect, test } from 'vitest';
import { runCli, runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { changesIn, manifestOf, runSuggested } from './vendor-view.ts';
import { World } from './world.ts';

test('a promotion needs consent to drop versions and limits, and its command brings them back', async () => {
  await using world = await World.create();
  await world.release('gossip', '2.0.0', '--channel', 'beta', '--name', 'next');
  await world.editTiers((mapping) => (mapping.tiers[0].maxNodes = 6));
  await world.release('raft', '1.0.1', '--name', 'fix');
  expect((await runCli(world.vendor, ['release', 'list'])).stdout).toContain(
    'against release 1: raft 1.0.0 -> 1.0.1, maxNodes: 8 -> 6 (CORE); by ',
  );
  expect((await runCli(world.vendor, ['release', 'diff', 'fix', 'next'])).stdout).toMatch(
    /CORE\n.*gossip 1.0.0 -> 2.0.0\n +maxNodes: 6 -> 8\n +Basic, PRO.*\n.*gossip.*\n.*raft +1.0.1 -> 1.0.0\n$/,
  );

  expect(await world.errorOf('channel', 'set', 'stable', 'next')).toMatch(/HS-1793[^]*raft@1.0.1[^]*maxNodes/);
  const { text } = await world.run('channel', 'set', 'stable', 'next', '--drop-fixes');
  expect(text).toMatch(/^warning: .*\n +raft@1.0.1 is replaced by 1.0.0.\n +maxNodes: 6 -> 8 \(CORE\)/m);
  expect((await world.run('release', 'diff', '2', '4')).tiers).toEqual([]);
  await runSuggested(world, text);
  await runSuggested(world, text);
  expect(await manifestOf(world, 'stable', 'core')).toMatchObject({ release: 5, maxNodes: 6 });
  expect(await changesIn(world, 'next+fix')).toBe('gossip@2.0.0 raft@1.0.1');
});

test('dropping the replacement of a recalled version needs consent, once for each rollout', async () => {
  await using world = await World.create();
  await world.license("O'Neil & Sons");
  await world.release('gossip', '2.0.0', '--channel', 'beta', '--name', 'next');
  await world.release('raft', '1.0.1');
  await world.release('raft', '1.0.2');
  await world.run('recall', 'raft@1.0.1', '--level', 'block', '--reason', 'loses writes');
  expect(await world.errorOf('channel', 'set', 'stable', '1')).toContain('HS-1793');
  expect(await world.errorOf('publish', 'gossip@2.0.0', '--from', '1', '--channel', 'stable')).toContain('HS-1793');
  await world.run('channel', 'set', 'stable', 'next', '--percent', '5', '--drop-fixes');
  expect((await world.run('channel', 'set', 'stable', 'next', '--percent', '9')).text).toContain('raft@1.0.2, which');
  await world.run('channel', 'abort', 'stable');

  const refused = await runSigning(world.vendor, 'channel', 'set', 'stable', 'next', '--customer', " O'Neil  & Sons");
  expect(refused.stderr).toMatch(/HS-1793[^]*raft@1.0.2, which replaced the recalled 1.0.1/);
  await runSuggested(world, refused.stderr);
  expect([await changesIn(world, 'stable'), await changesIn(world, 'stable/rollout')]).toEqual([
    'raft@1.0.2',
    'gossip@2.0.0 raft@1.0.2',
  ]);

  // The rollout's own version of gossip is higher than this fix, but older.
  await world.release('gossip', '1.0.1', 'gossip');
  await world.run('recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'leaks');
  expect(await world.errorOf('channel', 'set', 'stable', 'next', '--keep-fixes')).toMatch(
    /HS-1793[^]*may lack its fix/,
  );
});

test('the refusal of a release with a yanked version prints the command that keeps its replacement', async () => {
  await using world = await World.create();
  await world.release('gossip', '2.0.0');
  await world.release('raft', '1.0.1');
  await world.run('recall', 'raft@1.0.0', '--level', 'block', '--reason', 'loses writes');
  const refused = await runSigning(world.vendor, 'channel', 'set', 'stable', '1', '--drop-fixes');
  expect(refused.stderr).toContain('which is recalled');
  await runSuggested(world, refused.stderr);
  expect(await changesIn(world, 'stable')).toBe('raft@1.0.1');
});

test('a promotion cannot bypass a required release without consent', async () => {
  await using world = await World.create();
  await world.release('gossip', '2.0.0', '--channel', 'beta');
  expect((await world.release('raft', '1.1.0', '--required')).warnings).toEqual([
    expect.stringContaining('beta is behind stable'),
    expect.stringContaining('Release 2 of beta does not descend'),
  ]);
  expect(await world.errorOf('channel', 'set', 'stable', '2')).toMatch(/HS-1793[^]*skip the required release 3/);
  expect((await world.run('channel', 'set', 'stable', '2', '--keep-fixes')).warnings).toBeUndefined();

  const host = await world.installed(await world.license('Globex'), '--release', '1');
  await world.release('raft', '1.2.0');
  await runSuggested(world, (await world.run('channel', 'set', 'stable', '1', '--drop-fixes')).text);
  expect(await changesIn(world, 'stable')).toBe('gossip@2.0.0');
  expect(await world.errorOf('publish', 'raft@1.2.0')).toMatch(/HS-1793[^]*skip the required release 3/);
  await world.vendor.build('1.2.1', ['raft']);
  expect(await world.errorOf('publish')).toContain('HS-1793');
  await runSuggested(world, (await world.run('publish', '--drop-fixes')).text);
  expect(await host.json('upgrade', '--yes', '--channel', 'stable')).toMatchObject({ code: 2, json: { release: 3 } });
});

test('a mistyped channel is pointed out, and suggested commands name the workspace', async () => {
  await using world = await World.create();
  const { text } = await world.release('gossip', '1.0.1', 'gossip', '--channel', 'stabel');
  expect(text).toMatch(/^warning: stabel is a new channel.*Did you mean stable\?/m);
  await runSuggested(world, text);
  expect((await runSigning(world.vendor, 'channel', 'pause', 'stabel')).stderr).toContain('Did you mean stable?');
  await world.run('channel', 'set', 'lts-1', '1');
  expect((await world.run('channel', 'set', 'lts-2', '1')).warnings).toBeUndefined();
  const workspace = `${world.vendor.workspace.directory}/.`;
  expect((await runSigning(world.vendor, 'channel', 'set', 'stable', '9', '-w', workspace)).stderr).toContain(
    `Run hyper-publish release list --workspace '${workspace}' to see`,
  );
});
