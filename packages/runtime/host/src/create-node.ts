import { join } from 'node:path';
import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import { disableFastApiCalls } from '@hypersync/base/fast-api-calls';
import { planForProcess, type MemoryPlan } from '@hypersync/base/memory-plan';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { useSite, type Site } from '@hypersync/base/steps';
import type { PluginLimits } from '@hypersync/sandbox';
import { openTransport, type Credentials, type DiscoverySource, type GrpcTransport } from '@hypersync/network';
import { CertificateCheck } from '@hypersync/network/server';
import { KeyValue, type StateMachine } from '@hypersync/state';
import { auditScrub } from './audit/scrub-audit.ts';
import { clusterFileOf, openClusterFile, readClusterFile } from './datadir/cluster-file.ts';
import { claimForMachine, durableStorage, lockDataFolder } from './datadir/durable-storage.ts';
import type { NodeStorage } from './datadir/node-storage.ts';
import { isLogLost } from './datadir/recovery-steps.ts';
import { canRejoin, isBeingSetAside, setAside, withSetAside } from './datadir/set-aside.ts';
import { keyRingFrom, requireDistinctKeys } from './driver/key-ring.ts';
import { checkStateMachine } from './embedded/check-machine.ts';
import { reserveMachine, untilCurrent, warnOfApplication } from './embedded/start-application.ts';
import type { Epoch, Genesis } from './epoch/epoch.ts';
import { namesApplication } from './epoch/features.ts';
import { firstRecord } from './epoch/first-epoch.ts';
import type { GovernanceSettings } from './epoch/governance-record.ts';
import type { NodeEvent } from './epoch/node-event.ts';
import { governEpoch } from './governance/ledger.ts';
import { withGovernance } from './governance/requests.ts';
import type { IdentitySettings } from './lifecycle/settings.ts';
import type { NodeDeps } from './runner/deps.ts';
import { admission, membersOf, signingKeyOf, type BootstrapOptions, type PeerOptions } from './node/bootstrap.ts';
import { clusterKeysOf, followClusterKeys } from './node/cluster-keys.ts';
import { Node } from './node/node.ts';
import { requireFeatureSupport } from './node/plugin-support.ts';
import type { Host } from './plugins/host.ts';
import { realmSource } from './plugins/realms.ts';
import { EventStream } from './primitives/event-stream.ts';
import { ChangeNotifier } from './primitives/notifier.ts';
import { systemTime, type Time } from './primitives/time.ts';
import { recoverNode } from './recovery/recover-node.ts';
import { recorderIn } from './replay/replay-node.ts';
import type { RetryPolicy } from './requests/retry.ts';
import { followApplication } from './service/follow-application.ts';
import type { Traces } from './telemetry/traces.ts';
import type { AdmittedPlugin } from './plugins/admission.ts';
import { isOldEpoch } from './epoch/old-rules.ts';

