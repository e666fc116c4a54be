// @module-tag slow
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { codes } from '@hypersync/base';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { readHistory } from '../../src/releases/history.ts';
import { checkOutput } from '../output-schema.ts';
import { runSigning } from '../run-cli.ts';
import type { VendorBox } from '../test-vendor.ts';
import { collectingVendor, reportAfter, storeReport } from './rollout-vendor.ts';

const CUSTOMER = "O'Brien, $(exit 1)";
let vendor: VendorBox;

beforeEach(async () => {
  vendor = await collectingVendor();
  storeReport(vendor, CUSTOMER, reportAfter(1, 'self-test-failed'));
});

const isPaused = (): boolean | undefined => readHistory(vendor.workspace).channels['stable']?.rollout?.paused;

function advance(env: Record<string, string>, ...flags: readonly string[]): ReturnType<typeof runSigning> {
  return runSigning(
    { ...vendor, workspace: { ...vendor.workspace, env } },
    'fleet',
    'advance',
    '--halt-after=1',
    ...flags,
  );
}

it('retries a webhook until it accepts the notice, repeats no delivery, and never prints the URL', async () => {
  const received: Record<string, never>[] = [];
  let status: number | null = 500;
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      if (status === null) return;
      if (request.url === '/s3cret?key=s3cret') received.push(body as Record<string, never>);
      response.writeHead(status).end(JSON.stringify({ error: request.url }));
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const [file, calls] = [join(vendor.box, 'webhook'), join(vendor.box, 'calls')];
  writeFileSync(file, `http://127.0.0.1:${(server.address() as AddressInfo).port}/s3cret?key=s3cret\r\n`);
  const flags = ['--notify-webhook-file', file, '--notify-command', `echo called >>'${calls}'`, '--output=json'];

  await advance({}, ...flags, '--dry-run');
  expect(received).toEqual([]);
  const refused = await advance({}, ...flags);
  expect([refused.code, refused.json()['error']!['code'], isPaused()]).toEqual([69, codes.notificationFailed, true]);
  expect(refused.stdout + refused.stderr).not.toMatch(/s3cret|127\.0/);
  status = null;
  expect((await advance({}, ...flags, '--notify-timeout=200ms')).stderr).toContain('did not answer within 0.2 s');
  status = 200;
  for (let runs = 0; runs < 2; runs++) expect((await advance({}, ...flags)).code).toBe(0);
  expect([received.length, readFileSync(calls, 'utf8')]).toEqual([2, 'called\n']);
  checkOutput(received[1]!);
  expect(received[1]).toMatchObject({
    release: 2,
    text: expect.stringContaining(`halted at 5%. Failures: "${CUSTOMER}".`),
  });
});

it('gives a command the notice as data and no secrets, also after a halt that was not recorded', async () => {
  expect((await advance({}, '--notify-command', 'exit 3')).stderr).toMatch(/exit code 3[^]*Correct the command/);
  expect((await advance({}, '--notify-command', 'sleep 9', '--notify-timeout=50ms')).stderr).toContain(
    'did not finish',
  );
  rmSync(join(vendor.workspace.directory, 'fleet-halts.json'));
  const file = join(vendor.box, 'notice');
  const env = { HYPERSYNC_NOTIFY_COMMAND: `(cat; env) >'${file}'`, HYPERSYNC_PKCS11_PIN: 's3cret', MY_KEY: 's3cret' };
  expect((await advance(env)).code).toBe(0);
  const [notice, ...variables] = readFileSync(file, 'utf8').split('\n');
  expect(JSON.parse(notice!)).toMatchObject({ failedCustomers: [CUSTOMER] });
  expect(variables).toContain('HYPERSYNC_HALT_CHANNEL=stable');
  expect(variables.join()).not.toContain('s3cret');
});

it('points out an unusable URL without quoting it, and halts all the same', async () => {
  const early = await advance({}, '--dry-run', '--notify-webhook-file', 'https://127.0.0.1/s3cret');
  const late = await advance({ HYPERSYNC_NOTIFY_WEBHOOK: 'ftp://127.0.0.1/s3cret' });
  expect([early.code, late.code, isPaused()]).toEqual([78, 69, true]);
  expect(late.stderr).not.toContain('PROXY');
  expect(early.stderr + late.stderr).not.toContain('s3cret');
});
