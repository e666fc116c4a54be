/** @file Starts a node from each way of setting one up, and checks that all are equally safe. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Place } from '@hypersync/enrollment';
import { freePort } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { HostNode } from '../../packages/cli/src/commands/hosts/host-node.ts';
import { createNode, serveNode } from '../../packages/cli/src/library/host.ts';
import { Workspace, type Variables } from '../../packages/cli/test/served-nodes.ts';
import { hostWith } from '../../packages/runtime/api/test/running.ts';
import { CHART, outputOf, PACKAGE_DIR } from './programs.ts';

const TLS = { cert_file: 'node.crt', key_file: 'node.key', ca_file: 'ca.crt' };
const UNCONFINED = 'version: 1\nprincipals: { shop: { tenant: acme } }\n';
const WAIT = { timeout: 60_000, interval: 100 };

/** Changes the files that `certs` has written to a folder, and returns the node's variables. */
type WayIn = (folder: string) => Variables;

function writeByHand(folder: string, settings: object = {}): Variables {
  const consensus = { node_id: 'n1', protocol: { type: 'raft' }, security: TLS, ...settings };
  writeFileSync(join(folder, 'node.yaml'), JSON.stringify({ consensus }));
  return {};
}

const WAYS_IN: Readonly<Record<string, WayIn>> = {
  certs: () => ({}),
  'a file written by hand': (folder) => writeByHand(folder, { api_address: '127.0.0.1:8000' }),
  'variables alone': (folder) => ({
    CONSENSUS_CONFIG: '',
    CONSENSUS_NODE_ID: 'n1',
    CONSENSUS_TLS_CERT: join(folder, TLS.cert_file),
    CONSENSUS_TLS_KEY: join(folder, TLS.key_file),
    CONSENSUS_TLS_CA: join(folder, TLS.ca_file),
    CONSENSUS_PROTOCOL_TYPE: 'raft',
  }),
  init(folder) {
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
    const node = Object.assign(new HostNode('n1'), { folder, configuration: join(folder, 'node.yaml') });
    Object.assign(node, { clusterFile: join(dirname(folder), 'cluster.json') });
    Object.defineProperty(node, 'enrollment', { value: { address: '127.0.0.1:7000' } });
    const members = [
      { id: 'n1', address: '127.0.0.1:7000', publicKey: /public_key: (\w+)/.exec(read('node.yaml'))![1] },
    ];
    const certificates = { certificate: read('node.crt'), authorities: read('ca.crt') };
    node.configure({ mechanism: 'raft', members, joins: false, ...certificates } as unknown as Place);
    return {};
  },
  Compose(folder) {
    const script = join(PACKAGE_DIR, 'container/services.sh');
    const printed = outputOf(['env', `HYPERSYNC_ROOT=${folder}`, 'sh', script, 'node', 'n1', 'env']);
    return relocated(
      folder,
      [...printed.matchAll(/^(CONSENSUS_\w+)=(.*)$/gm)].map(([, name, value]) => [name!, value!]),
    );
  },
  'the chart'(folder) {
    const objects = parseAllDocuments(outputOf(['helm', 'template', 'hs', CHART])).map((one) => one.toJS());
    const { env } = objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0];
    const own = (env as { name: string; value: string }[]).filter(({ name }) => name.startsWith('CONSENSUS_'));
    writeByHand(folder);
    return relocated(
      folder,
      own.map(({ name, value }) => [name, value]),
    );
  },
};

/** Moves the paths of a container below the node's folder, which takes the place of /etc/hypersync. */
function relocated(folder: string, variables: readonly (readonly [string, string])[]): Variables {
  expect(variables).not.toEqual([]);
  const move = (path: string): string => {
    const moved = join(folder, path.replace('/etc/hypersync', ''));
    mkdirSync(dirname(moved), { recursive: true });
    return moved;
  };
  return Object.fromEntries(variables.map(([name, value]) => [name, value.startsWith('/') ? move(value) : value]));
}

async function prepare(): Promise<{ readonly workspace: Workspace; readonly folder: string }> {
  const workspace = new Workspace(hostWith('raft'));
  await workspace.succeed({}, 'certs --nodes n1=127.0.0.1:7000 --mechanism raft --out cluster');
  return { workspace, folder: join(workspace.folder, 'cluster/n1') };
}

async function expectClosed(workspace: Workspace, url: string): Promise<void> {
  expect((await workspace.run({}, `members --api ${url} --ca cluster/ca.crt`)).err).toContain('HS-2301');
}

it.for(Object.entries(WAYS_IN))(
  'a node from %s asks for credentials, refuses an unconfined policy and replaces no lost cluster',
  async ([, wayIn]) => {
    const { workspace, folder } = await prepare();
    const api = `127.0.0.1:${await freePort()}`;
    const env = {
      ...workspace.on('n1'),
      ...wayIn(folder),
      CONSENSUS_BIND_ADDRESS: `127.0.0.1:${await freePort()}`,
      CONSENSUS_CLIENT_ADDRESS: 'off',
      CONSENSUS_API_ADDRESS: api,
      CONSENSUS_DATA_DIR: join(folder, 'data'),
    };
    const first = workspace.serve(env);
    await workspace.succeed(env, 'status --wait 60');
    await expectClosed(workspace, `https://${api}`);
    writeFileSync(join(workspace.folder, 'policy.yaml'), UNCONFINED);
    expect((await workspace.run(env, 'access apply policy.yaml')).err).toContain('HS-2629');

    await first.stop();
    rmSync(env.CONSENSUS_DATA_DIR, { recursive: true });
    expect(await workspace.serve(env).started).toContain('is waiting');
    await expect.poll(async () => (await workspace.run(env, 'status')).out, WAIT).toContain('--forget-cluster');
  },
);

it('so does a node from createNode', async () => {
  const { workspace, folder } = await prepare();
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const credentials = { ca: read('ca.crt'), certificate: read('node.crt'), key: read('node.key') };
  const [host, dataDir] = [await hostWith('raft'), join(folder, 'data')];
  const bindAddress = `127.0.0.1:${await freePort()}`;
  const start = () =>
    createNode({ host, nodeId: 'n1', bindAddress, peers: [], mechanism: 'raft', dataDir, credentials }).start();
  let node = await start();
  onTestFinished(() => node.stop({ drainMs: 0 }));
  await node.propose({ key: 'color', value: 'blue' });
  const served = { host, credentials, apiAddress: '127.0.0.1:0' };
  await expect(serveNode(node, { ...served, policy: UNCONFINED })).rejects.toMatchObject({ code: 'HS-2629' });
  const services = await serveNode(node, served);
  await expectClosed(workspace, services.apiUrl!);
  await services.close();

  await node.stop({ drainMs: 0 });
  rmSync(dataDir, { recursive: true });
  node = await start();
  await expect.poll(() => node.identity.waiting, WAIT).toContain('No member has its data');
});
