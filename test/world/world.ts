import type { MechanismPlugin, NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import { KeyValue, type BlobStore, type Geometry, type StateMachine } from '@hypersync/state';
import {
  NO_CLUSTER_FILE,
  type ForgottenCluster,
  type RememberedCluster,
} from '../../packages/runtime/host/src/datadir/cluster-file.ts';
import type { IdentitySettings } from '../../packages/runtime/host/src/identity/view.ts';
import { EventStream } from '../../packages/runtime/host/src/primitives/event-stream.ts';
import { ChangeNotifier } from '../../packages/runtime/host/src/primitives/notifier.ts';
import type { ClusterMember, Epoch } from '../../packages/runtime/host/src/epoch/epoch.ts';
import type { Migration, MigrationTarget } from '../../packages/runtime/host/src/migration/coordinator.ts';
import { requiredAuthorizers } from '../../packages/runtime/host/src/migration/compatibility.ts';
import type { NodeEvent } from '../../packages/runtime/host/src/epoch/node-event.ts';
import { Node } from '../../packages/runtime/host/src/node/node.ts';
import { decodePeerMessage, PEER_CHANNEL } from '../../packages/runtime/host/src/epoch/peer-messages.ts';
import { describeEvent } from '../../packages/runtime/host/src/telemetry/event-texts.ts';
import { nextFeatures } from '../../packages/runtime/host/src/epoch/features.ts';
import type { GovernanceSettings } from '../../packages/runtime/host/src/epoch/governance-record.ts';
import { governEpoch } from '../../packages/runtime/host/src/governance/ledger.ts';
import { withGovernance } from '../../packages/runtime/host/src/governance/requests.ts';
import { systemTime, type Time } from '../../packages/runtime/host/src/primitives/time.ts';
import { SEED } from '../seed.ts';
import { Oracle } from './oracle.ts';
import { SimulatedDataDirectory, openRealm, simulatedKeys, type Incarnation } from './machine.ts';
import { mechanismsAt, type Installed } from './mechanisms.ts';
import { SimulatedNetwork } from './network.ts';
import type { SimulatedVolume } from './volume.ts';
import { Simulation, type Conditions, type Simulated } from './simulation.ts';

/**
 * Called at each action of a node that peers or its next incarnation can observe. `about` is the message type or a
 * disk's epoch.
 */
export type Boundary = (node: NodeId, what: string, about?: string) => void;

export interface SentMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The epoch that it belongs to. */
  readonly channel: number;
  readonly bytes: Uint8Array;
}

export interface WorldOptions extends Partial<Conditions> {
  /** The installed mechanisms. The cluster is bootstrapped with the first. */
  readonly mechanisms: readonly string[];
  readonly nodes: readonly NodeId[];
  /** The default is the built-in key-value store. */
  readonly machine?: () => StateMachine;
  /** The default is weight 1 and no public key, so that the member signs no epoch certificate. */
  readonly member?: (id: NodeId) => Partial<ClusterMember>;
  /** The addresses in every node's configuration. The simulated network ignores them. */
  readonly addressOf?: (id: NodeId) => string;
  /** Overrides settings of the first mechanism. */
  readonly config?: Epoch['config'];
  /** The default is 1. */
  readonly featureVersion?: number;
  readonly store?: Epoch['store'];
  readonly governance?: Partial<GovernanceSettings>;
  readonly geometry?: Geometry;
  /** Makes the mechanisms keep as little of their logs as they can, so that a member that lags needs a snapshot. */
  readonly shortLogs?: true;
  /** The nodes that are not members at first. `join` starts them. */
  readonly joiners?: readonly NodeId[];
  /** How many times as fast as the others' the monotonic clock of a node runs. */
  readonly clockRates?: Readonly<Record<NodeId, number>>;
  /** Makes the nodes exchange progress reports, as networked nodes do. */
  readonly reporting?: true;
  /** Makes the nodes found their cluster and rejoin it, as networked nodes do. By default, they have cluster files. */
  readonly identity?: { readonly hasFiles?: boolean; readonly rejoins?: boolean; readonly refounds?: boolean };
  /** The founders that are not running at first. `join` starts them. */
  readonly late?: readonly NodeId[];
  /** Wraps the mechanism on the nodes that are Byzantine. */
  readonly faulty?: Readonly<Record<NodeId, (honest: MechanismPlugin) => MechanismPlugin>>;
}

/**
 * Starts a cluster in a new simulation, runs the scenario and stops the cluster. The same options give the same run.
 */
