import { codes, HyperSyncError } from '@hypersync/base';
import { expect, test } from 'vitest';
import { ROOT } from '../../../installer/test/fixture.ts';
import { World, type Customer } from './world.ts';

function configure(world: World, host: Customer, yaml: string, env: Record<string, string> = {}): void {
  const file = world.file('install.yaml', `registry: ${world.url}\n${yaml}`);
  host.overrides = { ...host.overrides, env: { HYPERSYNC_CONFIG: file, ...env } };
}

test('the release or channel comes from a flag, the environment or the file, and a pin outlasts the registry', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0', '--name', '2027.10');
  await world.release('gossip', '1.2.0');
  const host = world.host();
  configure(world, host, 'tier: core\nrelease: 2027.10\n');
  expect(await host.errorOf()).toBe('HS-1007');
  configure(world, host, 'tier: core\nrelease: "2027.10"\n');
  expect(await host.ok()).toMatchObject({ changed: true, release: 2, pinned: true });

  const down = () => Promise.reject(new HyperSyncError(codes.registryUnreachable, 'The registry is down.'));
  host.mirror = (registry) => ({ ...registry, metadata: down });
  for (const argv of [[], ['upgrade'], ['--dry-run']]) expect(await host.ok(...argv)).toMatchObject({ changed: false });
  for (const argv of [
    ['--release', '3'],
    ['--channel', 'stable'],
    ['--registry', 'http://127.0.0.1:1'],
  ])
    expect(await host.errorOf(...argv)).toBe('HS-1401');
  host.file(`${ROOT}/generations/1/seal.json`, '{}');
  expect(await host.errorOf()).toBe('HS-1401');
  host.mirror = (registry) => registry;

  configure(world, host, 'tier: core\nrelease: "2027.10"\n', { HYPERSYNC_CHANNEL: 'stable' });
  expect(await host.ok()).toMatchObject({ changed: true, release: 3, pinned: false });
  expect(await host.ok('--release', '1', '--yes')).toMatchObject({ changed: true, release: 1, pinned: true });
  expect(await host.ok()).toMatchObject({ release: 3 });
  // Unlike the flag, the setting does not ask again for a release that was rolled back.
  await host.ok('rollback');
  expect(await host.ok()).toMatchObject({ changed: false, release: 1 });
});

test("a change of tier keeps the release, and other customers' news is no change", async () => {
  await using world = await World.create();
  const host = world.host(await world.license('Globex'));
  await host.ok('--tier', 'core');
  await world.release('gossip', '1.1.0');
  expect(await host.ok('plan', '--tier', 'basic')).toMatchObject({ release: 1 });
  expect(await host.ok('--tier', 'basic')).toMatchObject({ tier: 'basic', release: 1, pinned: false });
  expect(await host.ok('--tier', 'core', '--channel', 'stable', '--yes')).toMatchObject({ tier: 'core', release: 2 });

  const expectNoChange = async (release: number, generation: number): Promise<void> => {
    expect((await host.run('plan', '--detailed-exitcode')).code).toBe(0);
    for (const flags of [['--dry-run'], []])
      expect(await host.ok('upgrade', ...flags)).toMatchObject({ changed: false, release, generation });
  };
  const terms = ['--customer', 'Initech', '--tier', 'pro', '--serial', 'OTHER'];
  await world.run('license', 'issue', ...terms, '--out', `${world.vendor.box}/other.jwt`);
  await world.run('license', 'revoke', 'OTHER');
  await expectNoChange(2, 3);
  await world.release('raft', '1.1.0');
  await expectNoChange(3, 4);
  await world.run('recall', 'raft@1.0.0', '--reason', 'It loses writes.', '--level', 'warn');
  await expectNoChange(3, 4);
});