/** Options for {@link createNode}. */
export interface CreateNodeOptions extends BootstrapOptions {
  readonly host: Host;
  /** The `host:port` on which to listen for peers. */
  readonly bindAddress: string;
  /**
   * The `host:port` at which the others reach this node. The node reports it as its address, and needs it if its
   * certificate identifies it by that host.
   */
  readonly advertisedAddress?: string;
  /** Resolves members' addresses, taking precedence over those in `peers`. It never changes who is a member. */
  readonly discovery?: DiscoverySource;
  /**
   * Joins a running cluster instead of bootstrapping one. The node waits until a migration adds it as a member.
   *
   * @default false
   */
  readonly joins?: boolean;
  /**
   * A file outside the data directory, in which the node remembers its cluster. With it, a node that has lost its data
   * founds no second cluster. The default is `dataDir` with the suffix `.cluster.json`, and `null` means no file.
   */
  readonly clusterFile?: string | null;
  /** Whether the node asks to be readmitted after it has lost its data or its log is damaged. @default true */
  readonly rejoins?: boolean;
  /** The mechanism with which to bootstrap the cluster. A running cluster changes its mechanism by migration. */
  readonly mechanism: string;
  /**
   * Mechanism settings, which override the defaults of the mechanism and tier, also those of later releases. Keys may
   * be in snake_case.
   */
  readonly config?: Readonly<Record<string, unknown>>;
  /** The feature version with which to bootstrap the cluster. The default is the newest. */
  readonly featureVersion?: number;
  /** The settings of the built-in store with which to bootstrap the cluster. They must match on all members. */
  readonly store?: Epoch['store'];
  /** Bootstraps the cluster with governance and these settings, which must match on all members. */
  readonly governance?: Partial<GovernanceSettings>;
  /** This node's data directory. It is locked from `start` until `stop`. */
  readonly dataDir: string;
  /**
   * @internal The caller already holds `lockDataFolder`, because it opens its own files there before the node starts.
   */
  readonly holdsLock?: boolean;
  /** Credentials for mutual TLS. `null` disables TLS, which is allowed only on loopback. */
  readonly credentials: Credentials | null;
  /** @internal The check that the peer port shares with other listeners. The node tells it of each epoch. */
  readonly check?: CertificateCheck;
  /** @internal The node's memory plan, if the caller has passed it to its listeners too. */
  readonly plan?: MemoryPlan;
  /** A name shared by all members, which keeps nodes of other clusters out. @default 'hypersync' */
  readonly clusterName?: string;
  /** Bound on the error of this machine's wall clock, in ms. @default 100 */
  readonly clockErrorMs?: number;
  /** Interval between the transport's heartbeats to each peer, in ms. @default 1000 */
  readonly heartbeatIntervalMs?: number;
  /** The phi value at which the failure detector suspects a peer. @default 8 */
  readonly suspectThreshold?: number;
  /** Records the mechanism's most recent inputs in the data directory, for `replayRecord`. @default false */
  readonly record?: boolean;
  /** Retry policy for calls without their own timeout. By default they wait 10 s, or 60 s under proof-of-stake. */
  readonly patience?: RetryPolicy;
  /** Overrides of the plugin's time and memory limits, which otherwise follow the mechanism's state limit. */
  readonly limits?: Partial<PluginLimits>;
  /** Number of events buffered for a slow subscriber. @default 10000 */
  readonly eventBuffer?: number;
  /**
   * Called synchronously with every event, in order and before other subscribers, from the start of the node. It must
   * return quickly and must not throw. Without it, a state machine's faults are printed as warnings of the process.
   */
  readonly witness?: (event: NodeEvent) => void;
  /** @internal The site whose commands the advice of this process names while the node runs. */
  readonly site?: Site;
  /** @internal */
  readonly random?: Random;
  /** @internal Exports request spans to an OpenTelemetry collector. */
  readonly traces?: Traces;
  /** @internal The relays with which a test cluster partitions its members. */
  readonly relayTo?: (peer: string) => string | undefined;
}

/** A node that has not started yet. Register the application's state machine before calling `start`. */
export interface NewNode {
  /**
   * Replaces the built-in key-value store. Every member must use the same state machine for as long as the cluster
   * exists.
   */
  registerStateMachine(machine: StateMachine): void;
  /**
   * Starts listening, then resumes from the data directory, or bootstraps or joins the cluster if that is empty. With a
   * registered state machine, it resolves when the state is current, unless no quorum appears within a few seconds.
   *
   * @throws HS-2064 if the state machine fails, and HS-2065 if it does not fit the cluster.
   */
  start(): Promise<Node>;
  /**
   * Forces a new cluster from this node's data after a majority is permanently lost. Call it once, before `start`. The
   * local state, as the registered state machine computes it, starts a later epoch with `peers` as the other members.
   * The data directory is locked meanwhile, and the recovery is written to its audit log. If recovery is refused, the
   * stored epochs are unchanged.
   *
   * @throws HS-2050 if the data directory holds no epoch.
   * @throws HS-2052 if the node was removed, and so lacks later writes, unless `allowWeaker` accepts that.
   * @throws HS-2053 if one member's data is not enough to recover this mechanism.
   * @throws The errors of `start`.
   */
  recover(consent?: { readonly allowWeaker?: boolean }): Promise<Epoch>;
  /**
   * Replaces the TLS credentials of a started node. A link ends only if its peer has no certificate from the new CAs.
   *
   * @throws HS-2202 if the credentials are unusable; the old ones then stay in use.
   */
  reload(credentials: Credentials): void;
  /** @internal Counts refused peer connections by error code; see `GrpcTransport.refusals`. */
  refusals(): ReturnType<GrpcTransport['refusals']>;
}

const PEER_OPTIONS: OptionRules<PeerOptions> = {
  id: 'string',
  address: 'string?',
  weight: 'number?',
  publicKey: 'string?',
};

