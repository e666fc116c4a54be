import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { run, Vendor } from '../e2e/harness/vendor.ts';
import { startInProcess, type NodesInProcess } from './nodes-in-process.ts';

const TSC = fileURLToPath(new URL('../../node_modules/.bin/tsc', import.meta.url));
const TYPE_ROOT = fileURLToPath(new URL('../../node_modules/@types', import.meta.url));

const APPLICATION = `
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { compare, connect, op, type HyperSyncError } from '@hypersync/runtime/client';

const [api, ...addresses] = process.argv.slice(2);
const read = (name: string) => readFileSync(new URL('cluster/' + name, import.meta.url));
const credentials = { ca: read('ca.crt'), certificate: read('clients/app/client.crt'), key: read('clients/app/client.key') };
const client = connect({ addresses, credentials });

const watch = client.kv.watch('color');
await watch.next();
await client.kv.put('color', 'blue');
assert.equal((await watch.next()).done, false);
await client.kv.put('large', new Uint8Array(1_500_000));
assert.equal((await client.kv.get('large'))?.value.bytes.length, 1_500_000);
assert.ok((await client.kv.txn().if(compare.value('color', '=', 'blue')).success(op.delete('large')).commit()).succeeded);
await client.update('count', (values) => values.length + 1);
await (await client.leases.grant(60)).revoke();
const lock = await client.lock('job');
await assert.rejects(client.lock('job', { signal: AbortSignal.timeout(300) }), { name: 'TimeoutError' });
await lock.release();
await (await client.election('chair').campaign('me')).release();

const careful = connect({ addresses, credentials, faulty: 1 });
assert.equal((await careful.read('color')).value?.text(), 'blue');
careful.close();
const mistakes = [{ addresses: [api], credentials }, { addresses, insecure: true }, { addresses, credentials: { ca: credentials.certificate } }] as const;
const causes = await Promise.all(mistakes.map(connect).map((wrong) =>
  wrong.status().catch((error: HyperSyncError) => error.details.misconfigured).finally(() => wrong.close())));

const status = await client.status();
const mechanism: string = status.mechanism.id;
const nextEpoch: number = (await client.admin('plan', { mechanism })).to.number;
// @ts-expect-error The epoch is a number.
status.epoch satisfies string;
// Programs from before these types have casts like this one.
const { members } = status as { members: { id: string }[]; leader: string; featureVersion: number; state: { bytes: number } };
client.close();
console.log(JSON.stringify({ mechanism, nextEpoch, members: members.length, causes }));
`;

const COMMONJS_APPLICATION = `
import assert = require('node:assert/strict');
import { readFileSync } from 'node:fs';
import { connect, HyperSyncError, Value } from '@hypersync/runtime/client';

const read = (name: string) => readFileSync(__dirname + '/cluster/' + name);
const credentials = { ca: read('ca.crt'), certificate: read('clients/app/client.crt'), key: read('clients/app/client.key') };
const client = connect({ addresses: process.argv.slice(3), credentials });
client.kv.put('format', 'commonjs').then(async () => {
  const entry = await client.kv.get('format');
  assert.ok(entry?.value instanceof Value);
  // @ts-expect-error The option does not exist.
  await assert.rejects(async () => client.kv.get('format', { colour: 1 }), HyperSyncError);
  client.close();
  const imported = await import('@hypersync/runtime/client');
  console.log(JSON.stringify({ text: entry.value.text(), isOneCopy: Object.is(imported.Value, Value) }));
});
`;

/** With this flag, Node.js cannot require an ES module. Neither can Jest. */
const WITHOUT_REQUIRE_ESM = '--no-require-module';

const PACKAGES = ['client', 'base', 'interface'];

let host: NodeHost;
let nodes: NodesInProcess;
let addresses: string[];
const inFolder = (path: string): string => join(host.folder, path);
const installed = (name: string): string => inFolder(`node_modules/@hypersync/${name}`);

