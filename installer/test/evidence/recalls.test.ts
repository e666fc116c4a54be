import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it } from 'vitest';
import type { SelfTestRequest } from '../../src/environment.ts';
import { Host, passed, ROOT } from '../fixture.ts';

let vendor: FakeVendor;
let host: Host;

beforeEach(async () => {
  vendor = await createFakeVendor();
  host = new Host(vendor);
});

function withdraw(name: string, level: 'hidden' | 'warn' | 'block' | 'quarantine') {
  const yank = { version: '1.0.0', level, reason: 'it loses messages', replacement: null, at: '2030-01-01T00:00:00Z' };
  vendor.revocations.push({ package: `@hypersync/${name}`, ...yank });
  vendor.publish();
}

const installed = (): readonly string[] => host.disk.readDirectory(`${ROOT}/${host.current}/plugins`);

it.each(['hidden', 'warn', 'block', 'quarantine'] as const)(
  'a plan that replaces a version withdrawn at level %s gives the level and the reason',
  async (level) => {
    await host.run('--tier', 'core');
    await vendor.addPlugin('gossip', '1.0.1');
    withdraw('mechanism-gossip', level);
    const { stdout } = await host.run('plan');
    expect(stdout).toContain(`The installed @hypersync/mechanism-gossip 1.0.0 was recalled (level ${level}): it loses`);
    expect(stdout).toContain('update the list of recalled versions');
    expect(stdout).not.toContain('.json');
    checkOutput((await host.json('plan')).json);
  },
);

describe('a quarantined plugin without a replacement', () => {
  it('is left out of a new installation, which says so and verifies', async () => {
    withdraw('mechanism-gossip', 'quarantine');
    const run = await host.json('--tier', 'core');
    expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('It is left out of this installation.') });
    checkOutput(run.json);
    expect(installed()).not.toContain('gossip');
    expect((await host.json('verify')).json.plugins).toHaveLength(installed().length);
    expect((await host.json('upgrade')).json.changed).toBe(false);
  });

  it('is removed without confirmation while the rest is upgraded, and returns with its replacement', async () => {
    await host.run('--tier', 'core');
    await vendor.addPlugin('crdt', '1.1.0');
    withdraw('mechanism-gossip', 'quarantine');
    const { json } = await host.json('upgrade');
    expect(json.error).toBeUndefined();
    expect(json.changes).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ id: 'crdt', action: 'upgrade' }),
        expect.objectContaining({ id: 'gossip', action: 'remove' }),
      ]),
    );
    await vendor.addPlugin('gossip', '1.0.1');
    vendor.publish();
    await host.run('upgrade');
    expect(installed()).toContain('gossip');
  });

  it('is left out of an offline bundle', async () => {
    withdraw('mechanism-gossip', 'quarantine');
    expect((await host.run('bundle', '--tier', 'core', '--out', '/tmp/core.tgz')).code).toBe(0);
    expect((await host.run('--tier', 'core', '--offline', '/tmp/core.tgz')).code).toBe(0);
    expect(installed()).not.toContain('gossip');
  });
});

it.each([
  ['block', 'HS-1610'],
  ['quarantine', 'HS-1212'],
] as const)('a runtime withdrawn at level %s cannot be left out', async (level, code) => {
  withdraw('runtime', level);
  expect(await host.json('--tier', 'core')).toMatchObject({ code: 81, json: { error: { code } } });
  expect(host.disk.stat(ROOT)).toBeNull();
});

describe('the self-test of an upgrade', () => {
  let requests: SelfTestRequest[];
  beforeEach(async () => {
    requests = [];
    host.selfTest = (request) => (requests.push(request as SelfTestRequest), passed);
    await host.run('--tier', 'core');
  });

  it('runs only the plugins that changed', async () => {
    await vendor.addPlugin('crdt', '1.1.0');
    vendor.publish();
    await host.run('upgrade');
    expect(requests.map(({ mechanisms }) => mechanisms)).toEqual([undefined, ['crdt']]);
  });

  it('runs every plugin if the runtime changed', async () => {
    await vendor.addRuntime('1.1.0');
    vendor.publish();
    await host.run('upgrade');
    expect(requests.map(({ mechanisms }) => mechanisms)).toEqual([undefined, undefined]);
  });

  it('runs every plugin if Node.js changed', async () => {
    await vendor.addPlugin('crdt', '1.1.0');
    vendor.publish();
    host.overrides = { machine: { node: 'v26.0.0', cores: 8, memoryBytes: 2 ** 34, home: '/', isAdministrator: true } };
    await host.run('upgrade');
    expect(requests.map(({ mechanisms }) => mechanisms)).toEqual([undefined, undefined]);
  });
});
