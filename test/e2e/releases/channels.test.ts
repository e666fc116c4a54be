import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { releaseFor } from '@hypersync/manifest';
import { expect, test } from 'vitest';
import { readTree } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { GOSSIP, RAFT, World } from './world.ts';

test('a release to one channel changes nothing for the others', async () => {
  await using world = await World.create();
  const license = await world.license('Globex');
  const [stable, beta] = [await world.installed(license), await world.installed(license)];
  await world.release('raft', '1.1.0', '--channel', 'beta', '--name', 'next');
  expect(await stable.ok('plan')).toMatchObject({ release: 1, changed: false });
  expect(await beta.errorOf('upgrade', '--channel', 'betta')).toBe('HS-1622');
  expect(await beta.upgrade('--channel', 'beta')).toBe(2);
  // A license that is issued now must not demand the number of the beta.
  const { manifest } = await (await world.vendor.client()).tierManifest('pro');
  expect((await world.run('license', 'issue', '--customer', 'Initech', '--tier', 'pro')).floor).toBe(manifest.release);

  await world.release('gossip', '1.0.1');
  expect([await stable.upgrade(), await stable.versionOf(RAFT), await beta.upgrade()]).toEqual([3, '1.0.0', 2]);
  expect(await world.errorOf('promote')).toContain('by name: raft@1.1.0 was released to beta.');
  await world.run('publish', '--channel', 'beta');
  expect([await beta.upgrade(), await beta.versionOf(GOSSIP), await beta.versionOf(RAFT)]).toEqual([
    4,
    '1.0.1',
    '1.1.0',
  ]);

  await world.run('channel', 'set', 'stable', '4');
  expect(await stable.upgrade()).toBe(4);
  expect(await beta.ok('upgrade')).toMatchObject({ changed: false });
  await world.run('channel', 'remove', 'beta');
  expect(await beta.errorOf('upgrade')).toBe('HS-1622');
});

test('a removed channel does not come back without the fixes that its hosts have', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.0.1', 'gossip@1.0.1', '--channel', 'lts');
  await world.release('raft', '1.1.0', 'raft@1.1.0');
  await world.run('channel', 'remove', 'lts');
  for (const command of [
    'channel set lts 1',
    'channel set lts 3',
    'channel set lts 2 --percent 10',
    'publish raft@1.1.0 --from 1 --channel lts',
    'publish --channel lts',
  ])
    expect(await world.errorOf(...command.split(' ')), command).toMatch(/HS-1793[^]*gossip@1\.0\.1/);
  await world.run('channel', 'set', 'lts', '3', '--keep-fixes');
  await world.run('channel', 'remove', 'lts');
  expect(await world.errorOf('channel', 'set', 'lts', '3')).toContain('gossip@1.0.1');
  await world.run('channel', 'set', 'lts', '3', '--drop-fixes');
});

test('stable goes back with a higher number, and the next release does not undo that', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0');
  const host = await world.installed();
  expect((await world.run('channel', 'set', 'stable', '1', '--drop-fixes')).details).toEqual([
    'Release 3 has the contents of release 1.',
  ]);
  expect((await world.run('channel', 'set', 'stable', '1')).written).toBe(false);
  expect(await host.errorOf('upgrade')).toBe('HS-1612');
  await world.release('raft', '1.1.0');
  expect([await host.upgrade(), await host.versionOf(GOSSIP)]).toEqual([4, '1.0.0']);
});

test('a rollout is started, paused, widened and aborted with the online keys alone', async () => {
  await using world = await World.create();
  const [globex, initech] = [await world.license('Globex'), await world.license('Initech')];
  const [first, second, other] = [
    await world.installed(globex),
    await world.installed(globex),
    await world.installed(initech),
  ];
  // The published list of recalls has its fields in another order than the stored state.
  await world.run('recall', 'paxos@1.0.0', '--level', 'hidden', '--reason', 'slow');
  const { keys, tree } = world.vendor.workspace.paths;
  for (const id of ['root-1', 'root-2', 'root-3', 'targets-1', 'targets-2']) rmSync(join(keys, `${id}.pem`));
  await world.release('raft', '1.1.0', '--channel', 'beta', '--name', 'next');

  expect(await world.errorOf('channel', 'set', 'stable', 'next', '--customer', 'Globx')).toContain('No license');
  await world.run('channel', 'set', 'stable', 'next', '--customer', 'Globex');
  expect([await first.upgrade(), await other.upgrade()]).toEqual([2, 1]);
  const served = readTree(tree, (path) => path.startsWith('.publish'));
  expect([...served].filter(([, text]) => text.includes('Globex'))).toEqual([]);

  await world.run('channel', 'pause', 'stable', '--reason', 'checking a report');
  expect([await first.upgrade(), await second.upgrade()]).toEqual([2, 1]);
  expect(await world.errorOf('channel', 'set', 'stable', 'next')).toContain('is paused (checking a report)');
  await world.vendor.build('1.0.1', ['gossip']);
  expect(await world.errorOf('publish')).toContain('is being rolled out');
  await world.run('channel', 'resume', 'stable');
  await world.run('channel', 'set', 'stable', 'next', '--percent', '1');
  expect(await second.upgrade()).toBe(2);
  expect((await (await world.vendor.client()).tierManifest('pro')).manifest.release).toBe(1);

  expect((await world.run('channel', 'abort', 'stable')).text).toMatch(
    /From release 2 to release 1 in stable[^]*1.1.0 -> 1.0.0/,
  );
  expect([await first.upgrade(), await other.upgrade()]).toEqual([1, 1]);
  await world.run('publish');
  expect([await first.upgrade(), await first.versionOf(RAFT)]).toEqual([3, '1.0.0']);
  expect((await world.run('release', 'list')).channels).toEqual({
    stable: { release: 3, rollout: null },
    beta: { release: 2, name: 'next', rollout: null },
  });
});

