import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { watchSource } from '../../src/desired/source.ts';
import { isProtected } from '../../src/input-file.ts';
import { readRegistryToken } from '../../src/sources/token.ts';
import { contextOf, Host, ROOT, writeSecret } from '../fixture.ts';
import { RealHost } from '../real-host.ts';

const MIRROR = 'https://mirror.example';
const newVendor = () => createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] });

it('an installation remembers its mirror with the token and kind, and gives them to no other registry', async () => {
  const host = new RealHost(await newVendor());
  const lastRequest = async (...argv: string[]) => {
    const { changed } = (await host.json(...argv)).json;
    const { address, token, kind } = host.opened.at(-2)!;
    return [changed, address, token?.reveal(), kind];
  };
  const flags = ['--registry', MIRROR, '--registry-kind', 'npm', '--token-file', writeSecret('secret')];
  expect(await lastRequest('--tier', 'core', ...flags)).toEqual([true, MIRROR, 'secret', 'npm']);
  expect(await lastRequest('upgrade')).toEqual([false, MIRROR, 'secret', 'npm']);
  expect(await lastRequest('upgrade', '--registry', `${MIRROR}/`)).toEqual([false, `${MIRROR}/`, 'secret', 'npm']);
  expect(await lastRequest('upgrade', '--token-file', writeSecret('next'))).toEqual([true, MIRROR, 'next', 'npm']);

  const { registry } = host.vendor.anchor;
  expect(await lastRequest('upgrade', '--registry', registry)).toEqual([true, registry, undefined, 'auto']);
  expect(await lastRequest('upgrade')).toEqual([false, registry, undefined, 'hypersync']);
  expect((await host.json('uninstall', '--yes')).json.kept).toEqual([]);
});

it('a remembered token command runs anew for each operation, and only for its own registry', async () => {
  const host = new RealHost(await newVendor());
  const command = `echo . >>${host.box}/runs; echo "token-$(wc -l <${host.box}/runs | tr -d ' ')"`;
  const tokenOf = async (...argv: string[]) => [
    (await host.json(...argv)).json.changed,
    host.opened.at(-1)!.token?.reveal(),
  ];
  expect(await tokenOf('--tier', 'core', '--registry', MIRROR, '--token-command', command)).toEqual([true, 'token-1']);
  expect(await tokenOf('upgrade')).toEqual([false, 'token-2']);
  expect((await tokenOf('license', '--refresh'))[1]).toBe('token-3');
  expect((await tokenOf('self-update'))[1]).toBe('token-4');
  await host.run('status');
  expect((await tokenOf('plan', '--registry', 'https://other.example'))[1]).toBeUndefined();
  expect(await tokenOf('upgrade', '--token-file', writeSecret('fixed'))).toEqual([true, 'fixed']);
  expect(await tokenOf('upgrade')).toEqual([false, 'fixed']);
  expect(await tokenOf('upgrade', '--token-command', command)).toEqual([true, 'token-5']);
  expect(existsSync(`${host.root}/source/token`)).toBe(false);
  const both = await host.json('upgrade', '--token-command', command, '--token-file', 'file');
  expect(both.json.error.message).toBe('--token-command cannot be used with --token-file.');
});

it('a token command is not run from a file that another user can change', async () => {
  const host = new RealHost(await newVendor());
  host.overrides = { ...host.overrides, isProtected };
  const config = `${host.box}/install.yaml`;
  writeFileSync(config, `registry: ${MIRROR}\ntoken_command: echo . >>${host.box}/runs; echo abc\n`);
  const refused = { code: 'HS-1007', message: expect.stringContaining('another user can change it') };
  chmodSync(config, 0o666);
  expect((await host.json('--tier', 'core', '--config', config)).json.error).toMatchObject(refused);
  chmodSync(config, 0o644);
  expect((await host.json('--tier', 'core', '--config', config)).code).toBe(0);
  chmodSync(`${host.root}/source`, 0o777);
  expect((await host.json('upgrade')).json.error).toMatchObject(refused);
  expect(readFileSync(`${host.box}/runs`, 'utf8')).toBe('.\n');
});

it('a service without a home directory gives the token command a temporary one', async () => {
  const host = new Host(await newVendor());
  const command = 'mkdir "$HOME/.cache" && echo "$HOME"';
  await host.run('--tier', 'core', '--registry', MIRROR, '--token-command', command);
  const home = (await readRegistryToken(await contextOf(host)))!.reveal();
  expect([home, existsSync(home)]).toEqual([expect.stringContaining('hyper-install-home-'), false]);
});

it('a running updater follows a token file that is refreshed, and uses the copy while the file is gone', async () => {
  const host = new RealHost(await newVendor());
  const file = `${host.box}/token`;
  writeFileSync(file, 'first');
  await host.run('--tier', 'core', '--registry', MIRROR, '--token-file', file);
  rmSync(file);
  const updater = await contextOf(host);
  const hasNewSource = watchSource(updater);
  const token = async () => (await readRegistryToken(updater))?.reveal();
  expect(await token()).toBe('first');
  writeFileSync(file, 'second');
  expect(await token()).toBe('second');
  expect([(await host.json('upgrade')).json.changed, hasNewSource()]).toEqual([false, false]);
  rmSync(file);
  expect(await token()).toBe('second');
});

it('an installation uses the bundle at the same path, or its copy once that is gone', async () => {
  const host = new Host(await newVendor());
  await host.run('bundle', '--tier', 'core', '--out', '/tmp/core.tgz');
  await host.run('--tier', 'core', '--offline', '/tmp/core.tgz');
  await host.vendor.addPlugin('gossip', '1.1.0');
  host.vendor.publish();
  expect((await host.json('bundle', '--out', '/tmp/core.tgz')).json.release).toBe(2);
  host.opened.length = 0;
  expect((await host.json('upgrade')).json).toMatchObject({ changed: true, release: 2 });
  host.disk.remove('/tmp/core.tgz');
  expect(await host.json('upgrade')).toMatchObject({
    json: { changed: false, release: 2 },
    stderr: expect.stringContaining(`${ROOT}/source/bundle.tgz`),
  });
  expect(host.opened).toEqual([]);
});

it('a source that fails is not remembered, and an updater notices one that is', async () => {
  const host = new Host(await newVendor());
  await host.run('--tier', 'core');
  const hasNewSource = watchSource(await contextOf(host));
  expect((await host.run('upgrade', '--offline', host.file('/tmp/bad.tgz', 'no bundle'))).code).not.toBe(0);
  expect([(await host.run('upgrade')).code, hasNewSource()]).toEqual([0, false]);
  expect((await host.run('upgrade', '--registry', MIRROR)).stdout).toContain(`is saved for later commands: ${MIRROR}`);
  expect(hasNewSource()).toBe(true);
});
