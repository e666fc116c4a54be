import { HyperSyncError, type Random } from '@hypersync/base';
import { planFor, type MemoryPlan } from '@hypersync/base/memory-plan';
import type { MechanismPlugin, NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import { KeyValue, type BlobStore, type Geometry, type StateMachine } from '@hypersync/state';
import { NO_CLUSTER_FILE, type RememberedCluster } from '../../packages/runtime/host/src/datadir/cluster-file.ts';
import { isLogLost } from '../../packages/runtime/host/src/datadir/recovery-steps.ts';
import { canReadmit } from '../../packages/runtime/host/src/datadir/set-aside.ts';
import {
  FEATURE_VERSION,
  type ClusterMember,
  type Epoch,
  type Genesis,
} from '../../packages/runtime/host/src/epoch/epoch.ts';
import { firstRecord } from '../../packages/runtime/host/src/epoch/first-epoch.ts';
import type { GovernanceSettings } from '../../packages/runtime/host/src/epoch/governance-record.ts';
import type { NodeEvent } from '../../packages/runtime/host/src/epoch/node-event.ts';
import { atOldVersion, isOldEpoch } from '../../packages/runtime/host/src/epoch/old-rules.ts';
import { decodePeerMessage, PEER_CHANNEL } from '../../packages/runtime/host/src/epoch/peer-messages.ts';
import { governEpoch } from '../../packages/runtime/host/src/governance/ledger.ts';
import { withGovernance } from '../../packages/runtime/host/src/governance/requests.ts';
import type { IdentitySettings } from '../../packages/runtime/host/src/lifecycle/settings.ts';
import { requiredAuthorizers } from '../../packages/runtime/host/src/migration/compatibility.ts';
import type { Migration, MigrationTarget } from '../../packages/runtime/host/src/migration/coordinator.ts';
import { admission } from '../../packages/runtime/host/src/node/bootstrap.ts';
import { Node } from '../../packages/runtime/host/src/node/node.ts';
import { requireFeatureSupport } from '../../packages/runtime/host/src/node/plugin-support.ts';
import { Raise } from '../../packages/runtime/host/src/old-epochs/raise.ts';
import { EventStream } from '../../packages/runtime/host/src/primitives/event-stream.ts';
import { ChangeNotifier } from '../../packages/runtime/host/src/primitives/notifier.ts';
import { systemTime, type Time } from '../../packages/runtime/host/src/primitives/time.ts';
import { salvageFor, type Departure } from '../../packages/runtime/host/src/recovery/leave-mechanism.ts';
import { recoveredMembers, type MemberChoice } from '../../packages/runtime/host/src/recovery/recovered-members.ts';
import { beginRecovered } from '../../packages/runtime/host/src/recovery/salvage.ts';
import { describeEvent } from '../../packages/runtime/host/src/telemetry/event-texts.ts';
import { SEED } from '../seed.ts';
import { SimulatedDataDirectory, type NodeRun } from './data-directory.ts';
import type { HostFiles, NodeFile, SimulatedHost } from './host.ts';
import { openRealm, simulatedKeys } from './machine.ts';
import { mechanismsAt, type Installed, type Tuning } from './mechanisms.ts';
import { followApplication } from '../../packages/runtime/host/src/service/follow-application.ts';
import { SimulatedNetwork } from './network.ts';
import { actAsEarlierRelease } from './old-epochs.ts';
import { Oracle } from './oracle.ts';
import { Simulation, type Conditions, type Simulated } from './simulation.ts';
import type { SimulatedVolume } from './volume.ts';

/**
 * Called at each action of a node that peers or its next run can observe. `about` is the message type or a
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

export const AMPLE_PLAN: MemoryPlan = planFor(16 * 2 ** 30, 4 * 2 ** 30);

export interface WorldOptions extends Partial<Conditions>, Tuning {
  /** The installed mechanisms. The cluster is bootstrapped with the first. */
  readonly mechanisms: readonly string[];
  readonly nodes: readonly NodeId[];
  /** The default is the built-in key-value store. */
  readonly machine?: (host: string) => StateMachine;
  /** The default is weight 1 and no public key, so that the member signs no epoch certificate. */
  readonly member?: (id: NodeId) => Partial<ClusterMember>;
  /** A public key that matches no node's signing key. Every other key matches that of any node. */
  readonly wrongKey?: string;
  /** The addresses in every node's configuration. The simulated network ignores them. */
  readonly addressOf?: (id: NodeId) => string;
  /** Overrides settings of the first mechanism. */
  readonly config?: Epoch['config'];
  /** The default is the newest. At an old version, each node acts as an earlier release until `World.upgrade`. */
  readonly featureVersion?: number;
  readonly store?: Epoch['store'];
  readonly governance?: Partial<GovernanceSettings>;
  readonly geometry?: Geometry;
  /** The nodes that are not members at first. `join` starts them. */
  readonly joiners?: readonly NodeId[];
  /** How many times as fast as the others' the monotonic clock of a node runs. */
  readonly clockRates?: Readonly<Record<NodeId, number>>;
  /** Returns the memory plan with which a host starts. By default, memory is plentiful on every machine. */
  readonly planOf?: (host: string) => MemoryPlan;
  /** Makes the nodes exchange progress reports, as networked nodes do. */
  readonly reporting?: true;
  /** Makes the nodes found their cluster and rejoin it, as networked nodes do. By default, they have cluster files. */
  readonly identity?: Partial<Omit<IdentitySettings, 'clusterFile'>> & { readonly hasFiles?: boolean };
  /** Makes the nodes check the sizes and keys of epochs, as networked nodes do. */
  readonly checksLimits?: true;
  /** The founders that are not running at first. `join` starts them. */
  readonly late?: readonly NodeId[];
  /** Wraps the mechanism on the nodes that are Byzantine. */
  readonly faulty?: Readonly<Record<NodeId, (honest: MechanismPlugin) => MechanismPlugin>>;
}