beforeAll(async () => {
  host = await NodeHost.create();
  cpSync(realpathSync(inFolder('root/current/runtime')), installed('runtime'), { recursive: true });
  const vendor = await Vendor.create();
  const tarballs = globSync('**/*.tgz', { cwd: vendor.path('vendor/tree') });
  for (const name of PACKAGES) {
    const tarball = tarballs.find((path) => new RegExp(`\\b${name}\\b`).test(path))!;
    mkdirSync(installed(name));
    execFileSync('tar', ['-xzf', vendor.path(`vendor/tree/${tarball}`), '--strip-components=1', '-C', installed(name)]);
  }
  await vendor.close();

  const configurations = await host.configure('cluster', { role: 'admin' });
  nodes = await startInProcess(host, configurations);
  const ports = configurations.map((path) => /client_address: "(.*)"/.exec(readFileSync(path, 'utf8'))![1]!);
  addresses = [nodes.apiAddresses[0]!, ...ports];
});
afterAll(async () => {
  await nodes?.stop();
  await host?.remove();
});

it.each(['runtime', ...PACKAGES])('the package %s declares the Node.js that all its entries need', (name) => {
  const { engines } = JSON.parse(readFileSync(join(installed(name), 'package.json'), 'utf8'));
  expect(engines).toEqual({ node: `>=${OLDEST_NODE}` });
});

it.each(['@hypersync/client', '@hypersync/runtime/client'])('%s compiles and runs as an ES module', async (name) => {
  const compilerOptions = {
    strict: true,
    target: 'es2026',
    lib: ['es2026'],
    module: 'nodenext',
    types: ['node'],
    typeRoots: [TYPE_ROOT],
  };
  writeFileSync(inFolder('app.mts'), APPLICATION.replace('@hypersync/runtime/client', name));
  writeFileSync(inFolder('tsconfig.json'), JSON.stringify({ compilerOptions, files: ['app.mts'] }));
  expect.soft(await run(TSC, ['--project', host.folder])).toMatchObject({ code: 0, stdout: '' });

  const { json, stderr } = await run(process.execPath, [inFolder('app.mjs'), ...addresses]);
  expect(stderr).toBe('');
  expect(json).toEqual({
    mechanism: 'raft',
    nextEpoch: 2,
    members: 3,
    causes: ['port', 'tls', 'ca'],
  });
});

it.each([
  ['@hypersync/client', [WITHOUT_REQUIRE_ESM], true],
  ['@hypersync/client', [], true],
  ['@hypersync/runtime/client', [WITHOUT_REQUIRE_ESM], false],
  ['@hypersync/runtime/client', [], true],
])('%s compiles with module node16, and runs as CommonJS with the flags %j', async (name, flags, isOneCopy) => {
  const compilerOptions = { strict: true, lib: ['es2026'], module: 'node16', types: ['node'], typeRoots: [TYPE_ROOT] };
  writeFileSync(inFolder('app.cts'), COMMONJS_APPLICATION.replaceAll('@hypersync/runtime/client', name));
  writeFileSync(inFolder('tsconfig.json'), JSON.stringify({ compilerOptions, files: ['app.cts'] }));
  expect.soft(await run(TSC, ['--project', host.folder])).toMatchObject({ code: 0, stdout: '' });

  const ran = await run(process.execPath, [...flags, inFolder('app.cjs'), ...addresses]);
  expect(ran).toMatchObject({ stderr: '', json: { text: 'commonjs', isOneCopy } });
});

it.each(['runtime', ...PACKAGES])('the CommonJS files of %s have no import(), which Jest refuses', async (name) => {
  const { parseSync } = await import('rolldown/utils');
  const files = globSync('*.cjs', { cwd: installed(name) });
  expect(files).not.toEqual([]);
  for (const file of files)
    expect(parseSync(file, readFileSync(join(installed(name), file), 'utf8')).module.dynamicImports).toEqual([]);
});

it('the runtime refuses an older Node.js', async () => {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '24.21.0' })`;
  const runtime = join(installed('runtime'), 'runtime.mjs');
  const refused = await run(process.execPath, ['--import', pretend, runtime, '--version']);
  expect(refused).toMatchObject({ code: 78, stderr: expect.stringContaining('HS-1601') });
});
