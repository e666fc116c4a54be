import { readFileSync } from 'node:fs';
import { MIRRORED_RELEASES } from '@hypersync/manifest';
import { expect, test } from 'vitest';
import { HostInstallation } from '../../../installer/src/updater/installation.ts';
import { contextOf, failed, passed, printedCommand } from '../../../installer/test/fixture.ts';
import { GOSSIP, RAFT, World, type Customer } from './world.ts';

const MAKERS = ['hyper-publish', 'hyper-install'] as const;
const OFFLINE = ['--offline', '/tmp/b.tgz'];
const FOLLOW = { release: null, channel: 'stable', isAsked: false };

/** Makes a bundle of CORE, and carries it to the hosts. Returns the result of making it. */
async function carry(
  world: World,
  maker: (typeof MAKERS)[number],
  hosts: Customer[],
  ...flags: string[]
): Promise<object> {
  const connected = maker === 'hyper-install' ? world.host() : null;
  const file = connected === null ? world.file('b.tgz', '') : '/tmp/b.tgz';
  const args = ['bundle', '--tier', 'core', '--out', file, ...flags];
  const result = await (connected?.ok(...args) ?? world.run(...args));
  for (const { disk } of hosts) {
    if (disk.stat('/tmp/b.tgz') !== null) disk.remove('/tmp/b.tgz');
    disk.writeFile('/tmp/b.tgz', connected?.disk.readFile(file, 1e8) ?? readFileSync(file), 0o644);
  }
  return result;
}

/** Publishes releases 2 to 4 with notes. Release 3 is required. */
async function publishStep(world: World): Promise<void> {
  for (const number of [2, 3, 4]) {
    const labels = ['--name', `r${number}`, '--notes', world.file('notes.md', `About ${number}.`)];
    await world.release('gossip', `1.${number}.0`, ...labels, ...(number === 3 ? ['--required'] : []));
  }
}

async function updaterOf(host: Customer, running: number): Promise<HostInstallation> {
  return new HostInstallation(await contextOf(host), { nodeFile: '/n.yaml', dataDir: '/n' }, () => running);
}

test('a host passes through a required step, whatever it asks for and whatever its source withholds', async () => {
  await using world = await World.create();
  const [host, starved] = [await world.installed(), await world.installed()];
  await publishStep(world);
  expect(await world.host().ok('--tier', 'core')).toMatchObject({ release: 4 });
  const withhold =
    (name: RegExp): Customer['mirror'] =>
    (registry) => ({
      ...registry,
      metadata: async (path, maxBytes) => (name.test(path) ? null : registry.metadata(path, maxBytes)),
    });
  starved.mirror = withhold(/releases\.json$/);
  expect(await starved.errorOf('upgrade')).toBe('HS-1624');
  starved.mirror = (registry) => registry;
  const refused = await starved.run('upgrade', '--release', 'r4');
  expect(refused.code).toBe(78);
  expect(await starved.ok(...printedCommand(refused.stderr, 'run:'))).toMatchObject({ release: 3 });

  expect(await host.ok('plan', '--out', 'plan.json')).toMatchObject({
    release: 3,
    target: { release: 4 },
    skipped: { notes: [{ release: 2, text: 'About 2.' }] },
  });
  const { code, stdout } = await host.run('apply', 'plan.json');
  expect(code).toBe(2);
  expect(stdout).toContain('Release 4 (r4) is not installed yet');
  expect((await host.run('status')).stdout).toContain('release 3 (r3)');

  const [notRestarted, restarted] = [await updaterOf(host, 1), await updaterOf(host, 2)];
  expect(await notRestarted.offer(FOLLOW)).toMatchObject({ release: 3, target: 4, generation: 2 });
  expect(await restarted.offer({ ...FOLLOW, step: 3 })).toMatchObject({ release: 3, target: 4 });
  expect(await restarted.offer(FOLLOW)).toMatchObject({ release: 4 });
  world.vendor.clock.set(world.vendor.clock.now() + 60_000);
  host.overrides = { ...host.overrides, nodeUptimes: async () => [1000, 61_000] };
  const waiting = expect.stringMatching(/^Nothing to do[^]*Restart the nodes/);
  expect(await host.run('upgrade')).toMatchObject({ code: 2, stdout: waiting });
  expect((await host.run('upgrade', '--release', 'r4')).stderr).toContain('It is installed. Restart the nodes');
  host.overrides = { ...host.overrides, nodeUptimes: async () => [1000, 59_000] };
  expect(await host.ok(...printedCommand(stdout, 'then run:'))).toMatchObject({ release: 4 });
});