export async function inWorld<T>(options: WorldOptions, scenario: (world: World) => Promise<T>): Promise<Simulated<T>> {
  const installed = await mechanismsAt(options.mechanisms, options.shortLogs);
  return Simulation.run({ ...options, seed: options.seed ?? SEED }, async (simulation) => {
    const world = new World(simulation, installed, options);
    await world.start();
    const value = await scenario(world);
    await world.stop();
    return value;
  });
}

function timeAt(rate: number): Time {
  return {
    ...systemTime,
    monotonic: () => rate * systemTime.monotonic(),
    wake: (at, callback) => systemTime.wake(Math.ceil(at / rate), callback),
  };
}

/** A simulated cluster whose nodes can crash between any two effects, lose their unflushed writes and restart. */
export class World {
  readonly simulation: Simulation;
  readonly installed: Installed;
  readonly notifier = new ChangeNotifier();
  /** Sees every event of the honest nodes. */
  readonly oracle = new Oracle();
  onBoundary: Boundary = () => {};
  onEvent: (event: NodeEvent) => void = () => {};
  /** Returns what a node sends in place of a control message. */
  forge: (sent: SentMessage) => Uint8Array = ({ bytes }) => bytes;
  /** Returns whether a mechanism's message is lost although the connection stays up. */
  loses: (sent: SentMessage) => boolean = () => false;
  /** A sample of recent mechanism messages, to be replayed in later epochs. */
  readonly sentMessages: SentMessage[] = [];
  readonly #options: WorldOptions;
  readonly #network: SimulatedNetwork;
  readonly #nodes = new Map<NodeId, Node>();
  readonly #folders: Map<NodeId, SimulatedDataDirectory>;
  readonly #clusterFiles = new Map<NodeId, RememberedCluster | null>();
  readonly #forgotten = new Map<NodeId, ForgottenCluster>();
  #disks = 0;
  readonly #incarnations = new Map<NodeId, Incarnation>();
  readonly #transports = new Map<NodeId, Transport>();
  #sent = 0;

  constructor(simulation: Simulation, installed: Installed, options: WorldOptions) {
    this.simulation = simulation;
    this.installed = installed;
    this.#options = options;
    this.#network = new SimulatedNetwork(simulation);
    const ids = [...options.nodes, ...(options.joiners ?? [])];
    this.#folders = new Map(ids.map((id) => [id, this.#newFolder()]));
  }

  /** Returns a node's latest incarnation. */
  node(id: NodeId): Node {
    return this.#nodes.get(id)!;
  }

