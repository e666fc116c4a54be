import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Issuer, renewAuthority } from '../../../packages/services/rollout/src/issuer.ts';
import type { Settings } from '../../../packages/services/rollout/src/record.ts';
import { CHART } from '../programs.ts';
import { scratchFolder } from './rendering.ts';

const settings = { name: 'hs', clusterDomain: 'cluster.local', certificates: { lifetime: '1d', dnsNames: [] } };
const issuer = new Issuer(renewAuthority({}, Date.now()), settings as unknown as Settings, Date.now());
const member = issuer.member('hs-0', 'ours', {});
const SCRIPT = readFileSync(join(CHART, 'files/check-cluster.ts'), 'utf8');

interface Case {
  readonly ready?: number;
  readonly read?: number;
  readonly token?: string;
  readonly name?: string;
}

/** Runs the script as its pod does, against a member that answers with these statuses. */
async function check({ ready = 200, read = 200, token, name = 'hs-client' }: Case): Promise<string> {
  const tls = { cert: member['hs-0.node.crt'], key: member['hs-0.node.key'] };
  await using server = createServer(tls, ({ url, headers }, response) => {
    response.writeHead(url === '/readyz' ? ready : headers.authorization === 'Bearer good' ? read : 401).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const folder = scratchFolder();
  if (token !== undefined) {
    writeFileSync(join(folder, 'token'), token);
    writeFileSync(join(folder, 'ca.crt'), member['hs-0.ca.crt']!);
  }
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = ['--input-type=module-typescript', '--eval', SCRIPT, url, name, folder, '0'];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}

describe('the program of helm test', () => {
  it.each([
    [{ token: 'good' }, "answered a client's read"],
    [{ token: 'good', read: 403 }, 'policy denies'],
    [{}, 'no client'],
  ])('passes with %j', async (given, text) => expect(await check(given)).toContain(text));

  it.each([
    [{ ready: 503 }, '/readyz has the status 503'],
    [{ token: 'good', read: 503 }, 'helm-test has the status 503'],
    [{ token: 'revoked' }, 'status 401'],
    [{ token: 'good', name: 'other-client' }, 'altnames'],
  ])('fails with %j', (given, text) =>
    expect(check(given)).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining(text) }),
  );
});