test('a failed or recalled step blocks what follows until a hotfix corrects it', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await publishStep(world);
  host.selfTest = () => failed;
  expect(await host.errorOf('upgrade')).toBe('HS-1608');
  host.selfTest = () => passed;
  expect(await host.ok('plan')).toMatchObject({
    release: 1,
    warnings: [expect.stringMatching(/required step: release 3 failed/)],
  });
  await world.run('recall', 'gossip@1.3.0', '--level', 'block', '--reason', 'does not start');
  expect(await host.upgrade('--channel', 'stable')).toBe(1);
  await world.release('gossip', '1.3.1', 'gossip@1.3.1', '--from', 'r3');
  expect(await host.json('upgrade', '--yes')).toMatchObject({ code: 2, json: { release: 5 } });
  expect(await host.upgrade()).toBe(4);
});

test.each(MAKERS)('a bundle from %s skips no step that changes the tier, and has the skipped notes', async (maker) => {
  await using world = await World.create();
  const host = await world.installed();
  await publishStep(world);
  expect(await carry(world, maker, [host])).toMatchObject({ steps: [3] });
  const { error } = (await host.json('upgrade', ...OFFLINE)).json;
  expect(error).toMatchObject({ code: 'HS-1624', hint: expect.stringMatching(/bundle --tier core --release 3$/) });
  await carry(world, maker, [host], '--release', '3');
  expect((await host.run('upgrade', ...OFFLINE)).stderr).toMatch(/About 3[^]*skipped release 2 \(r2\):\n {2}About 2/);
  expect(await host.upgrade()).toBe(4);

  await world.release('raft', '1.1.0', '--required');
  await world.release('gossip', '1.6.0');
  await carry(world, maker, [host]);
  expect(await host.upgrade(...OFFLINE)).toBe(6);
});

test('no bundle moves a host into or out of a paused rollout', async () => {
  await using world = await World.create();
  const outside = await world.installed();
  await world.release('gossip', '1.1.0', '--channel', 'beta');
  await world.run('channel', 'set', 'stable', '2', '--percent', '1');
  const inside = await world.installed(null, '--release', '2', '--channel', 'stable');
  await world.run('channel', 'pause', 'stable');
  await world.run('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  for (const maker of MAKERS) {
    await carry(world, maker, [inside]);
    await carry(world, maker, [outside], '--release', '2');
    expect([await inside.upgrade(...OFFLINE), await outside.upgrade(...OFFLINE)]).toEqual([2, 1]);
  }
  await world.run('channel', 'abort', 'stable');
  await carry(world, 'hyper-publish', [inside]);
  await inside.upgrade(...OFFLINE);
  expect(await inside.versionOf(GOSSIP)).toBe('1.0.0');
});

test('the hotfix of an old line is behind a newer line, although it has the higher number', async () => {
  await using world = await World.create();
  await world.run('channel', 'set', 'lts', '1');
  await world.release('gossip', '2.0.0');
  await world.release('gossip', '1.0.1', 'gossip@1.0.1', '--channel', 'lts');
  const [current, old] = [await world.installed(), await world.installed(null, '--channel', 'lts')];
  expect(await (await updaterOf(old, 1)).offer(FOLLOW)).toMatchObject({ release: 2, isBehind: false });
  expect(await (await updaterOf(current, 1)).offer({ ...FOLLOW, channel: 'lts' })).toMatchObject({
    release: 3,
    isBehind: true,
  });
  await carry(world, 'hyper-install', [current], '--channel', 'lts');
  expect(await current.upgrade(...OFFLINE)).toBe(2);
  await carry(world, 'hyper-install', [old]);
  expect(await old.upgrade(...OFFLINE)).toBe(3);

  await world.run('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  await old.upgrade('--channel', 'stable');
  const { stderr } = await old.run('rollback');
  expect(stderr).toContain('plugins-1, which the vendor has revoked');
  expect(await old.ok(...printedCommand(stderr, 'no network), run:'))).toMatchObject({
    release: 3,
    channel: 'lts',
  });
});

test('a host that declines a release gets recalls, and the release that corrects only a limit', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  await world.vendor.build('1.1.0', ['raft']);
  await world.release('gossip', '1.1.0');
  await host.upgrade();
  await host.ok('rollback');
  await world.run('recall', 'raft@1.0.0', '--level', 'quarantine', '--reason', 'loses writes');
  await host.ok(...printedCommand((await host.run('plan')).stdout, 'changes, run:'));
  expect([await host.versionOf(GOSSIP), await host.versionOf(RAFT)]).toEqual(['1.0.0', undefined]);

  await world.editTiers(({ tiers }) => tiers[2].maxNodes++);
  await world.run('publish');
  expect((await host.run('plan')).stdout).toMatch(/gossip 1.0.0 -> 1.1.0[^]*~ node limit \d+ -> \d+/);
});

