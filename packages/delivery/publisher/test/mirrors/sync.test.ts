// Every change of the tree reaches the mirrors, or the command says which is behind.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { buildPackages, openWorkspace } from '../../src/index.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, type VendorBox } from '../test-vendor.ts';
import { addMirror, asHost, testVendor } from './as-host.ts';
import { StandIn } from './stand-ins.ts';

const DAY_MS = 86_400_000;

async function mirrored() {
  const [vendor, registry] = [await testVendor(), await StandIn.start()];
  expect(await addMirror(vendor, 'one', registry)).toMatchObject({ code: 0 });
  return { vendor, registry };
}

const statusOf = async (vendor: VendorBox) => (await runCli(vendor, ['status', '--output', 'json'])).json();

it('tags and deprecations follow channels, rollouts, recalls and renewals', async () => {
  const { vendor, registry } = await mirrored();
  const after = async (...line: string[]) => {
    expect(await runSigning(vendor, ...line)).toMatchObject({ code: 0, stderr: expect.stringContaining('up to date') });
    const { versions, 'dist-tags': tags } = registry.packument('mechanism-gossip')!;
    return { ...tags, deprecated: versions['1.1.0']?.deprecated };
  };
  await vendor.build('1.1.0', ['gossip']);
  const old = { latest: '1.0.0', stable: '1.0.0' };
  expect(await after('publish', '--channel', 'beta', '--name', 'next')).toEqual({
    ...old,
    beta: '1.1.0',
    candidate: '1.1.0',
  });
  expect(await after('channel', 'set', 'stable', 'next', '--percent', '10')).toMatchObject(old);
  expect(await after('channel', 'set', 'stable', 'next')).toEqual({ latest: '1.1.0', stable: '1.1.0', beta: '1.1.0' });
  expect(await after('channel', 'remove', 'beta')).toEqual({ latest: '1.1.0', stable: '1.1.0' });
  const recall = ['recall', 'gossip@1.1.0', '--level'];
  const deprecated = 'Recalled: Bad. (use 1.0.0)';
  expect(await after(...recall, 'quarantine', '--reason', 'Bad.', '--use', '1.0.0')).toEqual({ ...old, deprecated });
  expect(await after(...recall, 'none')).toMatchObject({ deprecated: '' });

  const { writes } = registry;
  await after('publish', '--renew');
  expect(registry.writes).toBe(writes);
  vendor.clock.set(NOW + 40 * DAY_MS);
  await expect(asHost(vendor, registry)).rejects.toThrow(/expired/);
  await after('publish', '--renew');
  expect(await (await asHost(vendor, registry)).install()).toHaveLength(6);
});

it('names the mirror that is behind, updates the others, and makes up for it when the job is repeated', async () => {
  const { vendor, registry } = await mirrored();
  const other = await StandIn.start();
  await addMirror(vendor, 'two', other);
  await vendor.build('1.1.0', ['gossip']);
  registry.intercept = (method) => (method === 'PUT' ? 401 : undefined);
  const failed = await runSigning(vendor, 'publish', '--output', 'json');
  expect(failed).toMatchObject({
    code: 69,
    stderr: expect.stringContaining(`The mirror one (${registry.address}) is behind`),
  });
  expect(failed.json()).toMatchObject({ kind: 'publication', written: true });
  expect(await (await asHost(vendor, other)).install()).toContain('@hypersync/mechanism-gossip@1.1.0');
  expect(await (await asHost(vendor, registry)).install()).toContain('@hypersync/mechanism-gossip@1.0.0');
  const lag = ['its metadata is 1 publication old (release 1)', 'it lacks @hypersync/mechanism-gossip@1.1.0'];
  expect(await statusOf(vendor)).toMatchObject({
    mirrors: [
      { name: 'one', state: 'behind', lag },
      { name: 'two', state: 'current' },
    ],
    warnings: [expect.stringContaining('mirror sync one')],
  });
  registry.intercept = () => 503;
  expect(await statusOf(vendor)).toMatchObject({ mirrors: [{ state: 'unknown' }, {}], warnings: { length: 1 } });

  registry.intercept = () => undefined;
  expect(await runSigning(vendor, 'publish', '--dry-run')).toMatchObject({ code: 0 });
  expect(registry.packument('mechanism-gossip')?.versions['1.1.0']).toBeUndefined();
  expect(await runSigning(vendor, 'publish')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Nothing to do'),
  });
  expect(await statusOf(vendor)).toMatchObject({ mirrors: [{ state: 'current' }, {}], warnings: [] });
});

it('fills a mirror that was added before the first publication', async () => {
  const [vendor, registry] = [await testVendor('built'), await StandIn.start()];
  expect((await addMirror(vendor, 'one', registry)).json()).toMatchObject({ name: 'one', published: [] });
  expect(await runSigning(vendor, 'publish')).toMatchObject({ code: 0 });
  expect(await (await asHost(vendor, registry)).install()).toHaveLength(6);
});

it('a slow update neither delays a recall nor undoes it', async () => {
  const { vendor, registry } = await mirrored();
  const [arrived, released] = [Promise.withResolvers<undefined>(), Promise.withResolvers<undefined>()];
  registry.intercept = (method, path) => {
    if (method !== 'PUT' || path !== '@hypersync/metadata') return undefined;
    registry.intercept = () => undefined;
    arrived.resolve(undefined);
    return released.promise;
  };
  await vendor.build('1.1.0', ['gossip']);
  const slow = runSigning(vendor, 'publish');
  await arrived.promise;
  const recall = await runSigning(vendor, 'recall', 'gossip@1.1.0', '--level', 'block', '--reason', 'Bad.');
  released.resolve(undefined);
  expect([recall, await slow]).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect((await asHost(vendor, registry)).catalog.revocations.yanked).toHaveLength(1);
});

