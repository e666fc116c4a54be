import { readFileSync } from 'node:fs';
import { fsck } from '@hypersync/registry';
import { failed, passed, ROOT } from '../../../installer/test/fixture.ts';
import { expect, test } from 'vitest';
import { NOW } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { GOSSIP, RAFT, World } from './world.ts';

/** Adds release 2, named `one`, with notes, and release 3, named `two`. */
async function withNamedReleases(): Promise<World> {
  const world = await World.create();
  await world.release(
    'gossip',
    '1.1.0',
    '--name',
    'one',
    '--notes',
    world.file('notes.md', 'Gossip converges faster.'),
  );
  await world.release('gossip', '1.2.0', '--name', 'two');
  return world;
}

test('a host installs an older release by name or number, and stays on it', async () => {
  await using world = await withNamedReleases();
  // The license's floor is release 3.
  const host = world.host(await world.license('Globex'));
  const plan = await host.run('plan', '--tier', 'pro', '--release', 'one', '--out', 'plan.json');
  expect(plan.stdout).toMatch(/release 2 \(one\)[^]*Release notes:\n {2}Gossip converges faster/);
  expect(await host.errorOf('apply', 'plan.json', '--release', 'two')).toBe('HS-1002');
  expect(await host.ok('apply', 'plan.json')).toMatchObject({ release: 2, pinned: true });
  await world.release('raft', '1.1.0');
  expect(await host.ok('upgrade')).toMatchObject({ release: 2, changed: false });
  expect(await host.ok('--tier', 'pro')).toMatchObject({ release: 2, changed: false });
  await host.ok('verify');
  expect((await host.run('releases')).stdout).toMatch(/2 {2}one .* installed, pinned\n.*\n +4 .* stable/);

  expect(await host.upgrade('--release', '1')).toBe(1);
  expect(await host.errorOf('upgrade', '--release', 'three')).toBe('HS-1621');
  expect(await host.ok('status')).toMatchObject({ pin: 1 });
  expect(await host.upgrade('--channel', 'stable')).toBe(4);
  // Pinning the installed release needs no new generation, now or when stable moves on.
  const before = (await host.ok('generations')).current;
  expect(await host.ok('upgrade', '--release', '4')).toMatchObject({ changed: true, generation: before, pinned: true });
  await world.release('raft', '1.2.0');
  expect(await host.ok('upgrade')).toMatchObject({ release: 4, changed: false });
  expect((await host.ok('uninstall', '--yes')).kept).toEqual([]);
});

test('a host installs a named release and then follows a channel, if it is given both', async () => {
  await using world = await withNamedReleases();
  const host = await world.installed(await world.license('Globex'), '--release', 'one', '--channel', 'stable');
  expect(await host.ok('status')).toMatchObject({ release: 2, pin: null, channel: 'stable' });
  expect(await host.errorOf('upgrade', '--release', '1', '--channel', 'betta')).toBe('HS-1622');
  const both = ['--release', '1', '--channel', 'stable'];
  expect((await host.run('plan', ...both)).stdout).toContain(both.join(' '));
  await host.ok('plan', ...both, '--out', 'plan.json');
  expect(await host.ok('apply', 'plan.json')).toMatchObject({ release: 1, pinned: false, channel: 'stable' });
  expect(await host.upgrade()).toBe(3);
});

test('recalls, revocations and key rotations reach a pinned host', async () => {
  await using world = await withNamedReleases();
  const host = await world.installed(await world.license('Globex'), '--release', 'one');
  for (const role of ['root', 'tier-pro', 'snapshot']) await world.run('keys', 'rotate', '--role', role);
  await world.run('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  expect(await host.upgrade()).toBe(2);
  const verified = JSON.stringify(await host.ok('verify'));
  expect([verified.includes('plugins-2'), verified.includes('"plugins-1"')]).toEqual([true, false]);

  await world.run('recall', 'gossip@1.1.0', '--level', 'quarantine', '--reason', 'loses writes');
  expect(await host.ok('upgrade')).toMatchObject({ release: 2, withdrawn: [{ name: GOSSIP, leftOut: true }] });
  expect([await host.versionOf(GOSSIP), await host.versionOf(RAFT)]).toEqual([undefined, '1.0.0']);

  await world.run('license', 'revoke', (await host.ok('status')).license.serial);
  expect(await host.errorOf('upgrade')).toMatch(/^HS-13/);
  expect((await fsck(world.vendor.workspace.paths.tree, world.vendor.clock)).faults).toEqual([]);
});

test('after a rollback, upgrade offers the release again only if asked', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('gossip', '1.1.0');
  await host.upgrade();
  await host.ok('rollback');
  expect(await host.ok('plan')).toMatchObject({
    release: 1,
    changed: false,
    warnings: [expect.stringContaining('rolled back')],
  });
  expect(await host.upgrade()).toBe(1);
  expect(await host.upgrade('--channel', 'stable')).toBe(2);
  await host.ok('rollback', '--to', '1');
  await world.release('gossip', '1.2.0');
  expect(await host.upgrade()).toBe(3);

  // Going back to release 2 makes a copy, which has the contents that this host has declined.
  await world.run('channel', 'set', 'stable', '2', '--drop-fixes');
  expect(await host.upgrade()).toBe(3);
});

