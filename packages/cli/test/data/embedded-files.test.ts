import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import { connect, type PemCredentials } from '@hypersync/client';
import { freePort } from '@hypersync/network';
import { newSigningKey, publicKeyOf } from '@hypersync/server/configuration';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { createNode, serveNode, type Host, type Node, type StateMachine } from '../../src/library/host.ts';
import { programWith } from '../program.ts';

const IDS = ['n1', 'n2', 'n3', 'n4'];
const ANY = '127.0.0.1:0';
const LISTENERS = { clientAddress: ANY, apiAddress: ANY };
const PATIENT = { timeoutMs: 30_000 };
const root = mkdtempSync(join(tmpdir(), 'hypersync embedded files '));
let host: Host;
beforeAll(async () => void (host = await hostWith('raft', 'pbft')));
afterAll(() => rmSync(root, { recursive: true }));

async function freeAddresses(ids: readonly string[]): Promise<{ id: string; address: string }[]> {
  return Promise.all(ids.map(async (id) => ({ id, address: `127.0.0.1:${await freePort()}` })));
}

/** Runs `hypersync certs`, and returns the folder that it has written. */
async function certs(ids: readonly string[], ...flags: readonly string[]): Promise<string> {
  const out = mkdtempSync(join(root, 'cluster'));
  const nodes = (await freeAddresses(ids)).map(({ id, address }) => `${id}=${address}`).join(',');
  const argv = ['certs', '--nodes', nodes, '--mechanism', 'raft', '--out', out, ...flags];
  expect(await programWith({ clock: systemClock }, null, ...argv)).toMatchObject({ code: 0 });
  return out;
}

async function start(options: Parameters<typeof createNode>[0]): Promise<Node> {
  const node = await createNode(options).start();
  onTestFinished(() => node.stop({ drainMs: 0 }));
  return node;
}

function register(): StateMachine {
  let state: Uint8Array = Buffer.from('first');
  return {
    applicationName: 'register',
    apply: (command) => (state = command),
    read: () => [state],
    snapshot: () => state,
    restore: (snapshot) => void (state = snapshot),
  };
}

async function expectMigration(node: Node): Promise<void> {
  await node.migration.start({ mechanism: 'pbft' });
  expect(node.epoch.mechanism).toBe('pbft');
  expect((await node.read('kept', PATIENT)).values.map((value) => Buffer.from(value).toString())).toEqual(['yes']);
}

it('a cluster from the files of certs migrates to pbft', async () => {
  const folder = await certs(IDS);
  const [node] = await Promise.all(IDS.map((id) => start({ host, configFile: join(folder, id, 'node.yaml') })));
  await node!.propose({ key: 'kept', value: 'yes' }, PATIENT);
  await expectMigration(node!);
});

it('a cluster without keys migrates to pbft once its members have restarted with keys, as the refusal says', async () => {
  const members = await freeAddresses(IDS);
  const optionsOf = (i: number) => {
    const { id: nodeId, address: bindAddress } = members[i]!;
    return { host, nodeId, bindAddress, mechanism: 'raft', dataDir: join(root, nodeId), credentials: null };
  };
  const nodes = await Promise.all(members.map((_, i) => start({ ...optionsOf(i), peers: members })));
  await nodes[0]!.propose({ key: 'kept', value: 'yes' }, PATIENT);
  const { problem } = await nodes[0]!.migration.plan({ mechanism: 'pbft' });
  expect(problem).toContain('Start every member with its signing key and the public keys of its peers');

  const keys = members.map(() => newSigningKey());
  const peers = members.map((member, i) => ({ ...member, publicKey: publicKeyOf(keys[i]!) }));
  const restart = async (i: number, signingKey: string): Promise<void> => {
    await nodes[i]!.stop();
    nodes[i] = await start({ ...optionsOf(i), peers, signingKey });
    await nodes[i].propose({ key: 'restarted', value: String(i) }, PATIENT);
  };
  for (const i of [0, 1, 2]) await restart(i, keys[i]!);
  await restart(3, newSigningKey());
  await expect
    .poll(async () => (await nodes[0]!.migration.plan({ mechanism: 'pbft' })).problem, { timeout: 20_000 })
    .toContain('the public key of node "n4" does not match its signing key');
  await restart(3, keys[3]!);
  await expect
    .poll(async () => (await nodes[0]!.migration.plan({ mechanism: 'pbft' })).problem, { timeout: 20_000 })
    .toBeNull();
  await expectMigration(nodes[0]!);
});

it("serveNode takes the file's credentials, and options override the file", async () => {
  const folder = await certs(['n1'], '--clients', 'app=write');
  const configFile = join(folder, 'n1', 'node.yaml');
  const node = await start({ host, configFile });
  const services = await serveNode(node, { host, configFile, ...LISTENERS });
  onTestFinished(() => services.close());
  expect(services.apiUrl).toMatch(/^https:/);
  const [ca, certificate, key] = ['ca.crt', 'client.crt', 'client.key'].map((name) =>
    readFileSync(join(folder, 'clients', 'app', name), 'utf8'),
  ) as [string, string, string];
  const put = async (credentials: PemCredentials): Promise<unknown> => {
    const client = connect({ addresses: [services.clientAddress!], credentials });
    onTestFinished(() => client.close());
    return client.kv.put('a', 'b');
  };
  await put({ ca, certificate, key });
  await expect(put({ ca })).rejects.toThrow(/token|certificate/);
  expect(existsSync(join(folder, 'n1', 'data', 'audit'))).toBe(true);
});

