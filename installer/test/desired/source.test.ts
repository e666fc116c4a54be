import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { watchSource } from '../../src/desired/source.ts';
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
