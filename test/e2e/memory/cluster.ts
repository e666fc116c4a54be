import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MIN_MEMORY_LIMIT } from '@hypersync/base/memory-limit';
import { parseDocument } from 'yaml';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess, runToCompletion } from '../../harness/process.ts';
import { MemoryGroup } from './control-group.ts';
import type { Addresses, Target } from './listeners.ts';

const IDS = ['n1', 'n2', 'n3'];
/**
 * The election timeout is the default, so the flood and other tests must not take a node's processor time. Linux
 * may divide that among sessions first, by a nice value of their own. So each node gets a session, and is killed with
 * this process. It also gets the default scheduling policy, which `.ci/run` changes.
 */
const PRIORITY = [
  ['setsid', 'setpriv', '--pdeathsig', 'KILL'],
  ['chrt', '--other', '0', 'nice', '-n', '-5'],
  ['sh', '-c', '[ ! -e "$0" ] || echo -5 >"$0"; exec "$@"', '/proc/self/autogroup'],
].flat();
const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

/** An installed node that its launcher starts within the lowest supported memory limit. */
export class LimitedNode implements AsyncDisposable {
  readonly id: string;
  readonly group = new MemoryGroup(MIN_MEMORY_LIMIT);
  process: BackgroundProcess | null = null;
  readonly #launcher: string;
  readonly #folder: string;
  readonly #addresses: Addresses;

  constructor(id: string, launcher: string, folder: string, addresses: Addresses) {
    this.id = id;
    this.#launcher = launcher;
    this.#folder = folder;
    this.#addresses = addresses;
  }

  async start(): Promise<void> {
    const command = [this.#launcher, 'serve', '--config', join(this.#folder, this.id, 'node.yaml'), '--output', 'json'];
    const env = { ...process.env, CONSENSUS_PROTOCOL_TIMEOUT: '30s' };
    this.process = new BackgroundProcess('sh', this.group.shellArguments(...PRIORITY, ...command), {
      env,
      maxOutputLength: 4000,
    });
    await this.process.firstLine();
  }

  async untilReady(): Promise<void> {
    await this.process?.untilReady(() => this.ask('/readyz'), { intervalMs: 200, timeoutMs: 90_000 });
  }

  async stop(): Promise<void> {
    await this.process?.stop('SIGKILL');
    this.process = null;
  }

  async ask(path: string): Promise<string> {
    const response = await fetch(`http://${this.#addresses.api}${path}`);
    if (!response.ok) throw new Error(`${this.id} answered ${path} with ${await response.text()}`);
    return response.text();
  }

  async leadership(): Promise<{ readonly leader: string; readonly term: number }> {
    const { leader, term } = JSON.parse(await this.ask('/v1/cluster/leader')) as { leader: string; term: number };
    return { leader, term };
  }

  as(client: 'greedy' | 'modest'): Target {
    const pem = (file: string): string => readFileSync(join(this.#folder, 'clients', client, file), 'utf8');
    return {
      ...this.#addresses,
      credentials: { ca: pem('ca.crt'), certificate: pem('client.crt'), key: pem('client.key') },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    this.group[Symbol.dispose]();
  }
}

/** Starts three Raft members with all listeners, and adds them to `cleanup`. */
export async function startCluster(launcher: string, cleanup: AsyncDisposableStack): Promise<LimitedNode[]> {
  // The usual temporary directory may be a tmpfs, whose files count against the memory limit of their writer.
  const folder = mkdtempSync('/var/tmp/hypersync-memory-');
  cleanup.defer(() => rmSync(folder, { recursive: true }));
  const peers = await Promise.all(IDS.map(async (id) => `${id}=${await freeAddress()}`));
  const flags = ['--nodes', peers.join(), '--clients', 'greedy=admin,modest=write', '--mechanism', 'raft'];
  const made = await runToCompletion(launcher, ['certs', ...flags, '--open-api', '--out', folder]);
  if (made.code !== 0) throw new Error(made.stderr);

  const nodes: LimitedNode[] = [];
  for (const id of IDS) {
    const addresses = { api: await freeAddress(), client: await freeAddress(), etcd: await freeAddress() };
    const path = join(folder, id, 'node.yaml');
    const file = parseDocument(readFileSync(path, 'utf8'));
    for (const [name, address] of Object.entries(addresses)) file.setIn(['consensus', `${name}_address`], address);
    file.setIn(['consensus', 'data_dir'], join(folder, id, 'data'));
    writeFileSync(path, String(file));
    nodes.push(cleanup.use(new LimitedNode(id, launcher, folder, addresses)));
  }
  await Promise.all(nodes.map((node) => node.start()));
  for (const node of nodes) await node.untilReady();
  return nodes;
}
