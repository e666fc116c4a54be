/** @file A simulated cluster that serves the CLI, the REST API and the client library. See connections.md. */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import { connect, type Client, type ConnectOptions } from '@hypersync/client';
import type { NodeId } from '@hypersync/interface';
import { loadCatalog } from '@hypersync/manifest';
import { stringify } from 'yaml';
import { programWith } from '../../packages/cli/test/program.ts';
import { FEATURE_VERSION } from '../../packages/runtime/host/src/epoch/epoch.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import type { NodeServices } from '../../packages/runtime/server/src/embedded/options.ts';
import { serveEmbeddedNode } from '../../packages/runtime/server/src/embedded/serve-node.ts';
import type { Run } from '../e2e/harness/vendor.ts';
import { publicKeyOf } from './machine.ts';
import { Member, runOf, type Members } from './member.ts';
import { SimulatedSockets } from './sockets.ts';
import { inWorld, type World, type WorldOptions } from './world.ts';
import { isOldEpoch } from '../../packages/runtime/host/src/epoch/old-rules.ts';

const catalog = loadCatalog();

/** The ports of the first node. Each further node has the next ones. */
const FIRST_PORTS = { peers: 7001, clients: 7101, api: 8001 } as const;
/** The time in which both ends of a closed connection learn of that. */
const CLOSING_MS = 5;

/** The smallest cluster of a Byzantine mechanism that tolerates a fault. */
export const FOUR_NODES = ['n1', 'n2', 'n3', 'n4'] as const;

export interface ServedOptions extends Omit<WorldOptions, 'nodes'> {
  /** The founders. The default is n1, n2 and n3. */
  readonly nodes?: readonly NodeId[];
  /** Gives each member a real audit log of administrative requests. */
  readonly audited?: true;
}

/** Starts a served cluster in a new simulation, waits until it is ready, runs the scenario and stops the cluster. */
export async function inServedCluster<T>(
  options: ServedOptions,
  scenario: (cluster: ServedCluster) => Promise<T>,
): Promise<T> {
  const { nodes = ['n1', 'n2', 'n3'], joiners = [], late = [] } = options;
  const ids = [...nodes, ...joiners];
  const addressOf = (id: NodeId): string => `127.0.0.1:${FIRST_PORTS.peers + ids.indexOf(id)}`;
  const member = (id: NodeId) => ({ publicKey: publicKeyOf(id), ...options.member?.(id) });
  const defaults = { featureVersion: FEATURE_VERSION, reporting: true, identity: {}, addressOf } as const;
  const all = { ...defaults, ...options, nodes, member, realIo: true } as const;
  // It is outside the scenario, which stays unfinished if an oracle fails the run.
  using opened = new DisposableStack();
  const { value } = await inWorld(all, async (world) => {
    const sockets = opened.use(new SimulatedSockets(world.simulation));
    const { path: folder } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'hypersync-simulated-')));
    await using cluster = new ServedCluster({ world, sockets, folder, options: all }, ids);
    const running = nodes.filter((id) => !late.includes(id)).map((id) => cluster.member(id));
    for (const one of running) await one.serve();
    if (late.length === 0 && !isOldEpoch(all)) for (const one of running) await one.untilConnected();
    return await scenario(cluster);
  });
  return value;
}

interface Deps {
  readonly world: World;
  readonly sockets: SimulatedSockets;
  readonly folder: string;
  readonly options: ServedOptions & Required<Pick<ServedOptions, 'nodes' | 'addressOf'>>;
}

export class ServedCluster implements AsyncDisposable {
  readonly world: World;
  /** The working directory of the commands. It is real, and is removed after the run. */
  readonly folder: string;
  /** The founders and then the joiners. */
  readonly members: Members<SimulatedMember>;
  readonly #addressOf: (id: NodeId) => string;

  constructor(deps: Deps, ids: readonly NodeId[]) {
    this.world = deps.world;
    this.folder = deps.folder;
    this.#addressOf = deps.options.addressOf;
    this.members = ids.map((id, i) => new SimulatedMember(deps, id, i)) as unknown as Members<SimulatedMember>;
  }

  member(id: NodeId): SimulatedMember {
    return this.members.find((member) => member.id === id)!;
  }

