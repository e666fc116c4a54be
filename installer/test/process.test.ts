// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { idleRuntimeSource, runtimeFiles } from '@hypersync/testkit';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { bundledInstaller } from './bundled-installer.ts';
import { serveVendor, type ServedVendor } from './vendor-server.ts';

const INSTALLER = await bundledInstaller();
let served: ServedVendor;
let box: string;
let anchor: string;

beforeAll(async () => {
  served = await serveVendor({ mechanisms: ['gossip', 'crdt'], tiers: ['core'] });
  box = mkdtempSync(join(tmpdir(), 'hs process '));
  anchor = join(box, 'anchor.json');
  writeFileSync(anchor, JSON.stringify(served.vendor.anchor));
});
afterAll(async () => {
  await served.close();
  rmSync(box, { recursive: true, force: true });
});

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function start(root: string, ...argv: string[]) {
  const child = spawn(process.execPath, [INSTALLER, ...argv, '--root', root], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, TEST_ANCHOR: anchor },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (text) => (stdout += String(text)));
  child.stderr.on('data', (text) => (stderr += String(text)));
  return { child, ended: once(child, 'close').then(([code]) => ({ code: code as number | null, stdout, stderr })) };
}

const run = (root: string, ...argv: string[]): Promise<Ended> => start(root, ...argv).ended;

it('installs, runs the self-test in a process of the installed runtime, and rolls back', async () => {
  const root = join(box, 'whole way');
  expect(await run(root, '--tier', 'core')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Self-test passed'),
  });
  await served.vendor.addPlugin('gossip', '1.1.0');
  served.vendor.publish();
  expect(await run(root, 'upgrade', '--output', 'json')).toMatchObject({ code: 0 });
  expect(await run(root, 'rollback')).toMatchObject({ code: 0, stdout: expect.stringContaining('Generation 1') });
  expect(await run(root, 'validate')).toMatchObject({ code: 0 });
});

it('exits without waiting for the lookup of the name to which a report goes', async () => {
  const root = join(box, 'hanging lookup');
  expect(await run(root, '--tier', 'core')).toMatchObject({ code: 0 });
  const resolver = JSON.stringify(join(import.meta.dirname, 'hanging-resolver.cjs'));
  vi.stubEnv('NODE_OPTIONS', `--require ${resolver}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code, stdout, stderr } = await run(root, 'reports', 'enable', '--to', 'http://localhost:1');
  expect([code, stdout + stderr]).toEqual([0, expect.stringContaining('the first report is left for later')]);
});

it('kills a runtime that hangs, and leaves no generation active', async () => {
  const other = await serveVendor({
    mechanisms: ['gossip'],
    tiers: ['core'],
    runtime: runtimeFiles('1.0.0', 'setInterval(() => {}, 1000);'),
  });
  onTestFinished(() => other.close());
  const root = join(box, 'hang');
  const ours = anchor;
  anchor = join(box, 'hanging-anchor.json');
  onTestFinished(() => void (anchor = ours));
  writeFileSync(anchor, JSON.stringify(other.vendor.anchor));
  expect(await run(root, '--tier', 'core', '--self-test-timeout', '0.3')).toMatchObject({
    code: 83,
    stderr: expect.stringContaining('HS-1609'),
  });
  expect(existsSync(join(root, 'current'))).toBe(false);
});

it('SIGINT during a download or SIGHUP during a self-test exits with 130 and keeps the old generation', async () => {
  const root = join(box, 'interrupt');
  await run(root, '--tier', 'core');
  const before = readlinkSync(join(root, 'current'));
  await served.vendor.addPlugin('crdt', '1.2.0');
  served.vendor.publish();
  const reached = new Promise<void>((resolve) => {
    served.before = async (path) => {
      if (!path.endsWith('crdt-1.2.0.tgz')) return;
      resolve();
      await new Promise(() => {});
    };
  });
  const { child, ended } = start(root, 'upgrade');
  await reached;
  child.kill('SIGINT');
  const result = await ended;
  served.before = () => {};
  expect(result).toMatchObject({ code: 130, stderr: expect.stringContaining('HS-1006') });
  expect(readlinkSync(join(root, 'current'))).toBe(before);
  await served.vendor.addRuntime('1.5.0', {
    files: runtimeFiles(
      '1.5.0',
      `process.stderr.write('testing'); setInterval(() => {}, 1000); // ${idleRuntimeSource('').length}`,
    ),
  });
  served.vendor.publish();
  const second = start(root, 'upgrade');
  await new Promise<void>((resolve) => {
    second.child.stderr.on('data', (text) => {
      if (String(text).includes('Self-test')) resolve();
    });
  });
  second.child.kill('SIGHUP');
  expect((await second.ended).code).toBe(130);
  expect(readlinkSync(join(root, 'current'))).toBe(before);
  expect((await run(root, 'verify')).code).toBe(0);
  await served.vendor.addRuntime('1.6.0');
  served.vendor.publish();
});

it('of two concurrent installers, the second exits with 75, or waits and then has nothing to do', async () => {
  const root = join(box, 'two');
  await run(root, '--tier', 'core');
  await served.vendor.addPlugin('gossip', '1.7.0');
  served.vendor.publish();
  let release = (): void => {};
  const held = new Promise<void>((resolve) => (release = resolve));
  const reached = new Promise<void>((resolve) => {
    served.before = async (path) => {
      if (!path.endsWith('gossip-1.7.0.tgz')) return;
      resolve();
      await held;
    };
  });
  const first = start(root, 'upgrade');
  await reached;
  expect(await run(root, 'upgrade')).toMatchObject({ code: 75, stderr: expect.stringMatching(/process \d+: upgrade/) });
  expect((await run(root, 'prune')).code).toBe(75);
  expect((await run(root, 'generations')).code).toBe(0);
  const waiting = start(root, 'upgrade', '--wait', '30');
  release();
  expect((await first.ended).code).toBe(0);
  expect(await waiting.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing to do') });
  expect(readlinkSync(join(root, 'current'))).toBe('generations/2');
});

it('an installation completes after its output pipe is closed', async () => {
  const root = join(box, 'unheard');
  const { child, ended } = start(root, '--tier', 'core');
  served.before = () => {
    child.stdout.destroy();
    child.stderr.destroy();
  };
  await ended;
  served.before = () => {};
  expect((await run(root, 'generations')).stdout).toMatch(/^\* +1 .* healthy /);
});

it('fails if its output cannot be written to a full disk', async () => {
  const full = openSync('/dev/full', 'w');
  const { status } = spawnSync(process.execPath, [INSTALLER, '--help'], {
    stdio: ['ignore', full, 'ignore'],
    env: { ...process.env, TEST_ANCHOR: anchor },
  });
  closeSync(full);
  expect(status).toBe(70);
});
