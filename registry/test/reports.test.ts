import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, fixedClock } from '@hypersync/base';
import { isReportName, MAX_REPORT_BYTES, type StoredReport } from '@hypersync/base/host-report';
import type { FakeVendor } from '@hypersync/testkit';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createRegistryServer, fsck, runProgram, type ReportOptions } from '../src/index.ts';
import { openBench, tokenOf, vendorWithRevokedLicense } from './fixture.ts';
import { hostReport, postReport } from './host-reports.ts';

const DAY = 86_400_000;

let vendor: FakeVendor;
beforeAll(async () => void (vendor = await vendorWithRevokedLicense()));

async function collecting(limits: Partial<ReportOptions> = {}) {
  const box = mkdtempSync(join(tmpdir(), 'reports-'));
  const folder = join(box, 'reports');
  const clock = fixedClock(vendor.now);
  const bench = await openBench({ vendor, server: { clock, reports: { location: folder, ...limits } } });
  onTestFinished(async () => {
    await bench[Symbol.asyncDispose]();
    rmSync(box, { recursive: true });
  });
  const names = (): string[] => readdirSync(folder).filter(isReportName);
  const stored = (): StoredReport[] => names().map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')));
  const post = (body: unknown, token: string | null = null) => postReport(bench.address, body, token);
  return { bench, folder, clock, names, stored, post };
}

it('stores the last report of each host under the customer of its license, outside the tree, and never serves it', async () => {
  const { bench, folder, names, stored, post } = await collecting();
  const globex = await vendor.license('pro', { customer: '../Globex', serial: 'L-1' });
  const initech = await vendor.license('pro', { customer: 'Initech', serial: 'L-2' });
  expect(await post(hostReport(1, { release: 1 }), globex)).toEqual({ status: 204 });
  await post(hostReport(1, { release: 2 }), globex);
  await post(hostReport(1, { release: 3 }), initech);
  await post(hostReport(1, { release: 4 }));
  expect(Object.fromEntries(stored().map(({ license, report }) => [report.release, license]))).toEqual({
    2: { customer: '../Globex', serial: 'L-1' },
    3: { customer: 'Initech', serial: 'L-2' },
    4: null,
  });
  expect(statSync(folder).mode & 0o007).toBe(0);
  for (const path of ['/-/hypersync/reports', `/-/hypersync/reports/${names()[0]}`])
    expect((await bench.get(path, { token: initech })).status).toBe(404);
  expect((await fsck(bench.tree, fixedClock(vendor.now))).faults).toEqual([]);
  expect((await bench.get('/-/metrics')).body.toString()).toContain('{route="report",status="204"} 4');
});

it('stores nothing that is malformed, too large, or sent with a license that is not valid', async () => {
  const { names, post } = await collecting();
  const outcome = { release: 2, from: 1, result: 'self-test-failed', code: 'HS-1608', at: '2030-01-01T00:00:00Z' };
  const bodies = [
    '{',
    JSON.stringify(hostReport(1)).padEnd(MAX_REPORT_BYTES + 1),
    { ...hostReport(1), customer: 'Globex' },
    { ...hostReport(1), installation: '../../registry' },
    { ...hostReport(1), channel: '<b>' },
    { ...hostReport(1), outcomes: [{ ...outcome, code: 'cannot open /home/alice' }] },
    { ...hostReport(1), outcomes: Array.from({ length: 21 }, () => outcome) },
  ];
  for (const body of bodies) expect(await post(body)).toEqual({ status: 400, code: codes.reportRejected });
  for (const kind of ['other-key', 'revoked', 'expired'] as const)
    expect(await post(hostReport(1), await tokenOf(kind, vendor))).toEqual({
      status: 401,
      code: codes.licenseRejected,
    });
  expect(names()).toEqual([]);
});

it('limits the hosts of each sender, and gives the places of silent hosts to new ones', async () => {
  const { clock, stored, post } = await collecting({ maxHosts: 2 });
  const token = await vendor.license('pro');
  for (const sender of [null, token]) {
    const answers = await Promise.all([1, 2, 3, 4].map((host) => post(hostReport(host), sender)));
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([204, 204, 429, 429]);
  }
  const known = stored().find(({ license }) => license === null)!.report;
  clock.set(vendor.now + 29 * DAY);
  expect(await post(known)).toEqual({ status: 204 });
  expect(await post(hostReport(5))).toEqual({ status: 429, code: codes.reportQuotaExceeded });
  clock.set(vendor.now + 31 * DAY);
  expect(await post(hostReport(5))).toEqual({ status: 204 });
  const anonymous = stored().filter(({ license }) => license === null);
  expect(anonymous.map(({ report }) => report)).toEqual([known, hostReport(5)]);
  expect(stored()).toHaveLength(4);
});

it('limits the rate of each sender, which affects neither other senders nor downloads', async () => {
  const { bench, post } = await collecting({ rate: 1 / 60 });
  const token = await vendor.license('pro');
  for (const sender of [null, token]) {
    expect(await post(hostReport(1), sender)).toEqual({ status: 204 });
    expect(await post(hostReport(1), sender)).toEqual({ status: 429, code: codes.customerRateLimited });
  }
  expect((await bench.get('/-/whoami', { token })).status).toBe(200);
});

it('answers 503 while it cannot store reports, and keeps serving', async () => {
  const { bench, folder, post } = await collecting();
  rmSync(folder, { recursive: true });
  expect(await post(hostReport(1))).toEqual({ status: 503, code: codes.reportStorageFailed });
  expect((await bench.get('/-/ping')).status).toBe(200);
  writeFileSync(folder, '');
  await expect(createRegistryServer({ tree: bench.tree, reports: { location: folder } })).rejects.toMatchObject({
    code: codes.reportStorageFailed,
  });
});

it('refuses reports unless it has a place for them, and refuses a place inside the tree', async () => {
  await using bench = await openBench({ vendor });
  expect(await postReport(bench.address, hostReport(1), null)).toEqual({ status: 405, code: codes.registryReadOnly });
  let stderr = '';
  const exitCode = await runProgram({
    argv: ['serve', '--tree', bench.tree, '--port', '0'],
    env: { HYPERSYNC_REPORTS: join(bench.tree, 'reports') },
    stdout: { write: () => {} },
    stderr: { write: (text) => (stderr += text) },
    clock: fixedClock(vendor.now),
    stop: async () => {},
  });
  expect([exitCode, stderr]).toEqual([64, expect.stringContaining('is inside the tree')]);
});
