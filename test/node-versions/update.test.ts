import {
  cpSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ownCheckout } from '../../packages/delivery/publisher/src/own-checkout.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { run, Vendor } from '../e2e/harness/vendor.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { newestVersion, nodeBinary, OLDEST } from './node-binaries.ts';

const NEWEST = newestVersion();
const IDS = ['n1', 'n2', 'n3'];
/** The complaints of Node.js and V8 about a deprecated or experimental API, or a flag. */
const NODE_WARNING = /\(node:\d+\)|bad option|unrecognized flag|illegal value/;

/** A machine that has Node.js in a versioned directory behind a link. A service would not find it in its PATH. */
class Machine {
  readonly node: string;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
    this.node = join(folder, 'current/node');
  }

  /** Installs a version in place of the present one, and returns the binary's real path. */
  install(version: string): string {
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder);
    cpSync(nodeBinary(version), join(this.#folder, version, 'node'));
    symlinkSync(version, join(this.#folder, 'current'));
    return realpathSync(this.node);
  }
}

async function succeed(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { PATH: '/nowhere' });
  expect(code, `${args.join(' ')}\n${stdout}${stderr}`).toBe(0);
  expect(stderr).not.toMatch(NODE_WARNING);
  return stdout;
}

/** Starts a server, and checks at the end of the test that Node.js had no complaint. */
async function serve(program: string, ...args: string[]): Promise<BackgroundProcess> {
  const server = new BackgroundProcess(program, args, { env: { PATH: '/nowhere' } });
  onTestFinished(async () => {
    await server.stop();
    expect(server.output()).not.toMatch(NODE_WARNING);
  });
  await server.firstLine();
  return server;
}

function publish(vendor: Vendor, node: string, ...args: string[]): Promise<string> {
  const publisher = join(ownCheckout(), 'packages/delivery/publisher/src/main.ts');
  return succeed(node, publisher, ...args, '-w', vendor.path('vendor'), '--passphrase-file', vendor.path('pass'));
}

/** Starts a registry on `node`, and returns its address. */
async function startRegistry(vendor: Vendor, node: string): Promise<string> {
  const port = String(await freePort());
  const origin = `http://127.0.0.1:${port}`;
  const registry = join(ownCheckout(), 'registry/src/main.ts');
  await serve(node, registry, 'serve', '--tree', vendor.path('vendor/tree'), '--port', port, '--origin', origin);
  return origin;
}

/** Writes the files of a Raft cluster on free ports, and returns the nodes' configurations. */
async function configure(hypersync: string, folder: string): Promise<readonly string[]> {
  const nodes = await Promise.all(IDS.map(async (id) => `${id}=127.0.0.1:${await freePort()}`));
  await succeed(hypersync, 'certs', '--mechanism', 'raft', '--nodes', nodes.join(), '--out', folder);
  const files = IDS.map((id) => join(folder, id, 'node.yaml'));
  for (const file of files) {
    const text = readFileSync(file, 'utf8')
      .replace(/(?<=api_address: "127\.0\.0\.1:)\d+/, String(await freePort()))
      .replace(/(?<=client_address: "127\.0\.0\.1:)\d+/, String(await freePort()));
    writeFileSync(file, text);
  }
  return files;
}

it(`a cluster installs and migrates on Node.js ${OLDEST}, and migrates and upgrades once ${NEWEST} replaces it`, async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const machine = new Machine(vendor.path('node'));
  const { node } = machine;
  const first = machine.install(OLDEST);
  const [tier, license] = [['--tier', 'QM Imperium'], vendor.path('license')];
  await publish(vendor, node, 'license', 'issue', '--customer', 'Customer', ...tier, '--out', license);
  const source = ['--license', license, '--registry', await startRegistry(vendor, node)];
  await succeed(node, vendor.installer[1], ...tier, ...source, '--root', vendor.path('root'));

  const hypersync = vendor.path('root/bin/hypersync');
  const configurations = await configure(hypersync, vendor.path('cluster'));
  const command = (member: number, ...args: string[]) =>
    succeed(hypersync, ...args, '--config', configurations[member]!);
  const start = (file: string) => serve(hypersync, 'serve', '--config', file, '--output', 'json');
  const nodes = await Promise.all(configurations.map(start));
  const binaries = () => nodes.map(({ child }) => readlinkSync(`/proc/${child.pid}/exe`));
  await command(0, 'status', '--wait', '1m');
  expect(binaries()).toEqual([first, first, first]);
  await command(0, 'put', 'before', OLDEST);
  expect(await command(0, 'migrate', 'start', '--to', 'paxos')).toContain('paxos, epoch 2');

  // No installer runs between the update and the restarts.
  const second = machine.install(NEWEST);
  for (const [member, file] of configurations.entries()) {
    await nodes[member]!.stop();
    nodes[member] = await start(file);
    await command(member, 'status', '--wait', '1m');
    await command(member, 'put', `through-${IDS[member]}`, NEWEST);
  }
  expect(binaries()).toEqual([second, second, second]);
  expect(await command(0, 'migrate', 'start', '--to', 'raft')).toContain('raft, epoch 3');
  expect(await command(1, 'get', 'before')).toBe(OLDEST);
  expect(await command(2, 'get', 'through-n1')).toBe(NEWEST);
  await Promise.all(nodes.map((process) => process.stop()));

  await publish(vendor, node, 'build', 'raft', '--version', '1.99.0');
  await publish(vendor, node, 'publish');
  const upgrade = ['upgrade', '--registry', await startRegistry(vendor, node), '--output', 'json'];
  const { generation, selfTest } = JSON.parse(await succeed(vendor.path('root/bin/hyper-install'), ...upgrade));
  // The plugins that have not changed are tested too, because Node.js has.
  expect([generation, selfTest.runtime.mechanisms.length]).toEqual([2, 14]);
});
