/** @file The self-test decides whether a generation stays. */
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it } from 'vitest';
import { failed, Host, passed, ROOT } from './fixture.ts';

let vendor: FakeVendor;
let host: Host;

beforeEach(async () => {
  vendor = await createFakeVendor();
  host = new Host(vendor);
});

it('a failed first installation leaves no generation active', async () => {
  host.selfTest = () => failed;
  const run = await host.json('--tier', 'core');
  expect(run).toMatchObject({ code: 83, json: { error: { code: 'HS-1608' } } });
  expect(run.json.error.message).toContain('raft decided nothing');
  expect(host.current).toBeNull();
  expect((await host.json('generations')).json.generations).toMatchObject([
    { id: 1, health: 'unhealthy', current: false },
  ]);
  expect((await host.json('verify')).json.error.code).toBe('HS-1501');
});

it.each([
  ['fails', failed, 'HS-1608'],
  ['hangs', { ...passed, exitCode: null, timedOut: true }, 'HS-1609'],
  ['crashes', { ...passed, exitCode: null, stdout: '', stderr: 'Segmentation fault' }, 'HS-1608'],
  ['prints nothing', { ...passed, stdout: '' }, 'HS-1608'],
  ['reports a failure', { ...passed, stdout: '{"ok":false}' }, 'HS-1608'],
])(
  'C06 if the self-test of an upgrade %s, the old generation is restored and the new one is not chosen again',
  async (_name, outcome, code) => {
    await host.run('--tier', 'core');
    await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    host.selfTest = () => outcome;
    const run = await host.json('upgrade');
    expect(run).toMatchObject({ code: 83, json: { error: { code } } });
    expect(run.json.error.message).toContain('Generation 1 is active again.');
    expect(host.current).toBe('generations/1');
    host.selfTest = () => passed;
    expect((await host.run('validate')).code).toBe(0);
    expect((await host.json('upgrade')).json.generation).toBe(1);
    expect((await host.json('upgrade', '--channel', 'stable')).json.generation).toBe(3);
    expect((await host.json('rollback')).json.generation).toBe(1);
  },
);

it('self-tests a generation that an interrupted command left untested', async () => {
  await host.run('--tier', 'core');
  host.disk.remove(`${ROOT}/generations/1.health.json`);
  let tests = 0;
  host.selfTest = () => (tests++, passed);
  await host.run('--tier', 'core');
  await host.run('--tier', 'core');
  expect(tests).toBe(1);
});

describe('a rollback to the active generation', () => {
  beforeEach(async () => {
    await host.run('--tier', 'core');
  });

  it('keeps it active if its self-test fails', async () => {
    host.selfTest = () => ({ ...passed, exitCode: null, timedOut: true });
    const run = await host.json('rollback', '--to', '1');
    expect(run).toMatchObject({ code: 83, json: { error: { message: expect.stringContaining('1 remains active') } } });
    expect(host.current).toBe('generations/1');
  });

  it('keeps it active if interrupted', async () => {
    const interrupted = new AbortController();
    host.overrides = { interrupted: interrupted.signal };
    host.selfTest = () => (interrupted.abort(), failed);
    expect((await host.run('rollback', '--to', '1')).code).toBe(130);
    expect(host.current).toBe('generations/1');
    expect((await host.json('generations')).json.generations).toMatchObject([{ health: 'healthy' }]);
  });
});

describe('an untested generation that later fails its self-test', () => {
  const upgradeUntested = async (): Promise<void> => {
    await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    await host.run('upgrade');
    host.disk.remove(`${ROOT}/generations/2.health.json`);
  };
  beforeEach(async () => {
    await host.run('--tier', 'core');
  });

  it('is replaced by the last healthy one', async () => {
    await upgradeUntested();
    host.selfTest = () => failed;
    const run = await host.json('upgrade');
    expect(run).toMatchObject({
      code: 83,
      json: { error: { message: expect.stringContaining('1 is active again') } },
    });
    expect(host.current).toBe('generations/1');
    expect((await host.json('generations')).json.generations[1].health).toBe('unhealthy');
  });

  it('stays active if the test is interrupted or there is no healthy one', async () => {
    await upgradeUntested();
    const interrupted = new AbortController();
    host.overrides = { interrupted: interrupted.signal };
    host.selfTest = () => (interrupted.abort(), failed);
    expect((await host.run('upgrade')).code).toBe(130);
    expect(host.current).toBe('generations/2');
    host.overrides = {};
    host.disk.remove(`${ROOT}/generations/1.health.json`);
    expect((await host.json('upgrade')).json.error.message).toContain('Generation 2 remains active.');
    expect(host.current).toBe('generations/2');
  });
});
