import { fixedClock } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, writeVendorTree, type FakeVendor } from '@hypersync/testkit';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runProgram } from '../src/index.ts';
import { makeTree, openBench } from './fixture.ts';

const DAY = 86_400_000;

/** A vendor whose metadata has the publisher's lifetimes. Its timestamp expires on 2030-01-31. */
async function realisticVendor(): Promise<FakeVendor> {
  const vendor = await createFakeVendor();
  Object.assign(vendor.repository.lifetimes, { targets: 180, snapshot: 60, timestamp: 30 });
  vendor.publish();
  return vendor;
}

async function run(now: number, ...argv: string[]) {
  const texts = { stdout: '', stderr: '' };
  const exitCode = await runProgram({
    argv,
    stdout: { write: (text) => (texts.stdout += text) },
    stderr: { write: (text) => (texts.stderr += text) },
    clock: fixedClock(now),
    stop: async () => undefined,
  });
  return { exitCode, ...texts };
}

test('health and the log follow the metadata from fresh to expired, and back after a renewal', async () => {
  const vendor = await realisticVendor();
  let now = vendor.now;
  const lines: string[] = [];
  const log = (_: object, message: string): void => void lines.push(message);
  const logger = { info: () => undefined, warn: log, error: log };
  await using bench = await openBench({ vendor, server: { logger, clock: { now: () => now } } });
  const onDay = async (day: number): Promise<unknown[]> => {
    now = Date.parse('2030-01-01') + day * DAY;
    const health = await bench.get('/-/health');
    return [health.status, health.json()['status'], ...lines.splice(0)];
  };
  expect(await onDay(15)).toEqual([200, 'ok']);
  const warning =
    'The timestamp metadata expires on 2030-01-31T00:00:00Z, in 9 days. Run hyper-publish publish --renew.';
  expect(await onDay(21)).toEqual([200, 'expiring', warning]);
  expect(await onDay(21.5)).toEqual([200, 'expiring']);
  expect(await onDay(22)).toEqual([200, 'expiring', expect.stringContaining('in 8 days')]);
  expect(await onDay(31)).toEqual([200, 'expired', expect.stringContaining('expired on 2030-01-31')]);
  vendor.repository.now = now;
  vendor.publish();
  await writeVendorTree(vendor, bench.tree);
  expect(await onDay(31)).toEqual([200, 'ok']);
});

test('the metrics count requests and give the expiry of every role, without naming customers or packages', async () => {
  await using bench = await openBench({ vendor: await realisticVendor() });
  const token = await bench.vendor.license('pro');
  for (const options of [{ token }, { token }, {}]) await bench.get('/@hypersync%2fmechanism-paxos', options);
  writeFileSync(join(bench.tree, 'access.json'), 'damaged');
  const { headers, body } = await bench.get('/-/metrics');
  const text = body.toString();
  expect(headers['content-type']).toContain('text/plain; version=0.0.4');
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      'hypersync_registry_requests_total{route="packument",status="200"} 2',
      'hypersync_registry_requests_total{route="packument",status="401"} 1',
      `hypersync_registry_metadata_expiry_timestamp_seconds{role="timestamp"} ${Date.parse('2030-01-31') / 1000}`,
      'hypersync_registry_release 2',
      'hypersync_registry_reload_failed 1',
    ]),
  );
  const roles = [...text.matchAll(/role="(.+)"/g)].map(([, role]) => role);
  expect(roles).toEqual(['root', 'timestamp', 'snapshot', 'targets', 'tier-core', 'tier-basic', 'tier-pro']);
  expect(text).not.toMatch(/paxos|Customer/);
});

test('fsck lists expiry dates, and warns without failing', async () => {
  const { vendor, tree } = await makeTree(await realisticVendor());
  onTestFinished(() => rmSync(tree, { recursive: true }));
  const fresh = await run(vendor.now, 'verify', '--tree', tree);
  expect(fresh).toMatchObject({ exitCode: 0, stderr: '', stdout: expect.stringContaining('2030-01-31') });
  const late = await run(vendor.now + 28 * DAY, 'verify', '--tree', tree, '--output', 'json');
  expect(late).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/^warning: .*timestamp/) });
  const report = JSON.parse(late.stdout) as { expiries: unknown[] };
  checkOutput(report);
  expect(report.expiries[0]).toMatchObject({ role: 'timestamp', expires: '2030-01-31T00:00:00Z', state: 'expiring' });
});

test('completion lists the commands and flags', async () => {
  const { stdout } = await run(0, 'completion', 'bash', '--output', 'json');
  const result = JSON.parse(stdout) as { script: string };
  checkOutput(result);
  expect(result.script).toMatch(/--behind-proxy[^]*serve verify backup/);
  expect((await run(0, 'completion', 'tcsh')).exitCode).toBe(64);
});

test('a rejected --origin is not shown, because it may contain a password', async () => {
  const { tree } = await makeTree();
  onTestFinished(() => rmSync(tree, { recursive: true }));
  const refused = await run(0, 'serve', '--tree', tree, '--port', '0', '--origin', 'https://:Marzipan@registry.test');
  expect(refused.exitCode).toBe(64);
  expect(refused.stderr).not.toContain('Marzipan');
});