it('--api uses the credentials of --config, and --ca replaces only their CA', async () => {
  const configFile = join(await certs(['n1']), 'n1', 'node.yaml');
  const services = await serveNode(await start({ host, configFile }), { host, configFile, ...LISTENERS });
  onTestFinished(() => services.close());
  const members = (...flags: readonly string[]) =>
    programWith({ clock: systemClock }, null, 'members', '--config', configFile, ...flags);
  for (const api of [services.apiUrl!, new URL(services.apiUrl!).host])
    expect(await members('--api', api)).toMatchObject({ code: 0, out: expect.stringContaining('n1') });
  const foreign = await members('--api', services.apiUrl!, '--ca', join(await certs(['x']), 'ca.crt'));
  expect(foreign).toMatchObject({ out: '', err: expect.stringContaining('certificate') });
});

it('the advice for an embedded node names no flag of serve and no command that cannot open its data', async () => {
  const folder = await certs(['n1', 'n2']);
  const fileOf = (id: string): string => join(folder, id, 'node.yaml');
  const [first, second] = await Promise.all(['n1', 'n2'].map((id) => start({ host, configFile: fileOf(id) })));
  const services = await serveNode(first!, { host, configFile: fileOf('n1'), ...LISTENERS });
  onTestFinished(() => services.close());
  await second!.propose({ key: 'kept', value: 'yes' }, PATIENT);
  await second!.stop();
  const status = async (api: string): Promise<string> =>
    (await programWith({ clock: systemClock }, null, 'status', '--config', fileOf('n1'), '--api', api)).err;
  await expect.poll(() => status(services.apiUrl!), { timeout: 20_000 }).toContain('call recover() once');
  expect(steps().rejoin()).toContain('joins: true');
  await first!.stop();
  expect(steps().rejoin()).toContain('--join true');
});

it('serveNode opens the API if the file says so, and refuses the file of another member', async () => {
  const configFile = join(await certs(['n1'], '--open-api'), 'n1', 'node.yaml');
  const node = await start({ host, configFile });
  const services = await serveNode(node, { host, configFile, ...LISTENERS });
  onTestFinished(() => services.close());
  expect((await fetch(`${services.apiUrl}/v1/cluster`)).status).toBe(200);
  const other = join(await certs(['n2']), 'n2', 'node.yaml');
  await expect(serveNode(node, { host, configFile: other })).rejects.toThrow('configures node "n2"');
});

it("an application's scheduled backup is taken, shown in the metrics and restored through its file", async () => {
  const configFile = join(await certs(['n1'], '--open-api'), 'n1', 'node.yaml');
  const [api, clients] = await freeAddresses(['api', 'clients']);
  const text = readFileSync(configFile, 'utf8')
    .replace(/api_address: .*/, `api_address: "${api!.address}"`)
    .replace(/client_address: .*/, `client_address: "${clients!.address}"`);
  writeFileSync(configFile, text);
  const prepared = createNode({ host, configFile });
  prepared.registerStateMachine(register());
  const node = await prepared.start();
  onTestFinished(() => node.stop({ drainMs: 0 }));
  const services = await serveNode(node, { host, configFile });
  onTestFinished(() => services.close());
  const run = async (...argv: readonly string[]): Promise<string> => {
    const { code, out, err } = await programWith({ clock: systemClock }, null, ...argv, '--config', configFile);
    expect(code, err).toBe(0);
    return out;
  };

  await node.propose('saved', PATIENT);
  expect(await run('status')).toContain('version 1 of the rules of the application "register"');
  await run('backups', 'schedule', '--every', '1h');
  expect(await run('backups', 'run', '--if-due')).toContain('verified: the state of register at version 1');
  expect(await run('backups', 'run', '--if-due')).not.toContain('saved');
  expect(await (await fetch(`${services.apiUrl}/metrics`)).text()).toMatch(
    /^hypersync_backup_interval_seconds.* 3600$/m,
  );
  await node.propose('later', PATIENT);
  expect(await run('backups', 'verify', 'latest')).toContain('is intact');
  expect(await run('backups', 'restore', 'latest')).toContain('was restored');
  expect((await node.read('', PATIENT)).values.map(String)).toEqual(['saved']);
});

it('a founder that was first started without the application joins once it has that', async () => {
  const folder = await certs(['n1', 'n2']);
  const fileOf = (id: string): string => join(folder, id, 'node.yaml');
  const startApplication = async (id: string): Promise<Node> => {
    const prepared = createNode({ host, configFile: fileOf(id) });
    prepared.registerStateMachine(register());
    const node = await prepared.start();
    onTestFinished(() => node.stop({ drainMs: 0 }));
    return node;
  };
  await (await start({ host, configFile: fileOf('n1') })).stop();
  const [node] = await Promise.all(['n1', 'n2'].map(startApplication));
  await node!.propose('saved', PATIENT);
  expect((await node!.read('', PATIENT)).values.map(String)).toEqual(['saved']);
  await node!.stop();
  await expect(start({ host, configFile: fileOf('n1') })).rejects.toMatchObject({ code: 'HS-2051' });
});

it('createNode refuses a file that it cannot honor', async () => {
  const folder = await certs(['n1', 'n2']);
  const fileOf = (id: string): string => join(folder, id, 'node.yaml');
  expect(() => createNode({ host, configFile: fileOf('n3') })).toThrow(expect.objectContaining({ code: 'HS-1004' }));
  expect(() => createNode({ host, configfile: fileOf('n1') } as never)).toThrow('Did you mean "configFile"?');
  appendFileSync(fileOf('n1'), '  etcd_address: "127.0.0.1:2379"\n');
  expect(() => createNode({ host, configFile: fileOf('n1') })).toThrow('sets etcd_address, which only hypersync serve');
  writeFileSync(join(folder, 'n2', 'signing.key'), newSigningKey());
  expect(() => createNode({ host, configFile: fileOf('n2') })).toThrow('does not match the public_key');
});
