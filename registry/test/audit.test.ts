import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { createFakeVendor } from '@hypersync/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openBench, type Bench } from './fixture.ts';

const [GOSSIP, PAXOS] = ['@hypersync/mechanism-gossip', '@hypersync/mechanism-paxos'];

let bench: Bench;
beforeAll(async () => {
  const vendor = await createFakeVendor({ mechanisms: ['gossip', 'paxos'] });
  const recall = { version: '1.0.0', reason: 'It loses messages.', replacement: '1.0.1', at: '2030-01-01T00:00:00Z' };
  for (const id of ['gossip', 'paxos']) await vendor.addPlugin(id, '1.0.1');
  vendor.revocations.push({ ...recall, package: GOSSIP, level: 'block' }, { ...recall, package: PAXOS, level: 'warn' });
  vendor.publish();
  bench = await openBench({ vendor });
});
afterAll(() => bench[Symbol.asyncDispose]());

const post = (body: Uint8Array | string, headers = {}, path = 'advisories/bulk'): Promise<Response> =>
  fetch(`${bench.address}/-/npm/v1/security/${path}`, { method: 'POST', body, headers });

it('npm audit reports a recalled version', async () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'audit-'));
  const root = { name: 'app', version: '1.0.0', dependencies: { [GOSSIP]: '^1.0.0' } };
  const packages = { '': root, [`node_modules/${GOSSIP}`]: { version: '1.0.0' } };
  writeFileSync(join(project.path, 'package.json'), JSON.stringify(root));
  writeFileSync(join(project.path, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }));
  const args = ['audit', '--json', '--registry', bench.address, '--no-update-notifier'];
  const options = { cwd: project.path, env: { PATH: process.env['PATH'], HOME: project.path } };
  const output = await new Promise<string>((resolve) => void execFile('npm', args, options, (_, out) => resolve(out)));
  expect(JSON.parse(output).vulnerabilities).toMatchObject({
    [GOSSIP]: { severity: 'high', fixAvailable: true, via: [{ title: expect.stringContaining('It loses messages.') }] },
  });
});

it('names only the audited versions that the caller’s tier includes', async () => {
  const names = async (versions: string[], headers = {}) =>
    Object.keys(
      (await (await post(JSON.stringify({ [GOSSIP]: versions, [PAXOS]: versions }), headers)).json()) as object,
    );
  const licensed = { authorization: `Bearer ${await bench.vendor.license('pro')}` };
  expect(await names(['1.0.0'])).toEqual([GOSSIP]);
  expect(await names(['1.0.0'], licensed)).toEqual([GOSSIP, PAXOS]);
  expect(await names(['1.0.1'], licensed)).toEqual([]);
});

it('refuses a malformed or oversized request, and gives an older client no advice on publishing', async () => {
  expect((await post('{"a":"1.0.0"}')).status).toBe(400);
  expect((await post(gzipSync(`{}${' '.repeat(2 ** 21)}`), { 'content-encoding': 'gzip' })).status).toBe(400);
  expect(await (await post('{}', {}, 'audits/quick')).json()).toMatchObject({
    hint: expect.stringContaining('npm audit'),
  });
});