test('a recall during a paused rollout reaches the hosts that have the release', async () => {
  await using world = await World.create();
  const license = await world.license('Globex');
  const [early, late] = [await world.installed(license), await world.installed(license)];
  await world.vendor.build('1.1.0', ['gossip']);
  await world.release('raft', '1.1.0', '--channel', 'beta');
  await world.run('channel', 'set', 'stable', '2', '--customer', 'Globex');
  await early.upgrade();
  await world.run('channel', 'pause', 'stable');
  await world.run('recall', 'raft@1.1.0', '--level', 'quarantine', '--reason', 'loses writes');
  expect([await early.upgrade(), await early.versionOf(RAFT), await early.versionOf(GOSSIP)]).toEqual([
    3,
    '1.0.0',
    '1.1.0',
  ]);
  expect(await late.upgrade()).toBe(1);
  expect(await world.errorOf('channel', 'set', 'stable', '2')).toContain(
    'A recall has replaced release 2 by release 3',
  );
  expect(await world.errorOf('channel', 'set', 'beta', '2')).toContain('which is recalled');
});

test('the replacement of a recalled release explains itself, and undoing the recall does not bring back a declined one', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  await world.vendor.build('1.1.0', ['gossip']);
  await world.release('raft', '1.1.0', '--name', 'next', '--notes', world.file('notes.md', 'Faster.'));
  await host.upgrade();
  await host.ok('rollback');
  await world.run('recall', 'gossip@1.1.0', '--level', 'warn', '--reason', 'noisy');
  expect((await host.ok('plan')).notes).toBe(
    `This release replaces release 2 (next). It has ${GOSSIP} 1.0.0 instead of 1.1.0.\n\nFaster.`,
  );
  await world.run('recall', 'gossip@1.1.0', '--level', 'none');
  expect(await host.ok('plan')).toMatchObject({
    release: 1,
    warnings: [expect.stringContaining('release 4, or release 2')],
  });
  expect((await world.release('raft', '1.0.1')).details).toEqual([expect.stringContaining('is in no release')]);
});

test('a host reports a rollback as a failure even if the release that it returns to has the higher number', async () => {
  await using world = await World.create();
  await world.release('raft', '1.1.0', '--channel', 'beta');
  await world.release('gossip', '1.0.1');
  const host = await world.installed(await world.license('Globex'));
  await host.ok('reports', 'enable', '--to', world.url);
  await host.upgrade('--channel', 'beta');
  await host.ok('rollback');
  expect(JSON.parse((await host.run('reports', 'show')).stdout).outcomes.at(-1)).toMatchObject({
    release: 2,
    result: 'rolled-back',
  });
});

test('a host without a license keeps its place, also between a saved plan and its application', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0', '--channel', 'beta');
  await world.run('channel', 'set', 'stable', '2', '--percent', '50');
  for (let count = 0; count < 4; count++) {
    const host = world.host();
    const { release } = await host.ok('plan', '--tier', 'core', '--out', 'plan.json');
    expect(await host.ok('apply', 'plan.json')).toMatchObject({ release });
    const settled = await host.upgrade();
    expect([await host.upgrade(), await host.upgrade()]).toEqual([settled, settled]);
  }
});

test('a share includes about that many customers, only grows, and differs between releases', () => {
  const customers = Array.from({ length: 2000 }, (_, index) => `Customer ${index}`);
  const included = (release: number, percent: number, earlier: number[] = []) => {
    const rollout = { release, earlier, percent, salt: '', customers: [], paused: false };
    return customers.filter(
      (customer, index) =>
        releaseFor({ release: 1, rollout }, { customer, installation: String(index + percent), installed: 1 }) ===
        release,
    );
  };
  expect(included(2, 0)).toEqual([]);
  for (const percent of [5, 25, 90]) expect(Math.abs(included(2, percent).length / 20 - percent)).toBeLessThan(3);
  expect(included(2, 25)).toEqual(expect.arrayContaining(included(2, 5)));
  expect(included(3, 25)).not.toEqual(included(2, 25));
  expect(included(3, 25, [2])).toEqual(included(2, 25));
});