test('a mirror carries an old step, and a plan names the notes that it lacks and repeats none', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await publishStep(world);
  for (let count = 0; count < MIRRORED_RELEASES; count++)
    await world.run('channel', 'set', 'stable', count % 2 === 0 ? '1' : '4', '--drop-fixes');
  const npm = ['--registry-kind', 'npm'];
  expect(await host.ok('plan', ...npm)).toMatchObject({ release: 3, skipped: { unavailable: [2] } });
  expect(await host.json('upgrade', '--yes', ...npm)).toMatchObject({ code: 2, json: { release: 3 } });
  expect((await host.run('plan')).stdout.match(/About \d/g)).toEqual(['About 4']);
});

test('a host that has rolled back the release of a rollout gets the hotfix for the other side', async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  await world.release('raft', '2.0.0', '--channel', 'beta');
  await world.run('channel', 'set', 'stable', '2', '--customer', 'Globex');
  await host.upgrade();
  await host.ok('rollback');
  await world.release('raft', '1.0.1', 'raft');
  expect([await host.upgrade(), await host.upgrade(), await host.versionOf(RAFT)]).toEqual([3, 3, '1.0.1']);
});

test.each([[[]], [OFFLINE]])('returning to the former channel keeps a rollback, with the flags %j', async (source) => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('gossip', '2.0.0');
  await world.run('channel', 'set', 'beta', '2');
  await carry(world, 'hyper-publish', [host]);
  await host.upgrade('--channel', 'beta', ...source);
  const command = printedCommand((await host.run('rollback')).stderr, 'no network), run:');
  expect(await host.ok(...command, ...source)).toMatchObject({ release: 1, channel: 'stable', pinned: false });
  expect(await host.upgrade(...source)).toBe(1);
});

test('a host waits before a required step with a recalled package, also if it names a release or a tier', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('gossip', '2.0.0', '--required');
  await world.release('gossip', '3.0.0');
  await world.run('recall', 'gossip@2.0.0', '--level', 'block', '--reason', 'loses writes');
  expect(await host.upgrade()).toBe(1);
  const refusal = { code: 78, stderr: expect.stringContaining('waits until the vendor corrects a required step') };
  expect(await host.run('upgrade', '--release', '3', '--yes')).toMatchObject(refusal);
  const license = await world.license('Globex');
  expect(await host.run('--tier', 'basic', '--channel', 'stable', '--license', license)).toMatchObject(refusal);
});

test('a host that joins after a rollback by hand declines what the others have gone back from', async () => {
  await using world = await World.create();
  const host = await world.installed();
  await world.release('gossip', '1.1.0');
  await host.upgrade();
  await host.ok('rollback');
  const joined = await updaterOf(await world.installed(null, '--release', '1', '--channel', 'stable'), 1);
  expect(await joined.offer(FOLLOW)).toMatchObject({ release: 2, declined: [] });

  const { declined } = await (await updaterOf(host, 1)).offer(FOLLOW);
  expect(await joined.offer({ ...FOLLOW, declined })).toMatchObject({ release: 1 });
  expect(await joined.offer(FOLLOW)).toMatchObject({ release: 1, declined: [2] });
  await world.release('gossip', '1.2.0');
  expect(await joined.offer(FOLLOW)).toMatchObject({ release: 3 });
});

test("a saved plan survives the revocation of another customer's license, but not of its own", async () => {
  await using world = await World.create();
  const host = await world.installed(await world.license('Globex'));
  const other = await world.installed(await world.license('Initech'));
  await world.release('gossip', '1.1.0');
  for (const one of [host, other]) await one.ok('plan', '--out', 'plan.json');
  await world.run('license', 'revoke', (await other.ok('status')).license.serial);
  await host.ok('apply', 'plan.json');
  expect(await host.versionOf(GOSSIP)).toBe('1.1.0');
  expect(await other.errorOf('apply', 'plan.json')).toMatch(/^HS-13/);
});
