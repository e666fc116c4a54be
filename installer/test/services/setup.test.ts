import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readUserFile } from '@hypersync/base';
import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import type { RuntimeRequest } from '../../src/environment.ts';
import { contextOf, ROOT, writeSecret } from '../fixture.ts';
import { ServiceHost } from './service-host.ts';

const RESULT = { schemaVersion: 1, kind: 'enrollment', node: 'a' };

async function createHost(exitCode = 0) {
  const host = await ServiceHost.create();
  const runs: RuntimeRequest[] = [];
  const runRuntime = async (request: RuntimeRequest) => {
    runs.push(request);
    return { exitCode, stdout: request.args.includes('--output=json') ? JSON.stringify(RESULT) : 'Ready.\n' };
  };
  host.overrides = { ...host.overrides, runRuntime };
  return { host, runs };
}

it("--init installs, passes its flags on, and prints only the runtime's result", async () => {
  const { host, runs } = await createHost();
  const { code, json } = await host.json('--tier', 'core', '--init', '--expect', '4', '--name', '-x');
  expect([code, json, host.current]).toEqual([0, RESULT, 'generations/1']);
  expect(runs).toMatchObject([{ args: ['init', '--name=-x', '--expect=4', '--output=json'] }]);
});

it('a dry run of --init asks the runtime only if that is installed and has a dry run', async () => {
  const { host, runs } = await createHost(64);
  await host.publishRuntime('2.0.0', 'setup-dry-run');
  expect(await host.json('--tier', 'core', '--init', '--dry-run')).toMatchObject({ code: 0, json: { changed: true } });
  await host.run('--tier', 'core');
  expect((await host.run('--tier', 'core', '--init', '--dry-run')).code).toBe(64);
  expect(runs).toMatchObject([{ args: ['init', '--dry-run', '--output=text'] }]);
});

it("--init exits with the runtime's code", async () => {
  const { host } = await createHost(78);
  expect((await host.run('--tier', 'core', '--init')).code).toBe(78);
});

it("a repeated --init does not upgrade a member's host", async () => {
  const { host, runs } = await createHost();
  await host.run('--tier', 'core', '--init');
  await host.put('/etc/hypersync/a/enrollment.json', '{}');
  await host.publishUnits('2.0.0');
  expect(await host.run('--tier', 'core', '--init')).toMatchObject({ code: 0, stdout: 'Ready.\n' });
  expect([host.current, runs.length]).toEqual(['generations/1', 2]);
});

it.each([
  ['tier', ['--tier', 'pro']],
  ['release', ['--tier', 'core', '--release', '2']],
  ['channel', ['--tier', 'core', '--channel', 'beta']],
])('a repeated --init refuses another %s', async (what, flags) => {
  const { host, runs } = await createHost();
  await host.run('--tier', 'core', '--init', '--new-cluster');
  await host.put('/etc/hypersync/a/enrollment.json', '{}');
  expect(await host.run('--init', ...flags)).toMatchObject({
    code: 64,
    stderr: expect.stringMatching(`another ${what}[^]*hypersync upgrade --${what} ${flags.at(-1)}`),
  });
  expect(runs).toMatchObject([{ args: ['init', '--new-cluster', '--output=text'] }]);
});

it.each([
  ['registry: https://one.example/', ['--registry', 'https://one.example'], null],
  ['registry: https://one.example/', ['--registry', 'https://two.example'], 'registry'],
  ['offline: bundle.tgz', ['--offline', '/tmp/same.tgz'], null],
  ['offline: /tmp/same.tgz', ['--offline', '/tmp/other.tgz'], 'offline'],
  ['offline: bundle.tgz', ['--registry', 'https://one.example'], 'offline'],
])('a repeated --init on a host with "%s" uses or refuses %j', async (saved, flags, key) => {
  const { host } = await createHost();
  await host.run('--tier', 'core', '--init');
  await host.put('/etc/hypersync/a/enrollment.json', '{}');
  await host.run('bundle', '--out', '/tmp/same.tgz');
  await host.put('/etc/hypersync/install.yaml', `${saved}\n`);
  await host.put('/tmp/other.tgz', 'two');
  // The settings are read from the real disk, which has no install.yaml.
  expect(await host.run('--init', '--config', writeSecret('{}'), ...flags)).toMatchObject(
    key === null ? { code: 0 } : { code: 64, stderr: expect.stringContaining(`install.yaml sets ${key}.`) },
  );
});

