import { errorFrom, systemRandom, type HyperSyncError, type Random } from '@hypersync/base';
import { openTransport, type Credentials, type DiscoverySource, type GrpcTransport } from '@hypersync/network';
import { claimForMachine, durableStorage, lockDataFolder } from './datadir/durable-storage.ts';
import { keyRingFrom } from './driver/key-ring.ts';
import type { Epoch } from './epoch/epoch.ts';
import type { NodeEvent } from './epoch/node-event.ts';
import type { NodeParts } from './lifecycle/deps.ts';
import { admission, membersOf, signingKeyOf, type Founders } from './node/bootstrap.ts';
import { Node } from './node/node.ts';
import { plainConfig } from './plugins/config.ts';
import type { Host } from './plugins/host.ts';
import { realmSource } from './plugins/realms.ts';
import { EventStream } from './primitives/event-stream.ts';
import { News } from './primitives/notifier.ts';
import { systemTime, type Time } from './primitives/time.ts';
import { recoverNode } from './recovery/recover-node.ts';
import { recorderIn } from './replay/replay-node.ts';
import type { Patience } from './requests/retry.ts';
import { DEFAULT_LIMITS, type PluginLimits } from './sandbox/plugin-worker.ts';
import { KeyValue } from './state/key-value.ts';
import type { StateMachine } from './state/state-machine.ts';
import type { Traces } from './telemetry/traces.ts';

export interface CreateNodeOptions extends Founders {
  readonly host: Host;
  /** `host:port` to listen on for peers. */
  readonly bindAddress: string;
  /** Where the addresses of members are looked up, before those in `peers`. It never says who is a member. */
  readonly discovery?: DiscoverySource;
  /** A newcomer to a running cluster: founds nothing, but waits until its peers take it in (`Migration` with other members). */
  readonly joins?: boolean;
  /** What the cluster is founded with; a running one changes it by migration. */
  readonly mechanism: string;
  /** Over the defaults of the mechanism and tier. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** A folder of this node alone: locked from `start` to `stop`. */
  readonly dataDir: string;
  /** @internal The caller holds `lockDataFolder`, for files of its own that it opens before the node starts. */
  readonly holdsLock?: boolean;
  /** Mutual TLS; `null` is plain text, for loopback only. */
  readonly credentials: Credentials | null;
  /** What members have in common and other clusters have not; default `hypersync`. */
  readonly clusterName?: string;
  /** How far this machine's clock may be off, milliseconds; default 100. */
  readonly clockErrorMs?: number;
  readonly heartbeatIntervalMs?: number;
  readonly suspectThreshold?: number;
  /** Keeps the newest of what the mechanism is asked beside its log, for `replayRecord`. */
  readonly record?: boolean;
  /** How long calls wait that name no time; default 10 seconds, once. */
  readonly patience?: Patience;
  readonly limits?: Partial<PluginLimits>;
  readonly eventBuffer?: number;
  /** Is told of every event first, at once and in order, from the node's first moment; must be quick, and not throw. */
  readonly witness?: (event: NodeEvent) => void;
  readonly random?: Random;
  /** Tells a collector how long requests took. */
  readonly traces?: Traces;
}

/** A node before it starts: the moment to register an application's state machine. */
export interface NewNode {
  /** In place of the built-in keys and values. The same on every member, from the cluster's first day on. */
  registerStateMachine(machine: StateMachine): void;
  /** Listens, goes on from what is durable, or founds the cluster with its peers. */
  start(): Promise<Node>;
  /**
   * Before `start`, once, when the majority is gone for good: what this node has, as its state machine makes it, begins a later epoch with
   * `peers` as the other members. Nothing can start on the data folder meanwhile, and the audit log in it is told. Throws as `start`, HS-2050 for an empty folder,
   * HS-2053 for a mechanism where one member cannot speak for all; then the epochs are as they were.
   */
  recover(): Promise<Epoch>;
  /** Once started: for connections from now on; those that are open stay. Throws HS-2202, and then nothing has changed. */
  reload(credentials: Credentials): void;
  /** Who was refused as a peer, by code: as `GrpcTransport.refusals`. */
  refusals(): ReturnType<GrpcTransport['refusals']>;
}

/**
 * One member of a cluster of machines. Throws HS-2012 to HS-2016 for what this installation or the mechanism does not allow,
 * HS-2026 for a data folder that is in use, HS-2051 for one of another node or state machine, HS-22xx when it cannot listen.
 */
