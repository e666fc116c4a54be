// @module-tag slow
import { openRegistry } from '@hypersync/registry-client';
import { createFakeVendor } from '@hypersync/testkit';
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { COMPILE_CACHE } from '../../../test/runner/compile-cache.ts';
import { serveSilence } from '../../../packages/delivery/registry-client/test/loopback.ts';
import { serve, testAuthority } from '../../../packages/delivery/registry-client/test/servers.ts';
import { openBench } from '../../../registry/test/fixture.ts';
import { bundledInstaller } from '../bundled-installer.ts';
import { Host, writeSecret } from '../fixture.ts';

const INSTALLER = await bundledInstaller();

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hs-network-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Starts a real installer process that sees only the given environment. */
function start(anchor: object, env: Record<string, string>, ...argv: string[]) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'anchor.json'), JSON.stringify(anchor));
  const args = [INSTALLER, 'plan', '--tier', 'core', '--root', join(folder, 'root'), ...argv];
  const own = { NODE_COMPILE_CACHE: COMPILE_CACHE, TEST_ANCHOR: join(folder, 'anchor.json') };
  const child = spawn(process.execPath, args, { env: { ...env, ...own } });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)));
  return { child, ended: once(child, 'close').then(([code]) => ({ code: code as number | null, output })) };
}

it('ends on SIGTERM behind a silent proxy, and otherwise gives up as configured', async () => {
  const { anchor } = await createFakeVendor({ registry: 'https://registry.test' });
  const proxy = await serveSilence();
  const env = { HTTPS_PROXY: `ops:Marzipan#7@127.0.0.1:${proxy.port}` };
  const waiting = start(anchor, env, '--connect-timeout', '600', '--verbose');
  await expect.poll(() => proxy.sockets.length).toBeGreaterThan(0);
  waiting.child.kill('SIGTERM');
  expect((await waiting.ended).output).toContain('HS-1006');

  const { code, output } = await start(anchor, env, '--connect-timeout', '0.2', '--retries', '1', '--verbose').ended;
  expect(code).toBe(69);
  expect(output).toMatch(/Trying again[^]*HS-1410[^]*did not answer within 0.2 s/);
  expect(output).not.toContain('Marzipan');
});

it('accepts --ca as a link to a DER file', async () => {
  const fixtures = new URL('../../../packages/delivery/registry-client/test/fixtures/', import.meta.url);
  const [cert = '', key = ''] = ['server.pem', 'server.key'].map((name) =>
    readFileSync(new URL(name, fixtures), 'utf8'),
  );
  const vendor = await createFakeVendor({ now: Date.now(), tiers: ['core'], mechanisms: ['gossip'] });
  await using bench = await openBench({ vendor, server: { tls: { cert, key } } });
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'corp.cer'), new X509Certificate(testAuthority()).raw);
  symlinkSync('corp.cer', join(folder, 'link'));
  const { ended } = start(vendor.anchor, {}, '--registry', bench.address, '--ca', join(folder, 'link'));
  expect(await ended).toMatchObject({ code: 0 });
});

it('installs from a compiled-in npm mirror that needs a password and answers 400 for unknown paths', async () => {
  await using mirror = await serve((request, response) => {
    const { url = '', headers } = request;
    if (!url.startsWith('/@')) response.writeHead(400).end();
    else if (headers.authorization !== `Basic ${btoa('ops:two words')}`) response.writeHead(401).end();
    else void bench.get(url, { token: license }).then(({ status, body }) => response.writeHead(status).end(body));
  });
  const vendor = await createFakeVendor({ registry: mirror.address });
  const license = await vendor.license('pro');
  await using bench = await openBench({ vendor });
  const host = new Host(vendor);
  host.overrides = { openRegistry: (options, unpack) => openRegistry({ ...options, partials: null }, unpack) };
  const install = ['--tier', 'pro', '--license', writeSecret(license)];
  const refused = await host.json(...install);
  expect(refused.json.error).toMatchObject({ code: 'HS-1411', hint: expect.stringContaining('--token-file') });
  expect(await host.json(...install, '--token-file', writeSecret('ops:two words'))).toMatchObject({ code: 0 });
  expect(mirror.seen.map(({ authorization }) => authorization).join()).not.toContain(license);
});