export const CREATE_NODE_OPTIONS: OptionRules<CreateNodeOptions> = {
  host: 'object',
  bindAddress: 'string',
  advertisedAddress: 'string?',
  discovery: 'any',
  joins: 'boolean?',
  clusterFile: 'string|null?',
  rejoins: 'boolean?',
  mechanism: 'string',
  config: 'object?',
  featureVersion: 'number?',
  store: { quotaBytes: 'number?', historyRevisions: 'number?', requestBytes: 'number?', txnOperations: 'number?' },
  governance: { minimumStake: 'number?', slashPercent: 'number?', epochSeconds: 'nonnegative?' },
  dataDir: 'string',
  holdsLock: 'boolean?',
  credentials: 'object|null',
  check: 'object?',
  plan: 'object?',
  clusterName: 'string?',
  clockErrorMs: 'nonnegative?',
  heartbeatIntervalMs: 'positive?',
  suspectThreshold: 'positive?',
  record: 'boolean?',
  patience: { attemptMs: 'positive', retries: 'nonnegative' },
  limits: { stepTimeoutMs: 'positive?', loadTimeoutMs: 'positive?', memoryMb: 'positive?', buffersMb: 'positive?' },
  eventBuffer: 'positive?',
  witness: 'function?',
  site: 'object?',
  random: 'object?',
  traces: 'object?',
  relayTo: 'function?',
  nodeId: 'string',
  weight: 'number?',
  signingKey: 'any',
  peers: 'array',
};

/**
 * Creates one member of a networked cluster. The errors below are thrown by `start`.
 *
 * @throws HS-2012 to HS-2016 if the installation or the mechanism does not allow this cluster.
 * @throws HS-2026 if the data directory is in use.
 * @throws HS-2051 if the data directory belongs to another node or state machine.
 * @throws HS-22xx if the node cannot listen.
 */
export function createNode(options: CreateNodeOptions): NewNode {
  checkOptions('createNode', options, CREATE_NODE_OPTIONS);
  for (const peer of options.peers) checkOptions('A peer of createNode', peer, PEER_OPTIONS);
  let hasStarted = false;
  let machine: StateMachine = new KeyValue();
  let transport: GrpcTransport | null = null;
  return {
    registerStateMachine(own) {
      if (hasStarted)
        throw new HyperSyncError(codes.invalidArgument, 'The node has already started with another state machine.', {
          hint: 'Call registerStateMachine() before start().',
        });
      checkStateMachine(own);
      machine = own;
    },
    async start() {
      using lock = new DisposableStack();
      hasStarted = true;
      disableFastApiCalls();
      const { site } = options;
      if (site !== undefined) lock.use(useSite(() => site));
      // The lock passes to the node only once that has started, because a second attempt may need it.
      let held: Disposable | undefined = undefined;
      if (options.holdsLock !== true) lock.defer(await lockDataFolder(options.dataDir));
      lock.defer(reserveMachine(machine));
      const node = await startOrRejoin({ ...options, plan: options.plan ?? planForProcess() }, machine, {
        release: () => held?.[Symbol.dispose](),
        onTransport: (opened) => void (transport = opened),
      });
      held = lock.move();
      return node;
    },
    async recover(consent = {}) {
      checkOptions('recover', consent, { allowWeaker: 'boolean?' } satisfies OptionRules<typeof consent>);
      return (await recoverNode({ ...options, ...consent }, machine)).epoch;
    },
    reload: (credentials) => transport?.reload(credentials),
    refusals: () => transport?.refusals() ?? new Map(),
  };
}

type StartOptions = CreateNodeOptions & { readonly plan: MemoryPlan };

interface StartHooks {
  readonly release: () => void;
  readonly onTransport: (transport: GrpcTransport) => void;
}

/** Starts the node. If its log is damaged and other members can readmit it, it sets that log aside. */
async function startOrRejoin(options: StartOptions, machine: StateMachine, hooks: StartHooks): Promise<Node> {
  const { dataDir, nodeId: self, peers, rejoins = true } = options;
  if (isBeingSetAside(dataDir)) await setAside(dataDir, self);
  try {
    return await start(options, machine, hooks);
  } catch (thrown) {
    if (!rejoins || !isLogLost(thrown)) throw thrown;
    const { found: remembered } = await readClusterFile(clusterFileOf(options));
    if (!(await canRejoin(dataDir, self, { remembered, hasPeers: peers.some(({ id }) => id !== self) }))) throw thrown;

    const directory = await setAside(dataDir, self);
    const node = await start(options, machine, hooks);
    node.emit({ type: 'identity', node: self, identity: { kind: 'set-aside', problem: thrown.message, directory } });
    return node;
  }
}