  /** Returns the arguments of the command that adds these joiners. */
  addCommand(...ids: readonly NodeId[]): string[] {
    const named = ids.map((id) => `${id}=${this.#addressOf(id)}`);
    return ['members', 'add', ...named, '--public-key', ids.map(publicKeyOf).join()];
  }

  /** Writes a file into the working directory, and returns its path. */
  write(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.folder, name), content);
    return join(this.folder, name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member.close()));
    await this.world.simulation.pass(CLOSING_MS);
  }
}

export class SimulatedMember extends Member {
  readonly id: NodeId;
  readonly api: string;
  readonly clientAddress: string;
  /** The path of the file that tells commands where the member listens. */
  readonly configuration: string;
  readonly #deps: Deps;
  readonly #ports: readonly number[];
  readonly #clients: Client[] = [];
  #client: Client | undefined;
  #services: NodeServices | null = null;
  #hasRun = false;

  constructor(deps: Deps, id: NodeId, index: number) {
    super();
    this.#deps = deps;
    this.id = id;
    this.#ports = [FIRST_PORTS.api + index, FIRST_PORTS.clients + index];
    this.api = `http://127.0.0.1:${this.#ports[0]}`;
    this.clientAddress = `127.0.0.1:${this.#ports[1]}`;
    this.configuration = join(deps.folder, 'cluster', id, 'node.yaml');
    mkdirSync(dirname(this.configuration), { recursive: true });
    writeFileSync(this.configuration, stringify({ consensus: this.#settings() }));
  }

  get node(): Node {
    return this.#deps.world.node(this.id);
  }

  get client(): Client {
    return (this.#client ??= this.connect({ timeoutMs: 60_000 }));
  }

  /** Connects another client, which is closed after the scenario. */
  connect(options: Partial<ConnectOptions> = {}): Client {
    const client = connect({ addresses: [this.clientAddress], insecure: true, ...options });
    this.#clients.push(client);
    return client;
  }

  protected async execute(args: readonly string[]): Promise<Run> {
    const { world, folder } = this.#deps;
    const machine = { cwd: folder, ownRoot: folder, clock: systemClock, random: systemRandom };
    const environment = { ...machine, env: { CONSENSUS_CONFIG: this.configuration } };
    return runOf(await programWith(environment, Promise.resolve(world.installedAt(this.id).host), ...args));
  }

  /** Starts a node that is not running: a joiner, a late founder or one that was killed. */
  async start(): Promise<void> {
    const { world } = this.#deps;
    await (this.#hasRun ? world.restart(this.id) : world.join(this.id));
    await this.serve();
  }

  /** Opens the listeners of the running node. */
  async serve(): Promise<void> {
    const { world, options } = this.#deps;
    const addresses = { apiAddress: new URL(this.api).host, clientAddress: this.clientAddress };
    const audit = options.audited && { auditDir: join(this.#dataDir, 'audit') };
    const served = { host: world.installedAt(this.id).host, credentials: null, ...addresses, ...audit };
    this.#hasRun = true;
    this.#services = await serveEmbeddedNode(this.node, served, catalog);
  }

  /** Crashes the node. Its connections end, and its ports refuse new ones. */
  async kill(): Promise<void> {
    this.#deps.world.kill(this.id);
    await this.#dropListeners();
  }

  /** Stops the node as SIGTERM does. */
  async stop(): Promise<void> {
    await this.#dropListeners();
    await this.node.stop();
    this.#deps.world.kill(this.id);
  }

  /** Closes the clients and the listeners. */
  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.#dropListeners();
  }

  async #dropListeners(): Promise<void> {
    const services = this.#services;
    this.#services = null;
    for (const port of this.#ports) this.#deps.sockets.drop(port);
    await services?.close();
  }

  get #dataDir(): string {
    return join(dirname(this.configuration), 'data');
  }

  #settings(): object {
    const { nodes, mechanisms, addressOf } = this.#deps.options;
    return {
      node_id: this.id,
      data_dir: this.#dataDir,
      bind_address: addressOf(this.id),
      client_address: this.clientAddress,
      api_address: new URL(this.api).host,
      peers: nodes.map((id) => ({ id, address: addressOf(id), public_key: publicKeyOf(id) })),
      protocol: { type: mechanisms[0] },
      security: { tls_enabled: false },
    };
  }
}
