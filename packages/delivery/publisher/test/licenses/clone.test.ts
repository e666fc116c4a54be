// @module-tag slow
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { licenseToken, listLicenses } from '../../src/index.ts';
import { readKeys, writeKeys } from '../../src/keyring.ts';
import { LEDGER_PATH } from '../../src/licenses/records.ts';
import { readFacts, writeFacts } from '../../src/workspace.ts';
import { runSigning } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';
import { cloneOf } from './clones.ts';

const ISSUE = ['license', 'issue', '--customer', 'Globex', '--tier', 'basic'];
const RENEW = ['license', 'renew', '--customer', 'Globex'];
const REVOKE = ['license', 'revoke', 'L-1'];

let vendor: VendorBox;
let registry: Server;

beforeEach(async () => {
  vendor = await vendorThat('published');
  const { workspace } = vendor;
  const timestamp = join(workspace.paths.tree, 'tuf/metadata/timestamp.json');
  registry = createServer((_, response) => response.end(readFileSync(timestamp)));
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const { port } = registry.address() as AddressInfo;
  writeFacts(workspace.directory, { ...workspace, registry: `http://127.0.0.1:${port}` });
  await succeed(vendor, ...ISSUE, '--serial', 'L-1');
});
afterEach(() => {
  registry.close();
  vendor.remove();
});

async function succeed(copy: VendorBox, ...args: readonly string[]): Promise<string> {
  const { code, stderr } = await runSigning(copy, ...args);
  expect(code, stderr).toBe(0);
  return stderr;
}

async function expectRefused(copy: VendorBox, code: string, commands: readonly string[][]): Promise<void> {
  for (const args of commands) expect((await runSigning(copy, ...args)).stderr).toContain(`error ${code}`);
}

const sequences = ({ workspace }: VendorBox): number[] => listLicenses(workspace).map(({ terms }) => terms.sequence);

it('a clone restores tokens, continues the numbers and knows what to reissue', async () => {
  const clone = cloneOf(vendor);
  await succeed(clone, 'license', 'export', 'L-1');
  expect(licenseToken(clone.workspace, 'L-1')).toBe(licenseToken(vendor.workspace, 'L-1'));
  const warnings = await succeed(clone, 'keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
  expect(warnings).toMatch(/save it to your secrets[^]*License L-1 of Globex is invalid/);
  await succeed(clone, ...ISSUE);
  expect(sequences(clone)).toEqual([1, 2]);
});

it('a clone of a workspace without a ledger is refused until the original has synced', async () => {
  rmSync(join(vendor.workspace.paths.tree, LEDGER_PATH));
  await expectRefused(cloneOf(vendor), 'HS-1750', [ISSUE, RENEW, REVOKE, ['license', 'show'], ['license', 'sync']]);
  expect(await succeed(vendor, 'status')).toContain('hyper-publish license sync');
  await succeed(vendor, 'license', 'sync');
  await succeed(cloneOf(vendor), ...RENEW);
});

it('a clone that is behind the registry is refused, and recovers without losing a record', async () => {
  const first = cloneOf(vendor);
  await succeed(first, ...ISSUE);
  const clone = cloneOf(first);
  await succeed(vendor, ...REVOKE);
  await expectRefused(clone, 'HS-1745', [ISSUE, ['fleet', 'advance'], ['publish'], ['publish', '--renew']]);
  await succeed(clone, 'recover', '--from', vendor.workspace.paths.tree);
  expect(sequences(cloneOf(clone))).toEqual([1, 2]);
  await succeed(clone, 'publish');
});

it('a registry that fails does not block a revocation', async () => {
  registry.removeAllListeners('request').on('request', (_, response) => response.writeHead(503).end());
  expect(await succeed(cloneOf(vendor), ...REVOKE)).toContain('cannot tell whether');
});

it('a job does not create the ML-DSA keys that a workspace of release 0.1.0 lacks', async () => {
  const old = await vendorThat('built');
  onTestFinished(() => old.remove());
  const classical = readKeys(old.workspace).filter(({ algorithm }) => algorithm !== 'ml-dsa-87');
  writeKeys(old.workspace, classical);
  writeFacts(old.workspace.directory, readFacts(vendor.workspace.directory)!);
  const job = cloneOf({ ...old, workspace: { ...old.workspace, env: { CI: 'true' } } });
  expect(await succeed(job, 'publish')).toContain('outside CI');
  expect(readKeys(job.workspace)).toEqual(classical);
});

it.for(['tree', 'tree/.publish'])('a copy without %s is refused', async (path) => {
  rmSync(join(vendor.workspace.directory, path), { recursive: true });
  await expectRefused(vendor, 'HS-1710', [ISSUE, REVOKE, ['publish'], ['publish', '--renew']]);
});

it('a CRLF checkout works with the .gitattributes, and is refused without them', async () => {
  writeFileSync(join(vendor.workspace.paths.tree, 'install.sh'), '#!/bin/sh\n');
  await succeed(vendor, 'tiers', 'export');
  await succeed(cloneOf(vendor, '-c', 'core.autocrlf=true'), 'publish');
  rmSync(join(vendor.workspace.directory, '.gitattributes'));
  await expectRefused(cloneOf(vendor, '-c', 'core.autocrlf=true'), 'HS-1754', [['publish']]);
});