export function createNode(options: CreateNodeOptions): NewNode {
  let machine: StateMachine = new KeyValue();
  let transport: GrpcTransport | null = null;
  return {
    registerStateMachine: (own) => void (machine = own),
    async start() {
      const lock = new DisposableStack();
      if (options.holdsLock !== true) lock.defer(await lockDataFolder(options.dataDir));
      const release = (): void => lock.dispose();
      try {
        return await start(options, machine, { release, onTransport: (opened) => void (transport = opened) });
      } catch (thrown) {
        release();
        throw thrown;
      }
    },
    recover: async () => (await recoverNode(options, machine)).epoch,
    reload: (credentials) => transport?.reload(credentials),
    refusals: () => transport?.refusals() ?? new Map(),
  };
}

async function start(
  options: CreateNodeOptions,
  machine: StateMachine,
  { release, onTransport }: { readonly release: () => void; readonly onTransport: (transport: GrpcTransport) => void },
): Promise<Node> {
  const { host, nodeId: self, random = systemRandom } = options;
  const signingKey = signingKeyOf(options);
  const addresses = new Map(options.peers.map(({ id, address }) => [id, address]));
  const realms = realmSource(host.parts, { ...DEFAULT_LIMITS, ...options.limits }, 'per-node');
  const admit = admission(host);
  const storage = await durableStorage(options.dataDir, self, {
    random,
    onCut: (cut) => node.emit({ type: 'log-cut', node: self, ...cut }),
  });
  // What the cluster was founded with may be uninstalled long since.
  const latest = await storage.latest();
  const epoch = latest?.beginning.epoch ?? foundingEpoch(options);
  admit(epoch, latest === null ? epoch.members.length : null);
  await claimForMachine(options.dataDir, machine, latest === null);
  const node: Node = new Node(
    {
      self,
      founding: { epoch, carried: { kind: 'nothing' } },
      joins: options.joins ?? false,
      plugin: (mechanism) => host.plugin(mechanism),
      admit,
      openRealm: realms.open,
      ...(options.record === true ? { record: recorderIn(options.dataDir) } : {}),
      storage,
      release,
      addressOf: (id) => addresses.get(id) ?? null,
      network: networkOf(options, (event) => node.emit(event), onTransport),
      keys: (members) => keyRingFrom(self, signingKey, members),
      machine,
      time: timeWithin(options.clockErrorMs ?? 100),
      random,
      ...(options.witness === undefined ? {} : { witness: options.witness }),
      heals: true,
      ...(options.patience === undefined ? {} : { patience: options.patience }),
      ...(options.traces === undefined ? {} : { traces: options.traces }),
    },
    new EventStream(options.eventBuffer ?? 10_000),
    new News(),
  );
  try {
    await node.start();
    return node;
  } catch (thrown) {
    // A worker or a listener that stays would keep the process alive, and nobody would start it again.
    await node.stop({ drainMs: 0 });
    await realms.end(errorFrom(thrown));
    throw thrown;
  }
}

function networkOf(
  options: CreateNodeOptions,
  emit: (event: NodeEvent) => void,
  onTransport: (transport: GrpcTransport) => void,
): NodeParts['network'] {
  const { nodeId: self, credentials, discovery: source, heartbeatIntervalMs, suspectThreshold } = options;
  const failed = (error: HyperSyncError): void => emit({ type: 'lookup-failed', node: self, error });
  return async (handlers) => {
    const transport = await openTransport({
      self,
      listen: options.bindAddress,
      cluster: options.clusterName ?? 'hypersync',
      handlers,
      ...(source === undefined ? {} : { discovery: { source, failed } }),
      ...(credentials === null ? { insecure: true } : { credentials }),
      ...(heartbeatIntervalMs === undefined ? {} : { heartbeatInterval: heartbeatIntervalMs }),
      ...(suspectThreshold === undefined ? {} : { suspectThreshold }),
    });
    onTransport(transport);
    return transport;
  };
}

function foundingEpoch(options: CreateNodeOptions): Epoch {
  const { host, mechanism } = options;
  const config = plainConfig({ ...host.plugin(mechanism).entry.config, ...options.config });
  return { number: 1, mechanism, config, members: membersOf(options) };
}

/** Machines' clocks differ: mechanisms that ask for the time are told by how much. */
function timeWithin(errorMs: number): Time {
  return { ...systemTime, wall: () => ({ ...systemTime.wall(), uncertainty: errorMs * 1000 }) };
}