  /** Returns the epochs for which a node's data directory holds data. */
  epochsOf(id: NodeId): readonly number[] {
    return [...this.#folders.get(id)!.epochs];
  }

  droppedAt(id: NodeId): ReadonlyMap<number, readonly string[]> {
    return this.#folders.get(id)!.dropped;
  }

  volumeOf(id: NodeId): SimulatedVolume {
    return this.#folders.get(id)!.volume;
  }

  blobsOf(id: NodeId): BlobStore {
    return this.#folders.get(id)!.blobs;
  }

  /** Copies a node's log of its current epoch. The returned function puts the copy back. */
  copyLog(id: NodeId): Promise<() => void> {
    return this.#folders.get(id)!.copy(this.node(id).epoch.number);
  }

  isDead(id: NodeId): boolean {
    return this.#incarnations.get(id)!.isOver;
  }

  async start(): Promise<void> {
    const nodes = await Promise.all(
      this.#options.nodes.filter((id) => !this.#options.late?.includes(id)).map((id) => this.#load(id)),
    );
    await Promise.all(nodes.map((node) => node.run()));
  }

  /** Starts a node that waits to be made a member. */
  async join(id: NodeId): Promise<void> {
    await (await this.#load(id)).run();
  }

  /** Crashes a node: nothing more from this incarnation reaches the disk or the network. */
  kill(id: NodeId): void {
    this.simulation.note(`${id} dies`);
    this.#incarnations.get(id)!.isOver = true;
    void this.#transports.get(id)?.close();
    queueMicrotask(() => this.notifier.notify());
  }

  /** Crashes a node and replaces its disk with an empty one. A lost host takes the cluster file with it. */
  wipe(id: NodeId, lost: 'disk' | 'host' = 'disk'): void {
    this.kill(id);
    this.simulation.note(`${id} loses its ${lost}`);
    this.#folders.set(id, this.#newFolder());
    if (lost === 'host') this.#clusterFiles.delete(id);
    this.oracle.wiped(id);
  }

  /** Does what `hypersync wipe --force --forget-cluster` does. */
  forgetCluster(id: NodeId): void {
    const { clusterId, members } = this.#clusterFiles.get(id)!;
    this.wipe(id, 'host');
    this.#forgotten.set(id, { clusterId: clusterId!, members: members.map((member) => member.id) });
  }

  /** Makes this incarnation's disk full until the returned function is called. */
  fillDisk(id: NodeId): () => void {
    const incarnation = this.#incarnations.get(id)!;
    this.simulation.note(`the disk of ${id} is full`);
    incarnation.isFull = true;
    return () => void (incarnation.isFull = false);
  }

  async restart(id: NodeId): Promise<void> {
    this.kill(id);
    await this.node(id).stop({ drainMs: 0 });
    await this.simulation.take('start');
    this.oracle.startsAgain(id);
    const node = await this.#load(id);
    const incarnation = this.#incarnations.get(id)!;
    await node.run().catch((thrown: unknown) => {
      if (!incarnation.isOver) throw thrown;
    });
  }

  /** Silently partitions these nodes from the others. */
  separate(ids: readonly NodeId[]): void {
    this.simulation.note(`${ids.join(', ')} cut off`);
    for (const other of this.#options.nodes.filter((id) => !ids.includes(id)))
      for (const id of ids) this.#network.cut(id, other);
  }

  /** Silently cuts one link. */
  cut(one: NodeId, other: NodeId): void {
    this.#network.cut(one, other);
  }

  /** Limits the rate of each bulk lane to a node. */
  throttle(id: NodeId, bytesPerMs: number): void {
    this.#network.bulkRates.set(id, bytesPerMs);
  }

  reportCongestion(members: readonly NodeId[]): void {
    this.#network.reportCongestion(members);
  }

  heal(): void {
    this.simulation.note('the network heals');
    this.#network.heal();
  }

  /** Replays an old message as if it belonged to the given epoch. */
  replayMessage({ from, to, bytes }: SentMessage, channel: number): void {
    this.#transports.get(from)!.send(to, channel, bytes, 'control');
  }

  /** Sends the migration request to as many nodes as must authorize it. */
  async migrate(target: MigrationTarget, options: Parameters<Migration['start']>[1]): Promise<void> {
    const nodes = this.#options.nodes.map((id) => this.node(id));
    const [{ descriptor, epoch }] = nodes as [Node];
    const asked = nodes.slice(0, requiredAuthorizers(descriptor, epoch.members, epoch.config));
    await Promise.all(asked.map((node) => node.migration.start(target, options)));
  }

  /** Throws `broken`, with every node's status, unless `condition` holds within the simulated time limit. */
  async waitFor(condition: () => boolean, withinMs: number, broken: string): Promise<void> {
    if (await this.notifier.until(condition, withinMs)) return;
    const lines = [...this.#nodes].map(async ([id, node]) => {
      if (!node.isMember) return `\n${id}: ${node.unreadiness?.message}`;
      const status = await node.status().catch((error: Error) => error.message);
      const where = this.isDead(id) ? 'dead' : `epoch ${node.epoch.number}, ${node.migration.phase}`;
      return `\n${id}: ${where}, ${JSON.stringify(status)}`;
    });
    throw new Error(`${broken} within ${withinMs} ms${(await Promise.all(lines)).join('')}`);
  }

  async stop(): Promise<void> {
    this.onBoundary = () => {};
    await Promise.all([...this.#nodes.values()].map((node) => node.stop({ drainMs: 0 })));
  }

  async #load(id: NodeId): Promise<Node> {
    const { mechanisms, nodes, machine = () => new KeyValue(), member, faulty, reporting } = this.#options;
    const { simulation } = this;
    const { host, plugins } = this.installed;
    const incarnation: Incarnation = {
      isOver: false,
      isFull: false,
      step: (what, about) => this.#step(id, incarnation, what, about),
    };
    this.#incarnations.set(id, incarnation);
    const members = nodes.map((one) => ({ id: one, address: '', weight: 1, publicKey: '', ...member?.(one) }));
    const mechanism = mechanisms[0]!;
    const config = { ...(host.plugin(mechanism).entry.config as Epoch['config']), ...this.#options.config };
    const { featureVersion = 1, store, geometry } = this.#options;
    const epoch = { number: 1, mechanism, config, members, ...nextFeatures(null, { featureVersion, store }) };
    const { descriptor } = host.plugin(mechanism);
    const first = governEpoch(withGovernance(epoch, descriptor, null, this.#options.governance), descriptor, null);
    const node = new Node(
      {
        self: id,
        bootstrap: { ...first, transferred: { kind: 'nothing' } },
        joins: !nodes.includes(id),
        ...(this.#options.identity && { identity: this.#identityOf(id, incarnation) }),
        plugin: (wanted) => host.plugin(wanted),
        admit: () => {},
        openRealm: (plugin) => openRealm(simulation, plugins.get(plugin.id)!, faulty?.[id]),
        storage: await this.#folders.get(id)!.open(incarnation),
        addressOf: this.#options.addressOf ?? (() => ''),
        network: async (handlers) => this.#noticed(incarnation, this.#network.open(id, handlers)),
        keys: () => simulatedKeys(simulation),
        machine: machine(),
        ...(geometry && { geometry }),
        time: timeAt(this.#options.clockRates?.[id] ?? 1),
        random: { bytes: (length) => Uint8Array.from({ length }, () => simulation.random.nextInt(256)) },
        autoRestart: true,
        ...(reporting && { reporting: { runtimeVersion: host.runtimeVersion, address: '' } }),
        // An epoch that a node enters as it crashes is durable, so its event counts.
        onEvent: (event) => void ((incarnation.isOver && event.type !== 'epoch') || this.#saw(event)),
      },
      new EventStream(1),
      this.notifier,
    );
    await node.load();
    this.#nodes.set(id, node);
    return node;
  }

  #newFolder(): SimulatedDataDirectory {
    this.#disks++;
    return new SimulatedDataDirectory(this.simulation, String(this.#disks).padStart(32, '0'));
  }

  #identityOf(id: NodeId, incarnation: Incarnation): IdentitySettings {
    const { hasFiles = true, rejoins = true, refounds = true } = this.#options.identity!;
    const write = async (cluster: RememberedCluster | null) => {
      await this.simulation.take('disk');
      incarnation.step('before it writes its cluster file');
      if (!incarnation.isOver) this.#clusterFiles.set(id, cluster);
    };
    const forgotten = this.#forgotten.get(id) ?? null;
    const file = { found: this.#clusterFiles.get(id) ?? null, forgotten, isWritable: true, write };
    return { clusterFile: hasFiles ? file : NO_CLUSTER_FILE, rejoins, refounds, listensFirst: false };
  }

  #step(id: NodeId, incarnation: Incarnation, what: string, about?: string, sent?: SentMessage): void {
    if (incarnation.isOver) return;
    const more = sent && (() => this.#describe(sent));
    this.simulation.note(`${id} ${what}${about === undefined ? '' : ` (${about})`}`, sent?.bytes, more);
    this.onBoundary(id, what, about);
    // Nodes do not notify after dropping an epoch.
    if (what.startsWith('after it dropped')) this.notifier.notify();
  }

  #describe({ channel, bytes }: SentMessage): string {
    const mechanism = this.oracle.mechanismOf(channel);
    return mechanism === undefined ? '' : this.installed.plugins.get(mechanism)!.describeMessage(bytes);
  }

  #saw(event: NodeEvent): void {
    const { simulation } = this;
    if (event.type !== 'decision') simulation.note(`${event.node}: ${describeEvent(event).text}`);
    else simulation.note(`${event.node} decides ${JSON.stringify(event.decision.position)}`, event.decision.value);
    this.#check(() => {
      if (this.#options.faulty?.[event.node] === undefined) this.oracle.saw(event);
      this.onEvent(event);
    });
  }

  #check(invariant: () => void): void {
    try {
      invariant();
    } catch (thrown) {
      this.simulation.fail(thrown);
    }
  }

  #noticed(incarnation: Incarnation, transport: Transport): Transport {
    const from = transport.self;
    this.#transports.set(from, transport);
    if (incarnation.isOver) void transport.close();
    return {
      ...transport,
      send: (to, channel, bytes, lane) => {
        const sent = { from, to, channel, bytes };
        if (channel === PEER_CHANNEL) this.#step(from, incarnation, `tells ${to}`, decodePeerMessage(bytes)?.t, sent);
        else {
          this.#step(from, incarnation, `sends to ${to}`, `epoch ${channel}`, sent);
          this.#keep(sent);
          if (!incarnation.isOver) this.#check(() => this.oracle.voted(from, channel));
          if (this.loses(sent)) return true;
        }
        return (
          !incarnation.isOver && transport.send(to, channel, channel === PEER_CHANNEL ? this.forge(sent) : bytes, lane)
        );
      },
    };
  }

  #keep(sent: SentMessage): void {
    if (this.#sent++ % 17 !== 0) return;
    this.sentMessages.push({ ...sent, bytes: sent.bytes.slice() });
    if (this.sentMessages.length > 400) this.sentMessages.splice(0, 100);
  }
}
