import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readTree } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { GOSSIP, LEDGER, RAFT, World } from './world.ts';

async function ledgerIn(world: World, tier: 'core' | 'advanced') {
  const { manifest } = await (await world.vendor.client()).tierManifest(tier);
  const plugin = manifest.plugins.find(({ name }) => name === LEDGER);
  return plugin && [plugin.version, plugin.config];
}

test('the catalog entry of a version applies only while that version is released', async () => {
  await using world = await World.create();
  await world.buildLedger('1.0.0', 'advanced');
  await world.run('publish');
  const { serial } = await world.run('license', 'issue', '--customer', 'Initech', '--tier', 'basic');
  await world.buildLedger('1.1.0', 'core', { burst: 8 });

  const expectUnchanged = async () => {
    expect([await ledgerIn(world, 'core'), await ledgerIn(world, 'advanced')]).toEqual([undefined, ['1.0.0', {}]]);
    expect(await world.download(LEDGER, '1.0.0')).toBe(401);
  };
  expect((await world.run('license', 'revoke', serial)).details).toEqual([`The license ${serial} is revoked.`]);
  await world.run('keys', 'rotate', '--role', 'licenses');
  await world.run('publish', 'ledger@1.1.0', '--stage', 'candidate');
  await world.release('raft', '1.1.0');
  await expectUnchanged();
  expect(await world.download(LEDGER, '1.1.0')).toBe(401);

  expect((await world.run('promote')).text).toContain('ledger setting burst: not set -> 8');
  expect(await ledgerIn(world, 'core')).toEqual(['1.1.0', { burst: 8 }]);
  expect([await world.download(LEDGER, '1.0.0'), await world.download(LEDGER, '1.1.0')]).toEqual([401, 200]);

  const recall = await world.run('recall', 'ledger@1.1.0', '--level', 'block', '--reason', 'loses writes');
  expect(recall.text).toContain(`${LEDGER} 1.1.0 leaves the tier`);
  expect(recall.text).toContain(`${LEDGER}@1.1.0 is recalled at the level block: "loses writes"`);
  await expectUnchanged();
});

test('nothing is signed if a plugin rejects the settings of a tier', async () => {
  await using world = await World.create();
  await world.buildLedger('1.0.0', 'core');
  await world.run('publish');
  await world.editTiers(() => {});
  const { directory, paths } = world.vendor.workspace;
  await world.buildLedger('1.1.0', 'core', { burst: 8 });
  await world.run('publish', '--stage', 'candidate');
  // The settings that the folder leaves open are those of each version.
  await world.release('raft', '1.1.0');
  expect(await ledgerIn(world, 'core')).toEqual(['1.0.0', {}]);

  const overrides = join(directory, 'manifests/tier-overrides.yaml');
  writeFileSync(overrides, readFileSync(overrides, 'utf8').replace('pro: {}', 'pro: { ledger: { burst: 9 } }'));
  const before = readTree(paths.tree);
  for (const flags of [[], ['--dry-run']])
    expect(await world.errorOf('publish', ...flags)).toBe(
      `HS-1792: ${LEDGER}@1.0.0 rejects its settings in PRO: burst: is unknown.`,
    );
  expect(readTree(paths.tree)).toEqual(before);
});

test('deleting the catalog entry of a mechanism takes it out of the tiers until it is built again', async () => {
  await using world = await World.create();
  await world.buildLedger('1.0.0', 'core');
  await world.run('publish');
  rmSync(join(world.vendor.workspace.directory, 'catalog/ledger.json'));
  await world.run('publish');
  await world.run('release', 'retire', '2');
  expect([await ledgerIn(world, 'core'), await world.download(LEDGER, '1.0.0')]).toEqual([undefined, 401]);
  await world.buildLedger('1.0.0', 'core');
  await world.run('publish');
  expect(await ledgerIn(world, 'core')).toEqual(['1.0.0', {}]);
});

test('a pre-release version reaches stable only if it is named', async () => {
  await using world = await World.create();
  const published = await world.release('gossip', '2.0.0-rc.1');
  expect(published).toMatchObject({ release: { from: 1, to: 1 }, added: [`${GOSSIP}@2.0.0-rc.1`] });
  const tags = await (await fetch(`${world.url}/-/package/${GOSSIP}/dist-tags`)).json();
  expect(tags).toEqual({ latest: '1.0.0', candidate: '2.0.0-rc.1' });
  expect(await world.errorOf('promote')).toContain('HS-1711');
  await world.run('publish', 'gossip@2.0.0-rc.1', '--channel', 'beta');
  await world.release('raft', '1.1.0');
  const host = await world.installed();
  expect(await host.versionOf(GOSSIP)).toBe('1.0.0');
  await world.run('promote', 'gossip@2.0.0-rc.1');
  await host.upgrade();
  expect(await host.versionOf(GOSSIP)).toBe('2.0.0-rc.1');
});