it('keeps the credential out of the list of mirrors, and sends it to no other address', async () => {
  const { vendor, registry } = await mirrored();
  const { directory, paths } = vendor.workspace;
  const [list, login] = [join(directory, 'mirrors.json'), join(paths.keys, 'mirrors/one.json')];
  const text = readFileSync(list, 'utf8');
  expect(text).not.toContain('secret');
  expect(statSync(login).mode & 0o777).toBe(0o600);
  const other = await StandIn.start();
  for (const [name, at] of [
    ['one', other],
    ['two', registry],
  ] as const)
    expect((await addMirror(vendor, name, at)).stderr).toContain('is already the mirror one');

  writeFileSync(list, text.replace(registry.address, other.address));
  expect((await runCli(vendor, ['mirror', 'sync'])).stderr).toContain('keys/mirrors/ has no credential');
  expect(other.writes).toBe(0);
  expect((await runCli(vendor, ['mirror', 'remove', 'one', '--output', 'json'])).json()).toMatchObject({ name: 'one' });
  expect(statSync(login, { throwIfNoEntry: false })).toBeUndefined();
  expect((await runCli(vendor, ['mirror', 'list', '--output', 'json'])).json()).toMatchObject({ mirrors: [] });
});

it('an outdated copy of the workspace changes no mirror', async () => {
  const { vendor, registry } = await mirrored();
  const directory = join(vendor.box, 'copy');
  cpSync(vendor.workspace.directory, directory, { recursive: true });
  const copy = { ...vendor, workspace: openWorkspace({ directory, clock: vendor.clock }) };
  await runSigning(vendor, 'recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'Slow.');
  const { writes } = registry;
  const stderr = expect.stringContaining('HS-1745');
  expect(await runCli(copy, ['mirror', 'sync'])).toMatchObject({ code: 69, stderr });
  const publish = async (version: string) => {
    await buildPackages(copy.workspace, { source: vendor.checkout, version, only: ['crdt'] });
    return runSigning(copy, 'publish');
  };
  expect(await publish('1.1.0')).toMatchObject({ stdout: '', stderr: expect.stringContaining('Nothing was changed') });

  // While the mirror is down, the copy overtakes its timestamp, but still lacks its recall.
  registry.intercept = () => 401;
  await runSigning(copy, 'publish');
  await publish('1.2.0');
  registry.intercept = () => undefined;
  expect(await runCli(copy, ['mirror', 'sync'])).toMatchObject({ code: 69, stderr });
  expect(registry.writes).toBe(writes);

  const seen = join(vendor.box, 'seen');
  const latest = registry.packument('metadata')?.['dist-tags']['latest'];
  mkdirSync(seen);
  execFileSync('tar', ['-xzf', '-', '-C', seen], { input: registry.tarballs.get(`@hypersync/metadata@${latest}`)! });
  expect(await runSigning(copy, 'recover', '--lost', '--seen', seen)).toMatchObject({ code: 0 });
  const host = await asHost(copy, registry);
  expect(host.catalog.revocations.yanked).toMatchObject([{ package: '@hypersync/mechanism-gossip' }]);
  expect(await host.install()).toContain('@hypersync/mechanism-crdt@1.2.0');
});

it('a job whose push fails leaves the mirrors alone, and can be repeated in a new clone', async () => {
  const { vendor, registry } = await mirrored();
  const { box, workspace, clock } = vendor;
  const identity = { GIT_AUTHOR_NAME: 'CI', GIT_COMMITTER_NAME: 'CI', EMAIL: 'ci@acme.example' };
  const git = (cwd: string, ...args: string[]) =>
    execFileSync('git', args, { cwd, env: { ...process.env, ...identity }, encoding: 'utf8', stdio: 'pipe' });
  // The vendor's registry is not running, and the publisher must not look for it on another machine.
  const facts = join(workspace.directory, 'vendor.json');
  writeFileSync(facts, readFileSync(facts, 'utf8').replace(workspace.registry, 'http://127.0.0.1:1'));
  git(workspace.directory, 'init', '--initial-branch', 'main');
  git(workspace.directory, 'add', '--all');
  git(workspace.directory, 'commit', '--message', 'Add the workspace');
  git(box, 'clone', '--bare', workspace.directory, 'remote.git');
  const job = async (name: string, ...line: string[]) => {
    const directory = join(box, name);
    git(box, 'clone', 'remote.git', name);
    cpSync(workspace.paths.keys, join(directory, 'keys'), { recursive: true });
    writeFileSync(join(directory, 'stray-secret'), 'secret');
    const clone = openWorkspace({ directory, clock, env: identity });
    await buildPackages(clone, { source: vendor.checkout, version: '1.1.0', only: ['gossip', 'crdt'] });
    return runSigning({ ...vendor, workspace: clone }, ...line, 'gossip@1.1.0');
  };
  const hook = join(box, 'remote.git/hooks/pre-receive');
  writeFileSync(hook, '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const { writes } = registry;
  expect(await job('first', 'publish')).toMatchObject({
    code: 69,
    stderr: expect.stringMatching(/mirror one .* HS-1767/),
  });
  expect(registry.writes).toBe(writes);

  rmSync(hook);
  expect(await job('second', 'publish')).toMatchObject({ code: 0 });
  expect(await job('third', 'publish')).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing to do') });
  expect(await (await asHost(vendor, registry)).install()).toContain('@hypersync/mechanism-gossip@1.1.0');
  const pushed = git(join(box, 'remote.git'), 'ls-tree', '-r', '--name-only', 'main');
  expect(pushed).toContain('builds/mechanism-gossip-1.1.0.tgz');
  expect(pushed).not.toMatch(/stray|^keys|crdt-1\.1\.0/m);
});