test('a release that was rolled back is not offered again after the vendor has changed only another tier', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('gossip', '1.1.0');
  await host.upgrade();
  await host.ok('rollback');
  await world.release('raft', '1.1.0');
  expect(await host.ok('plan')).toMatchObject({
    release: 1,
    warnings: [expect.stringContaining('release 3, or release 2 with the same contents')],
  });
  expect(await host.upgrade('--channel', 'stable')).toBe(3);
});

test('a rollback moves the pin, and a failed installation keeps the old choice', async () => {
  await using world = await withNamedReleases();
  const host = await world.installed(null, '--release', 'one');
  host.selfTest = () => failed;
  expect(await host.errorOf('upgrade', '--channel', 'stable')).toBe('HS-1608');
  host.selfTest = () => passed;
  expect(await host.upgrade()).toBe(2);
  await host.upgrade('--release', 'two');
  await host.ok('rollback');
  expect(await host.upgrade()).toBe(2);

  host.file(`${ROOT}/choice.json`, '{"channel":');
  expect(await host.errorOf('upgrade')).toBe('HS-1623');
  expect((await host.json('status')).json).toMatchObject({ ok: false, channel: null });
  expect(await host.upgrade('--release', 'one')).toBe(2);
  await host.ok('status');
});

test('a retired release stays on its hosts, and cannot be installed', async () => {
  await using world = await withNamedReleases();
  const host = await world.installed(null, '--release', 'one');
  expect(await world.errorOf('release', 'retire', 'two')).toContain('The channel stable points to release 3');
  await world.run('release', 'retire', 'one');
  expect(await world.host().errorOf('--tier', 'core', '--release', 'one')).toBe('HS-1621');
  expect(await host.ok('plan')).toMatchObject({
    release: 2,
    changed: false,
    warnings: [expect.stringContaining('retired')],
  });

  await world.run('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  await world.run('recall', 'gossip@1.1.0', '--level', 'warn', '--reason', 'slow');
  expect(await host.ok('upgrade')).toMatchObject({ release: 2, withdrawn: [{ level: 'warn' }] });
  expect((await host.ok('plan')).warnings).toContainEqual(
    expect.stringContaining('plugins-1, which the vendor has revoked'),
  );
  expect((await host.run('status')).stdout).toMatch(/which the vendor has revoked[^]*This host is pinned/);
  await world.run('release', 'retire', 'one', '--undo');
  await world.installed(null, '--release', 'one');
});

test('a bundle holds any release, and takes a host back only if the operator names it', async () => {
  await using world = await withNamedReleases();
  const [connected, isolated] = [world.host(), world.host()];
  const carry = async (...flags: string[]) => {
    await connected.ok('bundle', '--tier', 'core', '--out', '/tmp/b.tgz', ...flags);
    if (isolated.disk.stat('/tmp/b.tgz') !== null) isolated.disk.remove('/tmp/b.tgz');
    isolated.disk.writeFile('/tmp/b.tgz', connected.disk.readFile('/tmp/b.tgz', 1e8), 0o644);
  };
  const offline = ['--offline', '/tmp/b.tgz'];
  await carry('--release', 'one');
  expect(await isolated.ok('plan', '--tier', 'core', ...offline)).toMatchObject({
    release: 2,
    notes: 'Gossip converges faster.',
  });
  await isolated.ok('--tier', 'core', ...offline);
  await carry();
  expect(await isolated.upgrade(...offline)).toBe(3);
  await carry('--release', 'one');
  expect(await isolated.upgrade(...offline)).toBe(3);
  expect(await isolated.upgrade(...offline, '--release', 'one')).toBe(2);

  const signed = world.file('signed.tgz', '');
  await world.run('bundle', '--tier', 'core', '--release', 'one', '--valid-for', '365d', '--out', signed);
  const ahead = await world.installed();
  ahead.disk.writeFile('/tmp/b.tgz', readFileSync(signed), 0o644);
  expect((await ahead.json('upgrade', ...offline)).json.error).toMatchObject({
    code: 'HS-1621',
    hint: expect.stringContaining('--release 2'),
  });
  world.vendor.clock.set(NOW + 300 * 86_400_000);
  const later = world.host();
  later.disk.writeFile('/tmp/b.tgz', readFileSync(signed), 0o644);
  expect(await later.ok('--tier', 'core', ...offline, '--release', 'one')).toMatchObject({ release: 2 });
});

test('pins and channels work through the npm routes that a mirror forwards', async () => {
  await using world = await withNamedReleases();
  await world.release('gossip', '2.0.0-rc.1', '--channel', 'beta');
  const host = await world.installed(null, '--registry-kind', 'npm', '--release', 'one');
  expect(await host.versionOf(GOSSIP)).toBe('1.1.0');
  expect(await host.upgrade('--registry-kind', 'npm', '--channel', 'beta')).toBe(4);
  const { planned } = await world.run('publish', '--to-npm', 'http://127.0.0.1:1', '--tier', 'all', '--dry-run');
  expect(planned).toContain(`${GOSSIP}@2.0.0-rc.1`);
});