async function identitySettingsOf(options: CreateNodeOptions, isBlank: boolean): Promise<IdentitySettings> {
  const { rejoins = true, credentials } = options;
  const clusterFile = await openClusterFile(clusterFileOf(options), isBlank);
  // Without TLS, all members are on this host, as in a trial.
  return { clusterFile, rejoins, listensFirst: credentials !== null };
}

async function start(
  options: StartOptions,
  machine: StateMachine,
  { release, onTransport }: StartHooks,
): Promise<Node> {
  const { host, nodeId: self, plan, random = systemRandom, check = new CertificateCheck() } = options;
  const isApplication = !(machine instanceof KeyValue);
  const signingKey = signingKeyOf(options);
  const addresses = new Map(options.peers.map(({ id, address }) => [id, address]));
  const realms = realmSource(host.parts, options.limits ?? {}, 'per-node', plan.limit);
  const admit = admission(host);
  const storage = await openStorage(options, (event) => node.emit(event));
  // Prefer the stored epoch: the mechanism that the cluster was bootstrapped with may no longer be installed.
  const latest = await storage.latest();
  const isJoining = latest === null && options.joins === true;
  const identity = await identitySettingsOf(options, latest === null);
  const isFounding = latest === null && identity.clusterFile.found === null;
  const first = latest?.genesis ?? firstEpoch({ ...options, machine }, isFounding && options.joins !== true);
  const { epoch, ledger } = first;
  const founding = { mostMembersSoFar: epoch.members.length, needsMinimum: true };
  admit(isJoining ? aloneIn(epoch, self) : epoch, isFounding && !isJoining ? founding : null);
  const claimsLater = isApplication && latest !== null && mayChangeMachine(epoch, storage);
  if (!claimsLater) await claimForMachine(options.dataDir, machine, { isNew: latest === null });
  const opened = new DisposableStack();
  opened.defer(release);
  const node: Node = new Node(
    {
      self,
      bootstrap: { epoch, ledger, transferred: { kind: 'nothing' } },
      joins: options.joins ?? false,
      identity,
      plugin: (mechanism) => host.plugin(mechanism),
      admit,
      checkPlugin: (next) => requireFeatureSupport(host, next),
      openRealm: (plugin, stateBytes) =>
        realms.open(isRunning(node, plugin) ? { ...plugin, assertLoadable: async () => {} } : plugin, stateBytes),
      ...(options.record === true ? { record: recorderIn(options.dataDir) } : {}),
      storage: withSetAside(storage, { dataDir: options.dataDir, self }, (problem, directory) =>
        node.emit({ type: 'identity', node: self, identity: { kind: 'set-aside', problem, directory } }),
      ),
      release: (reason) => realms.end(reason).finally(() => opened.dispose()),
      addressOf: (id) => addresses.get(id) ?? null,
      configuredPeers: [...addresses.keys()],
      configuredKeys: new Map(membersOf(options).map(({ id, publicKey }) => [id, publicKey])),
      network: networkOf({ ...options, check }, (event) => node.emit(event), onTransport),
      keys: (members) => keyRingFrom(self, signingKey, members),
      machine,
      plan,
      time: timeWithin(options.clockErrorMs ?? 100),
      random,
      onEvent: options.witness ?? (isApplication ? warnOfApplication : () => {}),
      autoRestart: true,
      reporting: { runtimeVersion: host.runtimeVersion, address: options.advertisedAddress ?? options.bindAddress },
      ...(options.patience === undefined ? {} : { retryPolicy: options.patience }),
      ...(options.traces === undefined ? {} : { traces: options.traces }),
    },
    new EventStream(options.eventBuffer ?? 10_000),
    new ChangeNotifier(),
  );
  // Until a blank node enters an epoch, the members in its configuration count.
  check.setCluster(clusterKeysOf(first));
  followClusterKeys(node, check);
  return launch(node, async () => {
    await raiseOldEpochs(node, epoch, options.dataDir, opened);
    if (isApplication) opened.use(followApplication(node, machine));
    await node.start();
    if (claimsLater) await claimForMachine(options.dataDir, machine, { isNew: true });
    // The caller of a node that joins may be the one who adds it.
    if (isApplication && !isJoining) await untilCurrent(node, !isFounding);
  });
}

function openStorage(options: StartOptions, emit: (event: NodeEvent) => void): Promise<NodeStorage> {
  const { dataDir, nodeId: self, plan, random = systemRandom } = options;
  return durableStorage(dataDir, self, {
    random,
    logSegmentBytes: plan.logSegmentBytes,
    onCut: (cut) => emit({ type: 'log-cut', node: self, ...cut }),
    scrubOthers: auditScrub(join(dataDir, 'audit')),
  });
}