/**
 * Starts a cluster in a new simulation, runs the scenario and stops the cluster. The same options give the same run.
 */
export async function inWorld<T>(options: WorldOptions, scenario: (world: World) => Promise<T>): Promise<Simulated<T>> {
  const installed = await mechanismsAt(options.mechanisms, options);
  return Simulation.run({ ...options, seed: options.seed ?? SEED }, async (simulation) => {
    const world = new World(simulation, installed, options);
    await world.start();
    const value = await scenario(world);
    await world.stop();
    return value;
  });
}

/** Wakes the waiters of one node and those of the test. As in separate processes, no node wakes those of another. */
class NodeNotifier extends ChangeNotifier {
  readonly #test: ChangeNotifier;

  constructor(test: ChangeNotifier) {
    super();
    this.#test = test;
  }

  override notify(): void {
    super.notify();
    this.#test.notify();
  }
}

/** The type of control message that each first byte stands for. */
const TYPES: (string | undefined)[] = [];
const typeOf = (bytes: Uint8Array): string | undefined => (TYPES[bytes[0]!] ??= decodePeerMessage(bytes)?.t);

function timeAt(rate: number): Time {
  return {
    ...systemTime,
    monotonic: () => rate * systemTime.monotonic(),
    wake: (at, callback) => systemTime.wake(Math.ceil(at / rate), callback),
  };
}

/**
 * A simulated cluster whose nodes can crash between any two effects, lose their unflushed writes and restart. Its
 * methods take the name of a host, which is the ID of its node unless the host is a clone.
 */
export class World {
  readonly simulation: Simulation;
  readonly installed: Installed;
  readonly notifier = new ChangeNotifier();
  /** Sees every event of the honest nodes. */
  readonly oracle = new Oracle();
  onBoundary: Boundary = () => {};
  /** Returns whether the oracle judges a host. One that belongs to another cluster breaks its rules by design. */
  isJudged: (host: string) => boolean = () => true;
  onEvent: (event: NodeEvent, host: string) => void = () => {};
  /** Returns what a node sends in place of a control message. */
  forge: (sent: SentMessage) => Uint8Array = ({ bytes }) => bytes;
  /** Returns whether a mechanism's message is lost although the connection stays up. */
  loses: (sent: SentMessage) => boolean = () => false;
  /** A sample of recent mechanism messages, to be replayed in later epochs. */
  readonly sentMessages: SentMessage[] = [];
  /** The hosts that have been upgraded in an old epoch, each with the last backup that it has saved. */
  readonly upgraded = new Map<string, SimulatedDataDirectory | null>();
  readonly network: SimulatedNetwork;
  readonly #options: WorldOptions;
  readonly #hosts = new Map<string, SimulatedHost>();
  readonly #random: Random;
  #disks = 0;
  #sent = 0;