test('only publish applies the vendor’s own tiers, and its plan shows them', async () => {
  await using world = await World.create();
  await world.release('gossip', '1.1.0');
  await world.editTiers((mapping) => {
    mapping.mechanisms.find(({ id }: { id: string }) => id === 'gossip').firstTier = 'pro';
    mapping.tiers[0].maxNodes = 4;
  });
  const host = await world.installed();
  await world.run('recall', 'raft@1.0.0', '--level', 'warn', '--reason', 'slow');
  expect(await host.upgrade()).toBe(2);

  expect((await world.run('status')).tiers[0].packages).toBe(6);
  const { text } = await world.run('publish');
  expect((await host.ok('plan')).warnings).toContainEqual(expect.stringMatching(/node limit goes from \d+ to 4/));
  expect(text).toMatch(/CORE\n +maxNodes: \d+ -> 4\n +\S+gossip 1.1.0 leaves the tier/);
  expect(text).toContain(`CORE can still install ${GOSSIP} from earlier releases`);
  expect(await host.upgrade()).toBe(3);
  expect(await host.versionOf(GOSSIP)).toBeUndefined();

  // The older version was free, but the recall must not make the mechanism free again.
  await world.run('recall', 'gossip@1.1.0', '--level', 'hidden', '--reason', 'slow');
  expect(await host.upgrade()).toBe(4);
  expect(await host.versionOf(GOSSIP)).toBeUndefined();
  await world.run('release', 'retire', '--before', '4');
  expect([await world.download(GOSSIP, '1.0.0'), await world.download(GOSSIP, '1.1.0')]).toEqual([401, 401]);
});

test('an invalid manifests/ blocks a publication, but no recall or renewal', async () => {
  await using world = await World.create();
  await world.release('raft', '1.1.0');
  await world.editTiers((mapping) => (mapping.tiers = 'unfinished'));
  expect(await world.errorOf('publish')).toContain('tier-mapping.json');
  await world.run('publish', '--renew');
  const { tiers } = await world.run('recall', 'raft@1.1.0', '--level', 'quarantine', '--reason', 'loses writes');
  expect(tiers.at(-1).packages).toContainEqual({ package: RAFT, from: '1.1.0', to: '1.0.0', withdrawn: false });
  expect(
    await world.errorOf('recall', 'raft@1.0.0', '--level', 'warn', '--reason', 'slow', '--use', '1.1.0'),
  ).toContain('cannot be the replacement');
});

test('status names the licenses whose key is revoked', async () => {
  await using world = await World.create();
  await world.license('Globex');
  await world.run('keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
  expect((await world.run('status')).warnings).toEqual([
    expect.stringContaining('of Globex is signed by a revoked key'),
  ]);
});

test('refuses invalid names, notes and channels, and never reuses a name', async () => {
  await using world = await World.create();
  const notes = world.file('notes.txt', Buffer.from('\ufeffFirst line\r\nSecond line\r\n', 'utf16le'));
  await world.release('raft', '1.1.0', '--name', '2030.1', '--notes', notes);
  expect((await world.run('publish', '--name', '2030.1', '--notes', notes)).written).toBe(false);
  expect((await world.host().ok('releases', '2030.1', '--tier', 'core')).releases[0].notes).toBe(
    'First line\nSecond line',
  );
  await world.vendor.build('1.2.0', ['raft']);
  const before = readTree(world.vendor.workspace.paths.tree);
  const refusals = [
    [['--name', '2030.1'], 'HS-1791'],
    [['--name', '17'], 'HS-1002'],
    [['--name', '../x'], 'HS-1002'],
    [['--channel', '__proto__'], 'HS-1002'],
    [['--stage', 'candidate', '--name', 'x'], 'HS-1002'],
    [['--notes', world.file('escape.txt', '\u001b[2J')], 'HS-1002'],
    [['--notes', world.file('long.txt', 'x'.repeat(20_000))], 'longer than 16384 bytes'],
  ] as const;
  for (const [flags, expected] of refusals) expect(await world.errorOf('publish', ...flags)).toContain(expected);
  expect(readTree(world.vendor.workspace.paths.tree)).toEqual(before);
});
