/** @file Follows the steps of publishing/moving-the-registry.md with the real publisher, registry and installer. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createRegistryServer } from '@hypersync/registry';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { RAFT, World, type Customer } from './world.ts';

let world: World;
beforeEach(async () => void (world = await World.create()));
afterEach(() => world[Symbol.asyncDispose]());

/** Starts a web server that redirects every request, and records the credentials that it is sent. */
async function startRedirect(target: () => string) {
  const credentials: string[] = [];
  const server = http.createServer(({ url, headers }, response) => {
    if (headers.authorization !== undefined) credentials.push(headers.authorization);
    response.writeHead(301, { location: target() + url }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const stop = (): void => server.close().closeAllConnections();
  onTestFinished(stop);
  return { address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, credentials, stop };
}

async function serveTree(): Promise<string> {
  const server = await createRegistryServer({ tree: world.vendor.workspace.paths.tree, clock: world.vendor.clock });
  onTestFinished(() => server.close());
  return server.listen();
}

/** Returns a paid host whose installer has an address compiled in, and that names no registry. */
async function hostOf(registry: string): Promise<Customer> {
  const host = world.host();
  const env = { HYPERSYNC_LICENSE: await world.license('Globex') };
  host.overrides = { ...host.overrides, anchor: { ...world.anchor, registry }, env };
  return host;
}

it('a paid host follows a signed move through a redirect, and then needs the old address no more', async () => {
  const next = await serveTree();
  const old = await startRedirect(() => next);
  await world.run('registry', 'move', old.address);
  const host = await hostOf(old.address);
  // A redirect alone must not get the license.
  expect((await host.json('--tier', 'pro')).json.error).toMatchObject({
    code: 'HS-1411',
    message: expect.stringContaining('through a redirect'),
  });

  old.credentials.length = 0;
  expect(await world.run('registry', 'move', next, '--dry-run')).toMatchObject({ written: false });
  const { text: _text, ...moved } = await world.run('registry', 'move', `${next}/`);
  checkOutput(moved);
  expect(moved).toMatchObject({ address: next, former: [world.anchor.registry, old.address], written: true });
  expect(await world.run('registry', 'move', next)).toMatchObject({ written: false });
  expect((await host.run('--tier', 'pro')).stderr).toContain(`The registry has moved from ${old.address} to ${next}.`);
  expect(old.credentials).toEqual([]);
  const packument = await (await fetch(`${next}/@hypersync/runtime`)).json();
  expect(JSON.stringify(packument)).toContain(`"tarball":"${next}/`);

  old.stop();
  await world.release('raft', '1.1.0');
  await host.upgrade();
  expect(await host.versionOf(RAFT)).toBe('1.1.0');
  await host.ok('license', '--refresh', '--registry', old.address);
  await host.ok('verify');
  await host.ok('bundle', '--out', '/tmp/pro.tgz');
  await host.ok('plan', '--offline', '/tmp/pro.tgz');
  await host.ok('plan', '--registry-kind', 'npm');
  expect((await host.ok('reports', 'status')).destination).toBe(next);
});

it('a host keeps a working address if the signed one is wrong, and a mirror is not left', async () => {
  await world.run('registry', 'move', world.url);
  const host = await hostOf(world.url);
  await host.ok('--tier', 'pro');
  const wrong = await startRedirect(() => '');
  wrong.stop();
  await world.run('registry', 'move', wrong.address);
  expect(await host.errorOf('upgrade', '--retries', '0')).toBe('HS-1401');
  await host.ok('plan', '--registry', await serveTree());
  await world.run('registry', 'move', world.url);
  await host.ok('upgrade');
});

it('a workspace whose vendor.json has missed a move publishes nothing until the move is repeated', async () => {
  const path = join(world.vendor.workspace.directory, 'vendor.json');
  const before = readFileSync(path);
  await world.run('registry', 'move', world.url);
  writeFileSync(path, before);
  expect(await world.errorOf('publish')).toMatch(/^HS-1745: The registry has moved to/);
  await world.run('registry', 'move', world.url);
  expect(await world.errorOf('publish')).toBe('no error');
  expect(await world.errorOf('registry', 'move', 'http://registry.example')).toMatch(/^HS-1405/);
});