it("a repeated --init saves a renewed license and a newer bundle, and keeps the member's release", async () => {
  const host = new ServiceHost(await createFakeVendor({ mechanisms: ['gossip', 'raft'], tiers: ['basic'] }));
  const stdout = JSON.stringify({ ...RESULT, changed: false });
  await host.put('/run/systemd/system/.keep', '');
  host.overrides = {
    runProgram: async () => ({ ok: true, output: '' }),
    runRuntime: async () => ({ exitCode: 0, stdout }),
  };
  const provision = async (token: string) => {
    const flags = ['--tier', 'basic', '--license', writeSecret(token)];
    await host.run('bundle', ...flags, '--out', '/tmp/bundle.tgz');
    const { json } = await host.json(...flags, '--offline', '/tmp/bundle.tgz', '--init');
    return json.changed ?? json.error.message;
  };
  const [first, renewed] = [await host.vendor.license('basic'), await host.vendor.license('basic', { serial: 'NEW' })];
  expect(await provision(first)).toBe(true);
  await host.put('/etc/hypersync/a/enrollment.json', '{"stage":"member"}');
  expect([await provision(first), await provision(renewed), await provision(renewed)]).toEqual([false, true, false]);
  expect(host.read(`${ROOT}/license/license.jwt`)).toBe(`${renewed}\n`);

  // The old file stays valid once the host has its successor.
  const next = await host.vendor.license('basic', { serial: 'NEXT', sequence: 2 });
  host.vendor.successors.push([renewed, next]);
  await host.vendor.addPlugin('raft', '1.1.0');
  host.vendor.publish();
  expect([await provision(renewed), await provision(renewed), host.current]).toEqual([true, false, 'generations/1']);
  expect(host.read(`${ROOT}/license/license.jwt`)).toBe(`${next}\n`);
  expect((await host.json('--init', '--license', writeSecret(renewed))).stderr).not.toContain('signed catalog');
  expect((await host.run('upgrade')).stderr).toMatch(/from \/etc\/hypersync\/bundle.tgz\n.*release 2/);
});

it('--init saves the registry, its token and the proxy for the updater', async () => {
  const { host } = await createHost();
  host.overrides = { ...host.overrides, readUserFile, env: { HTTPS_PROXY: 'http://proxy.example:3128' } };
  using folder = mkdtempDisposableSync(join(tmpdir(), 'setup-'));
  const token = join(folder.path, 'token');
  writeFileSync(token, 'secret', { mode: 0o600 });
  await host.put(token, 'secret');
  const { code, stderr } = await host.run(
    '--tier',
    'core',
    '--init',
    '--registry',
    'https://mirror.example',
    '--token-file',
    token,
  );
  expect(code, stderr).toBe(0);
  expect((await contextOf(host)).settings).toMatchObject({
    registry: 'https://mirror.example',
    tokenFile: token,
  });
  expect(host.read('/etc/hypersync/updater.env')).toBe("HTTPS_PROXY='http://proxy.example:3128'\n");
  expect(host.read(`${ROOT}/source/token`)).toBe('secret');
  for (const path of [`${ROOT}/source/token`, '/etc/hypersync/updater.env'])
    expect(host.disk.stat(path)!.mode & 0o777).toBe(0o600);
});

it.each([
  [['--tier', 'core', '--name', 'a'], "'--name' needs --init or --join"],
  [['--join', 'file', '--expect', '4'], "'--expect' needs --init"],
  [['--join', 'file', '--init'], 'cannot be used with'],
  [['--join', 'file', '--release', '1'], 'cannot be used with'],
  [['--join', 'file'], 'contains no invitation'],
  [['--join', `hsi1.${'e'.repeat(40)}`], 'is a secret'],
  [['--tier', 'core', '--init', '--root', '/home/a'], 'cannot see /home'],
])('%j is refused before anything is installed', async (argv, message) => {
  const { host, runs } = await createHost();
  host.file('/tmp/file', 'hello');
  expect((await host.run(...argv)).stderr).toContain(message);
  expect([host.opened, runs]).toEqual([[], []]);
});