  constructor(simulation: Simulation, installed: Installed, options: WorldOptions) {
    this.simulation = simulation;
    this.installed = installed;
    this.#options = options;
    this.#random = { bytes: (length) => Uint8Array.from({ length }, () => simulation.random.nextInt(256)) };
    this.network = new SimulatedNetwork(simulation, this.#random, options.realDurations !== true);
    const { nodes: peers, joiners = [], mechanisms } = options;
    for (const id of [...peers, ...joiners])
      this.addHost(id, this.blankFiles({ id, peers, mechanism: mechanisms[0]!, joins: !peers.includes(id) }));
  }

  get hosts(): readonly SimulatedHost[] {
    return [...this.#hosts.values()];
  }

  host(name: string): SimulatedHost {
    return this.#hosts.get(name)!;
  }

  installedAt(name: string): Installed {
    return this.#hosts.get(name)?.installed ?? this.installed;
  }

  /** Adds a host that is not running yet. */
  addHost(name: string, files: HostFiles): void {
    this.#hosts.set(name, { ...files, name });
  }

  /** Returns the files of a host that has never run. */
  blankFiles(file: NodeFile): HostFiles {
    const directory = new SimulatedDataDirectory(this.simulation, this.#newStorageId());
    return { file, directory, clusterFile: null, forgotten: null };
  }

  /** Returns a node's latest run. */
  node(id: NodeId): Node {
    return this.#hosts.get(id)?.node as Node;
  }

  /** Returns how an epoch lists a node. */
  member(id: NodeId): ClusterMember {
    return { id, address: '', weight: 1, publicKey: '', ...this.#options.member?.(id) };
  }

  /** Returns the epochs for which a node's data directory holds data. */
  epochsOf(id: NodeId): readonly number[] {
    return this.host(id).directory.epochs;
  }

  droppedAt(id: NodeId): ReadonlyMap<number, readonly string[]> {
    return this.host(id).directory.dropped;
  }

  volumeOf(id: NodeId): SimulatedVolume {
    return this.host(id).directory.volume;
  }

  blobsOf(id: NodeId): BlobStore {
    return this.host(id).directory.blobs;
  }

  /** Copies a node's log of its current epoch. The returned function puts the copy back. */
  async copyLog(id: NodeId): Promise<() => void> {
    return this.host(id).directory.copyLog(this.node(id).epoch.number);
  }

  isDead(id: NodeId): boolean {
    return this.host(id).nodeRun?.isOver ?? true;
  }

  async start(): Promise<void> {
    const nodes = await Promise.all(
      this.#options.nodes.filter((id) => !this.#options.late?.includes(id)).map((id) => this.#load(this.host(id))),
    );
    await Promise.all(nodes.map((node) => node.run()));
  }

  /** Starts a node that waits to be made a member. */
  async join(id: NodeId): Promise<void> {
    await (await this.#load(this.host(id))).run();
  }

  /** Crashes a node: nothing more from this run reaches the disk or the network. */
  kill(id: NodeId): void {
    this.simulation.note(`${id} dies`);
    const { nodeRun, transport } = this.host(id);
    if (nodeRun !== undefined) nodeRun.isOver = true;
    void transport?.close();
    queueMicrotask(() => this.notifier.notify());
  }

  /** Crashes a node and replaces its disk with an empty one. A lost host takes the cluster file with it. */
  wipe(id: NodeId, lost: 'disk' | 'host' = 'disk'): void {
    this.kill(id);
    this.simulation.note(`${id} loses its ${lost}`);
    const host = this.host(id);
    host.directory = this.blankFiles(host.file).directory;
    if (lost === 'host') host.clusterFile = null;
    this.oracle.wiped(id);
  }

  /** Does what `hypersync wipe --force --forget-cluster` does. */
  forgetCluster(id: NodeId): void {
    const host = this.host(id);
    const { clusterId = null, members = [] } = host.clusterFile ?? {};
    this.wipe(id, 'host');
    if (clusterId !== null) host.forgotten = { clusterId, members: members.map((member) => member.id) };
  }

  /** Makes a disk full until the returned function is called. */
  fillDisk(id: NodeId): () => void {
    const { directory } = this.host(id);
    this.simulation.note(`the disk of ${id} is full`);
    directory.isFull = true;
    return () => void (directory.isFull = false);
  }

  /** Crashes a node and starts it again. Like `createNode`, it sets a damaged log aside if the node can rejoin. */
  async restart(id: NodeId): Promise<void> {
    const host = this.host(id);
    this.kill(id);
    const nodeRun = this.#newRun(host);
    await host.node?.stop({ drainMs: 0 });
    await this.simulation.take('start');
    this.oracle.startsAgain(id);
    try {
      if (!nodeRun.isOver) await (await this.#load(host, nodeRun)).run();
    } catch (thrown) {
      if (nodeRun.isOver) return;
      this.kill(id);
      await nodeRun.node?.stop({ drainMs: 0 });
      if (host.nodeRun !== nodeRun) return;
      const { latest, exclusion } = host.directory;
      if (!isLogLost(thrown) || exclusion !== null || !canReadmit(latest!.genesis.epoch)) throw thrown;
      this.simulation.note(`${id} sets its damaged log aside`);
      host.directory = await host.directory.withEpochsSetAside(this.#newStorageId());
      this.oracle.wiped(id);
      await this.restart(id);
    }
  }

  /** Restarts a node of an old epoch with this release. */
  upgrade(id: NodeId): Promise<void> {
    this.upgraded.set(id, null);
    return this.restart(id);
  }

  /** Does what `hypersync recover --force-new-cluster` does on a stopped node. */
  async recover(id: NodeId, choice: MemberChoice = 'last-epoch', departure?: Departure): Promise<Epoch> {
    const { directory, file } = this.host(id);
    const { host, plugins } = this.installedAt(id);
    const storage = await directory.open({ isOver: false, step: () => {} });
    const realms = { open: (plugin: { readonly id: string }) => openRealm(this.simulation, plugins.get(plugin.id)!) };
    const deps = {
      host,
      self: file.id,
      machine: this.#options.machine?.(id) ?? new KeyValue(),
      plan: this.#planOf(id),
      realms,
      random: this.#random,
    };
    const { last: salvaged, next } = await salvageFor(departure)(directory.latest!, storage, deps);
    const own = this.member(file.id);
    const peers = file.peers.filter((peer) => peer !== file.id).map((peer) => this.member(peer));
    // A real node derives its public key from its signing key, which a simulated one lacks.
    const members = recoveredMembers(salvaged, { nodeId: own.id, weight: own.weight, peers }, choice).map((member) =>
      member.id === own.id ? { ...member, publicKey: own.publicKey } : member,
    );
    const bootstrap = { ...next, members };
    return beginRecovered(salvaged, { storage, bootstrap, self: file.id }, this.#random);
  }

  /** Cuts the links between these nodes and the other founders. */
  separate(ids: readonly NodeId[]): void {
    this.simulation.note(`${ids.join(', ')} cut off`);
    for (const other of this.#options.nodes.filter((id) => !ids.includes(id)))
      for (const id of ids) this.cut(id, other);
  }

  /** Resets the connection between two nodes, and every later one. */
  cut(one: NodeId, other: NodeId): void {
    this.network.impair(one, other, 'reset');
    this.network.impair(other, one, 'reset');
  }

  /** Limits the rate of each bulk lane to a node. */
  throttle(id: NodeId, bytesPerMs: number): void {
    this.network.bulkRates.set(id, bytesPerMs);
  }

  reportCongestion(members: readonly NodeId[]): void {
    this.network.reportCongestion(members);
  }

  heal(): void {
    this.simulation.note('the network heals');
    this.network.heal();
  }

  /** Replays an old message as if it belonged to the given epoch. */
  replayMessage({ from, to, bytes }: SentMessage, channel: number): void {
    this.host(from).transport!.send(to, channel, bytes, 'control');
  }

  /** Sends the migration request to as many nodes as must authorize it. */
  async migrate(target: MigrationTarget, options: Parameters<Migration['start']>[1]): Promise<void> {
    const nodes = this.#options.nodes.map((id) => this.node(id));
    const [{ descriptor, epoch }] = nodes as [Node];
    const asked = nodes.slice(0, requiredAuthorizers(descriptor, epoch));
    await Promise.all(asked.map((node) => node.migration.start(target, options)));
  }

  /** Throws `broken`, with every node's status, unless `condition` holds within the simulated time limit. */
  async waitFor(condition: () => boolean, withinMs: number, broken: string): Promise<void> {
    if (await this.notifier.until(condition, withinMs)) return;
    const lines = this.hosts.map(async ({ name: id, node }) => {
      if (node === undefined) return '';
      if (!node.isMember) return `\n${id}: ${node.unreadiness?.message}`;
      const status = await node.status().catch((error: Error) => error.message);
      const where = this.isDead(id) ? 'dead' : `epoch ${node.epoch.number}, ${node.migration.phase}`;
      return `\n${id}: ${where}, ${JSON.stringify(status)}`;
    });
    throw new Error(`${broken} within ${withinMs} ms${(await Promise.all(lines)).join('')}`);
  }

  async stop(): Promise<void> {
    this.onBoundary = () => {};
    await Promise.all(this.hosts.map(async ({ node }) => node?.stop({ drainMs: 0 })));
  }

  #planOf(host: string): MemoryPlan {
    return this.#options.planOf?.(host) ?? AMPLE_PLAN;
  }

  #newRun(host: SimulatedHost): NodeRun {
    const nodeRun: NodeRun = {
      isOver: false,
      step: (what, about) => this.#step(host.name, nodeRun, what, about),
    };
    host.nodeRun = nodeRun;
    return nodeRun;
  }

  async #load(host: SimulatedHost, nodeRun = this.#newRun(host)): Promise<Node> {
    const { faulty, reporting, geometry, wrongKey } = this.#options;
    const { simulation } = this;
    const { name, file, directory } = host;
    const installed = this.installedAt(name);
    const machine = this.#options.machine?.(name) ?? new KeyValue();
    const { epoch, ledger } = directory.latest?.genesis ?? this.firstEpoch(file, machine);
    const raising = new DisposableStack();
    const node = new Node(
      {
        self: file.id,
        bootstrap: { epoch, ledger, transferred: { kind: 'nothing' } },
        joins: file.joins,
        ...(this.#options.identity && { identity: this.#identityOf(host, nodeRun) }),
        plugin: (wanted) => installed.host.plugin(wanted),
        admit: this.#options.checksLimits
          ? admission(installed.host)
          : (next) => requireFeatureSupport(installed.host, next),
        openRealm: (plugin) => openRealm(simulation, installed.plugins.get(plugin.id)!, faulty?.[name]),
        storage: await directory.open(nodeRun),
        addressOf: this.#options.addressOf ?? (() => ''),
        configuredPeers: file.peers,
        network: async (handlers) => {
          // A process that was killed as it loaded must not take the address of its successor.
          if (nodeRun.isOver) throw new HyperSyncError('HS-2021', 'The machine is off.');
          host.transport = this.network.open(name, file.id, handlers);
          return this.#noticed(name, nodeRun, host.transport);
        },
        keys: (members) => simulatedKeys(simulation, members, wrongKey),
        machine,
        plan: this.#planOf(name),
        ...(geometry && { geometry }),
        time: timeAt(this.#options.clockRates?.[name] ?? 1),
        random: this.#random,
        autoRestart: true,
        release: async () => raising.dispose(),
        ...(reporting && { reporting: { runtimeVersion: installed.host.runtimeVersion, address: '' } }),
        // An epoch that a node enters as it crashes is durable, so its event counts.
        onEvent: (event) => {
          if (!(nodeRun.isOver && event.type !== 'epoch')) this.#saw(event, name);
        },
      },
      new EventStream(1),
      new NodeNotifier(this.notifier),
    );
    if (isOldEpoch(epoch) && !this.upgraded.has(name)) actAsEarlierRelease(node);
    else if (isOldEpoch(epoch)) raising.use(new Raise(node, () => this.#saveBackup(host, nodeRun)));
    if (reporting && !(machine instanceof KeyValue)) raising.use(followApplication(node, machine));
    await node.load().catch(async (thrown: unknown) => {
      await node.stop({ drainMs: 0 });
      throw thrown;
    });
    host.node = nodeRun.node = node;
    return node;
  }

  async #saveBackup({ name, directory }: SimulatedHost, nodeRun: NodeRun): Promise<string> {
    nodeRun.step('before it saves a backup');
    if (directory.isFull) throw new HyperSyncError('HS-2027', 'No space is left.');
    if (!nodeRun.isOver) this.upgraded.set(name, await directory.copy());
    return 'before-raise';
  }

  /** Returns the epoch that a node founds from its configuration. */
  firstEpoch(
    { id, peers, mechanism }: NodeFile,
    machine = this.#options.machine?.(id),
  ): Pick<Genesis, 'epoch' | 'ledger'> {
    const { featureVersion = FEATURE_VERSION, store, governance, mechanisms } = this.#options;
    const plugin = this.installedAt(id).host.plugin(mechanism);
    const config = mechanism === mechanisms[0] ? this.#options.config : {};
    const members = peers.map((peer) => this.member(peer));
    const isOld = isOldEpoch({ featureVersion });
    const first = firstRecord(plugin, members, isOld ? { config, store } : { config, store, featureVersion, machine });
    const epoch = isOld ? atOldVersion(first, featureVersion) : first;
    return governEpoch(withGovernance(epoch, plugin.descriptor, null, governance), plugin.descriptor, null);
  }

  #newStorageId(): string {
    return String(++this.#disks).padStart(32, '0');
  }

  #identityOf(host: SimulatedHost, nodeRun: NodeRun): IdentitySettings {
    const { hasFiles = true, rejoins = true, listensFirst = false } = this.#options.identity!;
    const write = async (cluster: RememberedCluster | null) => {
      await this.simulation.take('disk');
      nodeRun.step('before it writes its cluster file');
      if (!nodeRun.isOver) host.clusterFile = cluster;
    };
    const file = { found: host.clusterFile, forgotten: host.forgotten, isWritable: true, write };
    return { clusterFile: hasFiles ? file : NO_CLUSTER_FILE, rejoins, listensFirst };
  }

  #step(id: NodeId, nodeRun: NodeRun, what: string, about?: string, sent?: SentMessage): void {
    if (nodeRun.isOver) return;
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

  #saw(event: NodeEvent, host: string): void {
    const { simulation } = this;
    if (event.type !== 'decision') simulation.note(`${host}: ${describeEvent(event).text}`);
    else simulation.note(`${host} decides ${JSON.stringify(event.decision.position)}`, event.decision.value);
    this.#check(() => {
      if (this.#options.faulty?.[host] === undefined && this.isJudged(host)) this.oracle.saw(event);
    });
    this.#check(() => this.onEvent(event, host));
  }

  #check(invariant: () => void): void {
    try {
      invariant();
    } catch (thrown) {
      this.simulation.fail(thrown);
    }
  }

  #noticed(from: string, nodeRun: NodeRun, transport: Transport): Transport {
    return {
      ...transport,
      send: (to, channel, bytes, lane) => {
        const sent = { from, to, channel, bytes };
        if (channel === PEER_CHANNEL) this.#step(from, nodeRun, `tells ${to}`, typeOf(bytes), sent);
        else {
          this.#step(from, nodeRun, `sends to ${to}`, `epoch ${channel}`, sent);
          this.#keep(sent);
          if (!nodeRun.isOver && this.isJudged(from)) this.#check(() => this.oracle.voted(from, channel));
          if (this.loses(sent)) return true;
        }
        return (
          !nodeRun.isOver && transport.send(to, channel, channel === PEER_CHANNEL ? this.forge(sent) : bytes, lane)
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
