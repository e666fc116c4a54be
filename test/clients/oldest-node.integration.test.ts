import { cpSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { OLDEST_CLIENT_NODE } from '@hypersync/base/old-node';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { run } from '../e2e/harness/vendor.ts';
import { oldestNode } from './tools.ts';

const TSC = fileURLToPath(new URL('../../node_modules/.bin/tsc', import.meta.url));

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
console.log(JSON.stringify({ node: process.versions.node, mechanism, nextEpoch, members: members.length, causes }));
`;

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

it('an application compiles and runs on the oldest Node.js that the runtime package names', async () => {
  const { program, typeRoot } = oldestNode();
  const inFolder = (path: string): string => join(host.folder, path);
  const runtime = inFolder('node_modules/@hypersync/runtime');
  cpSync(realpathSync(inFolder('root/current/runtime')), runtime, { recursive: true });
  expect(JSON.parse(readFileSync(join(runtime, 'package.json'), 'utf8')).engines).toEqual({
    node: `>=${OLDEST_CLIENT_NODE}`,
  });

  const compilerOptions = {
    strict: true,
    target: 'es2022',
    lib: ['es2023'],
    module: 'nodenext',
    types: ['node'],
    typeRoots: [typeRoot],
  };
  writeFileSync(inFolder('app.mts'), APPLICATION);
  writeFileSync(inFolder('tsconfig.json'), JSON.stringify({ compilerOptions, files: ['app.mts'] }));
  expect.soft(await run(TSC, ['--project', host.folder])).toMatchObject({ code: 0, stdout: '' });

  const configurations = await host.configure('cluster', { role: 'admin' });
  const [node] = await Promise.all(configurations.map((path) => host.serve(path)));
  const addresses = configurations.map((path) => /client_address: "(.*)"/.exec(readFileSync(path, 'utf8'))![1]!);
  const { json, stderr } = await run(program, [inFolder('app.mjs'), new URL(node!.first.api).host, ...addresses]);
  expect(stderr).toBe('');
  expect(json).toEqual({
    node: `${OLDEST_CLIENT_NODE}.0`,
    mechanism: 'raft',
    nextEpoch: 2,
    members: 3,
    causes: ['port', 'tls', 'ca'],
  });

  const refused = await run(program, [join(runtime, 'runtime.mjs'), '--version']);
  expect(refused).toMatchObject({ code: 78, stderr: expect.stringContaining('HS-1601') });
});
