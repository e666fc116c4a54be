import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { printedCommand } from '../../../installer/test/fixture.ts';
import { GOSSIP, RAFT, World, type Customer } from './world.ts';

const versionsOn = async (host: Customer): Promise<string> =>
  `raft ${await host.versionOf(RAFT)}, gossip ${await host.versionOf(GOSSIP)}`;

test('a declined rollout stays declined through fixes to both sides, until its own change is fixed', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  const hotfix = (id: string, version: string): Promise<unknown> => world.release(id, version, `${id}@${version}`);
  await world.release('raft', '2.0.0', '--channel', 'beta');
  await world.run('channel', 'set', 'stable', '2', '--customer', 'Globex');
  await host.upgrade();
  await host.ok('rollback');

  await hotfix('gossip', '1.0.1');
  await host.ok(...printedCommand((await host.run('plan')).stdout, 'run:'));
  await host.ok('prune', '--keep', '0');
  expect((await host.run('upgrade')).stderr).toContain('release 2 with the same change, was rolled back');
  expect(await versionsOn(host)).toBe('raft 1.0.0, gossip 1.0.1');

  await hotfix('gossip', '1.0.2');
  const bundle = world.file('b.tgz', '');
  await world.run('bundle', '--tier', 'pro', '--release', '6', '--out', bundle);
  host.disk.writeFile('/tmp/b.tgz', readFileSync(bundle), 0o644);
  expect((await host.run('upgrade', '--offline', '/tmp/b.tgz')).stderr).toContain('with the same change');
  await host.upgrade();
  expect(await versionsOn(host)).toBe('raft 1.0.0, gossip 1.0.2');

  await world.vendor.build('2.0.1', ['raft']);
  await world.run('publish', 'raft@2.0.1');
  await host.upgrade();
  expect(await versionsOn(host)).toBe('raft 2.0.1, gossip 1.0.2');
});