/**
 * Whether the directory is that of a founder which may have been started without its application by mistake. Its
 * epoch's record refuses the application unless it has taken no part yet, so it is claimed only after that check.
 */
function mayChangeMachine(stored: Epoch, { storageIds }: NodeStorage): boolean {
  return stored.number === 1 && namesApplication(stored) && storageIds.identity.clusterId === null;
}

/**
 * Returns the epoch by which a joining node is admitted. Its configured peers may include the member that it replaces,
 * so the size of the cluster is left to the migration that adds it.
 */
function aloneIn(epoch: Epoch, self: string): Epoch {
  return { ...epoch, members: epoch.members.filter(({ id }) => id === self) };
}

/** Starts a node, or stops it again if that fails. */
async function launch(node: Node, run: () => Promise<void>): Promise<Node> {
  try {
    await run();
    return node;
  } catch (thrown) {
    // A worker or listener that is still open would keep the process alive, and a service manager would then not
    // restart it.
    await node.stop({ drainMs: 0 });
    throw thrown;
  }
}

/**
 * Loads the code that ends old epochs when the node needs it: at the start, or when it enters such an epoch after it
 * has lost its data. The code stays in `opened`.
 */
async function raiseOldEpochs(node: Node, first: Epoch, dataDir: string, opened: DisposableStack): Promise<void> {
  const load = async (): Promise<void> => {
    const [{ Raise }, { saveBackup }] = await Promise.all([
      import('./old-epochs/raise.ts'),
      import('./old-epochs/backup.ts'),
    ]);
    if (!opened.disposed) opened.use(new Raise(node, () => saveBackup(dataDir)));
  };
  if (isOldEpoch(first)) return load();
  const stopListening = node.onLifecycle(({ type }) => {
    if (type !== 'epoch') return;
    stopListening();
    if (node.isInOldEpoch) void load();
  });
}

/**
 * Whether the node already runs this plugin. A quarantine does not stop such a node: it must still be able to restart
 * its mechanism, change members and migrate away.
 */
function isRunning(node: Node, plugin: AdmittedPlugin): boolean {
  return node.isMember && node.descriptor.id === plugin.id;
}

function networkOf(
  options: StartOptions & { readonly check: CertificateCheck },
  emit: (event: NodeEvent) => void,
  onTransport: (transport: GrpcTransport) => void,
): NodeDeps['network'] {
  const { nodeId: self, credentials, discovery: source, heartbeatIntervalMs, suspectThreshold } = options;
  const failed = (error: HyperSyncError): void => emit({ type: 'lookup-failed', node: self, error });
  return async (handlers) => {
    const transport = await openTransport({
      self,
      listen: options.bindAddress,
      ...(options.advertisedAddress === undefined ? {} : { advertisedAddress: options.advertisedAddress }),
      cluster: options.clusterName ?? 'hypersync',
      handlers,
      check: options.check,
      plan: options.plan,
      relayTo: options.relayTo,
      ...(source === undefined ? {} : { discovery: { source, failed } }),
      ...(credentials === null ? { insecure: true } : { credentials }),
      ...(heartbeatIntervalMs === undefined ? {} : { heartbeatInterval: heartbeatIntervalMs }),
      ...(suspectThreshold === undefined ? {} : { suspectThreshold }),
    });
    onTransport(transport);
    return transport;
  };
}

/**
 * @param mayFound Whether the node may found a cluster. Any other node takes its cluster's feature version, so a
 * configuration from before the raise still fits.
 */
function firstEpoch(
  options: CreateNodeOptions & { readonly machine: StateMachine },
  mayFound: boolean,
): Pick<Genesis, 'epoch' | 'ledger'> {
  const plugin = options.host.plugin(options.mechanism);
  const { descriptor } = plugin;
  const epoch = firstRecord(plugin, membersOf(options), mayFound ? options : { ...options, featureVersion: undefined });
  if (mayFound) requireDistinctKeys(descriptor, epoch.members);
  return governEpoch(withGovernance(epoch, descriptor, null, options.governance), descriptor, null);
}

/** Returns the system clock with the given error bound, which is passed to mechanisms that use wall time. */
function timeWithin(errorMs: number): Time {
  return { ...systemTime, wall: () => ({ ...systemTime.wall(), uncertainty: errorMs * 1000 }) };
}
