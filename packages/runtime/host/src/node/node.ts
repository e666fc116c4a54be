import { isUint8Array } from 'node:util/types';
import { codes, HyperSyncError } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { checkOptions, kindOf, type OptionRules } from '@hypersync/base/options';
import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import type { OperationAnswer } from '@hypersync/kv-model';
import { SessionPool, type PeerState } from '@hypersync/network';
import { isUnrepairable, type Checkpoint, type Proposal, type SavedState } from '@hypersync/state';
import type { EpochCertificate } from '../epoch/certifier.ts';
import type { Convicted } from '../epoch/convictions.ts';
import type { Epoch, TransferredState } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { FeatureSupport } from '../epoch/peer-messages.ts';
import type { DiskReport } from '../health/disk-monitor.ts';
import type { Health, Unreadiness, MigrationReadiness } from '../health/health.ts';
import { Integrity } from '../integrity/integrity.ts';
import { Leadership } from '../leadership/leadership.ts';
import { isAboutToVote } from '../lifecycle/founding.ts';
import { clusterIdOf, isUnfounded } from '../lifecycle/knowledge.ts';
import type { NodeDeps } from '../runner/deps.ts';
import { EpochManager } from '../runner/epoch-manager.ts';
import type { HeldBackups } from '../runner/held-backups.ts';
import { backupToRestore, checkRestore } from '../runner/restore-epoch.ts';
import type { StateUsage } from '../epoch-kinds/epoch-kind.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import { MechanismState } from '../mechanism-state/mechanism-state.ts';
import type { Migration } from '../migration/coordinator.ts';
import { EpochChecks } from '../migration/epoch-checks.ts';
import type { EventStream, Lagged } from '../primitives/event-stream.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import {
  CALL_OPTIONS,
  CommandOp,
  PROPOSE_OPTIONS,
  READ_OPTIONS,
  isSession,
  ProposeCall,
  ReadCall,
  settle,
  type CallContext,
  type Caller,
  type CallOptions,
  type Committed,
  type ProposeOptions,
  type ReadAnswer,
  type ReadOptions,
} from '../requests/calls.ts';
import { worstCaseBytes } from '../primitives/worst-case-memory.ts';
import type { LowestCapacities } from '../requests/member-limits.ts';
import { StateMemory, usageWithin } from '../requests/state-memory.ts';
import { ProposalWindow } from '../requests/proposal-window.ts';
import { Endorsements } from '../receipts/endorsements.ts';
import { Receipts } from '../receipts/receipts.ts';
import { Verdicts } from '../receipts/verdicts.ts';
import { LostWrites } from '../requests/lost-writes.ts';
import { peerCallsOf, type PeerCalls } from '../requests/peer-calls.ts';
import { DEFAULT_RETRY_POLICY, defaultTimeoutOf, submitWithRetries } from '../requests/retry.ts';
import type { NodeSecurity } from '../security/api.ts';
import type { MultiSignatureStatus } from '../telemetry/multisig-status.ts';
import { NodeStats } from '../telemetry/node-stats.ts';
import type { Traces } from '../telemetry/traces.ts';
import type { Licenses } from '../license/api.ts';
import type { Upgrades } from '../upgrade/api.ts';
import { drain } from './drain.ts';
import { createEpochChanges, type EpochChanges } from './epoch-changes.ts';
import { Governor } from './governor.ts';
import { identityStatusOf, type IdentityStatus } from './identity-status.ts';
import { instrument } from './instrument.ts';
import { NodeStore } from './node-store.ts';
import { NodePersonalData } from './personal-data.ts';
import { PluginCrashes } from './plugin-crashes.ts';
import { savedEntriesOf } from './saved-entries.ts';
import { StoreHousekeeping } from './store-housekeeping.ts';
import { isOldEpoch } from '../epoch/old-rules.ts';

const KEYED_VALUE: OptionRules<Exclude<Extract<Proposal, { key: string }>, { kind: string }>> = {
  key: 'string',
  value: 'any',
  expected: 'any',
  seen: 'object?',
};

/**
 * One node of a cluster, across all its epochs. Created by `createNode`, or by `startCluster` for an in-process
 * cluster.
 */
export class Node {
  readonly id: NodeId;
  /** @internal */
  readonly plan: MemoryPlan;
  readonly #autoRestart: boolean;
  readonly #context: CallContext;
  readonly #epochs: EpochManager;
  readonly #changes: EpochChanges;
  readonly #events: EventStream<NodeEvent>;
  readonly #notifier: ChangeNotifier;
  readonly #sessions: SessionPool;
  /** Starts migrations and answers other members' migration requests. */
  readonly migration: Migration;
  /** Ranges, transactions, leases and key watches. */
  readonly store: NodeStore;
  /** The operations and restores of a mechanism without total order. */
  readonly mechanism: MechanismState;
  /** @internal Calls between members, for optional services. */
  readonly peerCalls: PeerCalls = peerCallsOf(this, () => this.#epochs.links);
  /** @internal */
  readonly crashes: PluginCrashes = new PluginCrashes(this);
  /** @internal Reports and moves the leader. */
  readonly leadership: Leadership = new Leadership(this);
  /** @internal The preflight checks of optional services. */
  readonly epochChecks = new EpochChecks();
  /** @internal The node's link to personal data. */
  readonly personalData: NodePersonalData = new NodePersonalData(this);
  /** @internal Comparison with the other members, scrubbing and repair. */
  readonly integrity: Integrity;
  /**
   * Upgrades of the cluster. It is null unless `hypersync serve` runs the node, which an updater can then restart.
   * @internal
   */
  upgrades: Upgrades | null = null;
  /** @internal The license of the cluster. It is null unless `hypersync serve` runs the node. */
  licenses: Licenses | null = null;
  /** @internal The security settings in force. It is null unless `hypersync serve` or `serveNode` serves the node. */
  security: NodeSecurity | null = null;
  /** @internal The state of the node's multi-signatures. It is null unless a `MultiSigner` runs. */
  multiSignatures: MultiSignatureStatus | null = null;
  /** @internal */
  readonly receipts: Receipts;
  /** @internal Confirms this node's answers to clients that trust no single member. */
  readonly verdicts: Verdicts;
  readonly #endorsements: Endorsements;
  readonly #listeners = new Set<(event: NodeEvent) => void>();
  readonly #housekeeping: StoreHousekeeping;
  readonly #governor: Governor;
  /** @internal The node's statistics and recent events since it started. */
  readonly record: NodeStats;
  readonly #onEvent: (event: NodeEvent) => void;
  readonly #traces: Traces | undefined;
  readonly #release: NodeDeps['release'];

  /** @internal The nodes of an embedded cluster share `events` and `notifier`. */
  constructor(deps: NodeDeps, events: EventStream<NodeEvent>, notifier: ChangeNotifier) {
    this.id = deps.self;
    this.plan = deps.plan;
    this.#autoRestart = deps.autoRestart;
    this.#sessions = new SessionPool(deps.random);
    this.#events = events;
    this.#notifier = notifier;
    this.record = new NodeStats(deps.time);
    this.#endorsements = new Endorsements(this, deps.storage);
    this.receipts = new Receipts(this, this.#endorsements, deps.random);
    this.verdicts = new Verdicts(this, this.#endorsements);
    this.#context = this.#createContext(deps, notifier);
    this.#onEvent = deps.onEvent ?? (() => undefined);
    this.#traces = deps.traces;
    this.#release = deps.release;
    this.#housekeeping = new StoreHousekeeping(this, deps.time);
    this.#governor = new Governor(this, deps.time, deps.storage);
    this.mechanism = new MechanismState(this, {
      context: this.#context,
      sessions: this.#sessions,
      traces: deps.traces,
    });
    this.store = new NodeStore(this, this.#housekeeping);
    this.integrity = new Integrity({
      node: deps,
      epochs: () => this.#epochs,
      calls: this.peerCalls,
      emit: (event) => this.emit(event),
    });
    this.#epochs = new EpochManager(instrument(deps, this.record), {
      observer: this.integrity.observer,
      emit: (event) => this.#onEpochEvent(event),
      notifier: this.#notifier,
      storeChanged: this.#housekeeping.wake,
      servedSecurity: () => this.security?.settings,
      peerMessage: (from, message) => this.migration.receive(from, message),
      settleSeal: (member, end, conclude) => this.#changes.seals.settle(member, end, conclude),
      concluded: (member, next) => this.#endorsements.leave(member, next),
      readmit: (member, readmission) => this.#changes.readmitter.request(member, readmission),
      calls: this.peerCalls,
      peerCall: (from, message) => this.peerCalls.receive(from, message),
    });
    this.#changes = createEpochChanges(deps, {
      epochs: this.#epochs,
      calls: this.peerCalls,
      propose: (command, options) => this.propose(command, options),
      notifier,
      assess: ({ to, lost }) => this.personalData.assess(to, deps.plugin(to.mechanism).descriptor, lost),
      preflight: (epoch, coordinator) => this.#preflight(epoch, coordinator, deps),
    });
    this.migration = this.#changes.migration;
  }

  #createContext(deps: NodeDeps, notifier: ChangeNotifier): CallContext {
    const { attemptMs, retries } = deps.retryPolicy ?? DEFAULT_RETRY_POLICY;
    const byMechanism = (): number => defaultTimeoutOf(this.isMember ? this.descriptor : null);
    return {
      attemptMs,
      get timeoutMs(): number {
        return deps.retryPolicy === undefined ? byMechanism() : attemptMs * (1 + retries);
      },
      notifier,
      window: new ProposalWindow(deps.plan),
      capacities: () => this.capacities,
      stateMemory: new StateMemory(),
      record: this.record,
      receipts: this.receipts,
      lostWrites: new LostWrites((id, epoch) => this.#changes.continuation.frontierOf(id, epoch)),
      member: () => this.#runningMember(),
      delay: (what) => this.#epochs.delay ?? this.integrity.safeguard.refusalOf(what),
      confirm: (member, decision) => this.integrity.safeguard.confirm(member, decision),
      admitWrite: () => this.#epochs.health.requireWorkingDisk(),
      congestion: () => this.#epochs.links.congestion,
      hasEnded: () => this.ended !== null,
    };
  }

  /** Throws if this node could not enter an epoch. */
  async #preflight(epoch: Epoch, coordinator: NodeId, { machine }: NodeDeps): Promise<void> {
    // An interrupted upgrade waits for ready members, so it must not hold up the end of an old epoch.
    if (!this.isInOldEpoch) this.upgrades?.requireIdle();
    await this.epochChecks.run(epoch, coordinator);
    // A restore gives all members one state, whatever they have now.
    const continues = !this.isMember || backupToRestore(this.epoch, epoch) === null;
    if (continues) await this.integrity.safeguard.requireOneState(epoch);
    await this.#epochs.preflight(epoch);
    if (continues) this.#epochs.rehearse(epoch);
    if (this.isMember) await checkRestore(epoch, coordinator, this.#epochs, machine);
  }

  /** @internal Loads the mechanism and connects to peers. The node can receive messages from then on. */
  async load(): Promise<void> {
    await this.#epochs.start();
    await this.#changes.continuation.start();
  }

  /**
   * Starts the loaded mechanism from its durable state.
   *
   * @throws HS-2009 to HS-2011 if the plugin fails.
   * @internal
   */
  run(): Promise<void> {
    this.integrity.start();
    return this.#epochs.run();
  }

  /** @internal Calls `load` and then `run`. */
  async start(): Promise<void> {
    await this.load();
    await this.run();
  }

  /** @internal This node's member in the current epoch. */
  get member(): EpochMember {
    return this.#epochs.member;
  }

  /** @internal The most memory that this node can need among the members of the current epoch. */
  get worstCaseBytes(): number {
    const { kind, descriptor } = this.member;
    const ofLog = descriptor.faults.model === 'crash' ? 'crash' : 'byzantine';
    return worstCaseBytes(this.plan, {
      members: this.epoch.members.length,
      mechanism: kind.hasLog ? ofLog : 'own-state',
    });
  }

  /** @internal The members whose memory bounds the size of a request. */
  get capacities(): LowestCapacities {
    return this.#epochs.limits.lowest;
  }

  /** Why this node no longer participates, because it was stopped or excluded from the cluster; otherwise null. */
  get ended(): HyperSyncError | null {
    return this.#epochs.ended;
  }

  /** False while a joining node waits to be added to the cluster. */
  get isMember(): boolean {
    return this.#epochs.isMember;
  }

  /** @internal Whether the current epoch has a feature version that this release does not serve. */
  get isInOldEpoch(): boolean {
    return this.isMember && isOldEpoch(this.epoch);
  }

  /** @internal Sets what `health` reports that the members of an old epoch wait for. */
  reportRaise(awaited: string): void {
    this.#epochs.health.awaitedForRaise = awaited;
  }

  /**
   * @internal Waits until the node has left an old epoch.
   *
   * @throws HS-2059 on timeout, with what the members wait for.
   */
  async untilRaised({ timeoutMs = this.#context.timeoutMs }: CallOptions): Promise<void> {
    await this.until(() => !this.isInOldEpoch || this.ended !== null, timeoutMs);
    this.requireRaised();
  }

  /**
   * @internal Refuses a request in an old epoch. A listener calls it first, because a request that waited for the raise
   * could take effect long after its client has given up.
   *
   * @throws HS-2059, with what the members wait for.
   */
  requireRaised(): void {
    if (this.isInOldEpoch) throw this.ended ?? this.oldEpochError();
  }

  /** The record of the current epoch. */
  get epoch(): Epoch {
    return this.member.genesis.epoch;
  }

  /**
   * The cluster's random ID, as 32 hex digits; null until the cluster is founded. Use this
   * instead of `epoch.clusterId`, which the first epoch lacks. A forced recovery keeps the ID.
   */
  get clusterId(): string | null {
    return clusterIdOf(this.#epochs.lifecycle);
  }

  /** @internal Whether the node waits to rejoin, and which peers are not who they should be. */
  get identity(): IdentityStatus {
    return identityStatusOf(this.#epochs.lifecycle);
  }

  /** @internal Whether `clusterId` is final. */
  get isFounded(): boolean {
    return !isUnfounded(this.#epochs.lifecycle, this.epoch);
  }

  /** @internal Whether founders that have just met are about to take part. */
  get isFounding(): boolean {
    return isAboutToVote(this.#epochs.lifecycle);
  }

  /** Members proved to have misbehaved in earlier epochs, oldest first. The epoch's `certificate` covers this list. */
  get convictions(): readonly Convicted[] {
    return this.member.genesis.convictions ?? [];
  }

  /** The current epoch's certificate; null until enough members have signed, or if members have no keys. */
  get certificate(): EpochCertificate | null {
    return this.#epochs.certifier.certificate;
  }

  /** @internal The checkpoints that this node holds, oldest first. */
  get checkpoints(): readonly Checkpoint[] {
    return this.#epochs.state.checkpoints;
  }

  /** @internal Null unless the node has opened the checkpoints of an application. */
  get heldBackups(): HeldBackups | null {
    return this.#epochs.state.checkpointed?.backups ?? null;
  }

  /** The descriptor of the current mechanism. */
  get descriptor(): Descriptor {
    return this.member.descriptor;
  }

  /** @internal Null unless this node is fetching the state from its peers. */
  get stateTransfer(): TransferProgress | null {
    return this.#epochs.downloadProgress ?? this.#epochs.state.checkpointed?.transfer.progress ?? null;
  }

  /** The state of the connection to each peer. */
  get peers(): readonly PeerState[] {
    return this.#epochs.peers;
  }

  /** @internal Returns the feature versions that a member's build supports, or null if it sends no reports. */
  supportOf(member: NodeId): FeatureSupport | null {
    return this.#epochs.health.supportOf(member);
  }

  /** @internal Returns why a reachable member is not participating, or null if no reason is known. */
  absenceOf(peer: NodeId): string | null {
    return this.#epochs.health.absenceOf(peer);
  }

  /**
   * Whether a write to this node can commit, the remaining fault tolerance and the condition of each member.
   *
   * @throws HS-2020 while the node waits to be added to the cluster.
   */
  get health(): Health {
    return this.#epochs.health.judge();
  }

  /** @internal The target of the migration in progress and which members are ready for it; null if there is none. */
  get migrationTarget(): MigrationReadiness | null {
    const { phase, behind } = this.migration;
    if (phase === 'idle') return null;
    const { number, mechanism, members } = this.epoch;
    if (phase === 'draining')
      return { epoch: number, mechanism, members: members.map(({ id }) => ({ id, ready: !behind.includes(id) })) };
    const { preparation } = this.#epochs.health;
    return preparation !== null && preparation.epoch >= number ? preparation : null;
  }

  /** The last leader known to this node; null if there is none. */
  get leader(): NodeId | null {
    return this.#epochs.leader;
  }

  /** Whether the node is a member and `health` finds it ready. */
  get isReady(): boolean {
    return this.unreadiness === null;
  }

  /** @internal The reason of `health`, also for a node that is not a member yet. */
  get unreadiness(): Unreadiness | null {
    return this.#epochs.health.unreadiness;
  }

  /** @internal The delays and the space of the node's disk; null without a data directory. */
  get disk(): DiskReport | null {
    return this.#epochs.health.selfCheck.disk;
  }

  /** Why the mechanism is not running, or null if it is. */
  get fault(): HyperSyncError | null {
    return this.#epochs.fault;
  }

  /**
   * Resolves to the error if the application's state machine keeps failing (HS-2064) or does not fit the cluster
   * (HS-2065), or if the mechanism or the store breaks an invariant (HS-1010). The node then refuses all requests and
   * cannot be restarted. Call `stop` and end the process.
   */
  get fatalError(): Promise<HyperSyncError> {
    return this.#epochs.failures.whenFatal;
  }

  /**
   * Proposes an operation and waits until it is committed under the mechanism's guarantee. Retries when that is safe,
   * also across an epoch change.
   *
   * @throws HS-2019 if the mechanism does not support the operation.
   * @throws HS-2018 if the mechanism rejects it.
   * @throws HS-2017 on timeout. The operation may still take effect.
   * @throws HS-2058 if it may have taken effect and cannot be retried safely.
   * @throws HS-2020 or HS-2021 if the node is not running or has been stopped.
   */
  async propose(proposal: Proposal, options: ProposeOptions = {}): Promise<Committed> {
    // The store has checked the options of its own commands, which include further ones.
    if (!(proposal instanceof CommandOp)) checkOptions('node.propose', options, PROPOSE_OPTIONS);
    if (typeof proposal === 'object' && 'key' in proposal && !('kind' in proposal))
      checkOptions('The proposal', proposal, KEYED_VALUE);
    else if (typeof proposal === 'object' && 'key' in proposal && proposal.key !== undefined)
      checkKeyIsText('node.propose', proposal.key);
    proposal = withOwnBytes(proposal);
    if (this.isInOldEpoch) await this.untilRaised(options);
    const large = this.store.proposeIfLarge(proposal, options);
    if (large !== null) return large;

    const proposeIn = (session: ProposeCall['session']): Promise<Committed> =>
      new Promise((resolve, reject) =>
        submitWithRetries(
          new ProposeCall(this.#context, { resolve, reject }, proposal, session, options),
          this.#context,
        ),
      );
    const { session } = options;
    return this.#traced('propose', options, () =>
      isSession(session) ? proposeIn(session) : this.#sessions.use((id, sequence) => proposeIn({ id, sequence })),
    );
  }

  /** @internal Callback form of `propose`, for the client service, where thousands of requests are in flight. */
  proposeFor(caller: Caller<Committed>, proposal: Proposal, options: ProposeOptions): void {
    const { session } = options;
    const large = this.store.proposeIfLarge(proposal, options);
    if (large !== null) settle(caller, large);
    else if (!isSession(session) || this.#traces !== undefined) settle(caller, this.propose(proposal, options));
    else submitWithRetries(new ProposeCall(this.#context, caller, proposal, session, options), this.#context);
  }

  /**
   * Reads a key at the given consistency level, by default the mechanism's strongest. Under total order, the value
   * comes from the state machine once it has applied everything that the read must see. Throws the errors of `propose`.
   */
  async read(key: string, options: ReadOptions = {}): Promise<ReadAnswer> {
    checkKeyIsText('node.read', key);
    if (options?.isBarrier !== true) checkOptions('node.read', options, READ_OPTIONS);
    if (this.isInOldEpoch) await this.untilRaised(options);
    const read = (): Promise<ReadAnswer> =>
      new Promise((resolve, reject) =>
        submitWithRetries(new ReadCall(this.#context, { resolve, reject }, key, options), this.#context),
      );
    return this.#traced('read', options, read);
  }

  /**
   * Waits until this node has applied everything that a read at the given level must see, and returns that position.
   * Throws the errors of `read`.
   */
  async readBarrier(options: ReadOptions = {}): Promise<Pick<ReadAnswer, 'position'>> {
    checkOptions('node.readBarrier', options, READ_OPTIONS);
    return this.read('', { ...options, isBarrier: true });
  }

  /** @internal Callback form of `read`, for the client service. */
  readFor(caller: Caller<ReadAnswer>, key: string, options: ReadOptions): void {
    if (this.#traces !== undefined) settle(caller, this.read(key, options));
    else submitWithRetries(new ReadCall(this.#context, caller, key, options), this.#context);
  }

  /**
   * Calls one of `mechanism.operations`.
   *
   * @throws HS-2306 or HS-1008 if the input does not match the operation's schema or is too large.
   * @throws The errors of `propose`.
   */
  async call(name: string, input: object = {}, options: ProposeOptions = {}): Promise<OperationAnswer> {
    checkOptions('node.call', options, PROPOSE_OPTIONS);
    if (this.isInOldEpoch) await this.untilRaised(options);
    return this.mechanism.call(name, input, options);
  }

  /**
   * Returns all keys and values. Under total order, the result is at least as recent as this call. Under causal or
   * eventual consistency, it is this node's local state, with types and siblings.
   *
   * @throws HS-2019 if the mechanism cannot export its state, or the state machine has no `entries` method.
   * @throws The errors of `read`.
   */
  async entries(options: CallOptions = {}): Promise<SavedState> {
    checkOptions('node.entries', options, CALL_OPTIONS);
    if (this.isInOldEpoch) await this.untilRaised(options);
    return savedEntriesOf(this, options);
  }

  /** @internal Returns the state as the next epoch would take it over. No further decision may be applied. */
  finalState(): Promise<TransferredState> {
    return this.#epochs.state.handOver(this.member, this.epoch, this.descriptor);
  }

  /**
   * Returns the size of the state on this node and its quota; null if the state has neither or is not available.
   * @internal
   */
  stateUsage(): Promise<StateUsage | null> {
    return usageWithin(this.member, this.capacities.stateBytes);
  }

  /** Queries the mechanism's current status. If the mechanism has stopped, rejects with the reason. */
  status(): Promise<Status> {
    return this.member.driver.status();
  }

  /**
   * Subscribes to future events until the node stops. A subscriber that falls far behind gets a `lagged` event with the
   * number it missed.
   */
  events(): AsyncIterableIterator<NodeEvent | Lagged> {
    return this.#events.subscribe();
  }

  /**
   * @internal Calls `listener` with the events of the lifecycle, until the returned function is called. It learns of an
   * epoch before anything is decided in it, and must not throw.
   */
  onLifecycle(listener: (event: NodeEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Waits for `condition`, checking it after every step of this node. Resolves to false on timeout. */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return this.#notifier.until(condition, timeoutMs);
  }

  /** @internal Stops the mechanism as a crash would, losing unflushed writes, and restarts it from its disk. */
  async restart(): Promise<void> {
    if (this.ended !== null) throw this.ended;
    await this.#epochs.restart();
  }

  /**
   * Shuts the node down gracefully. It transfers leadership, or announces its departure under a leaderless mechanism,
   * and waits for pending requests. Each wait lasts at most `drainMs` (default 1,000).
   */
  async stop(options: { readonly drainMs?: number } = {}): Promise<void> {
    checkOptions('node.stop', options, { drainMs: 'nonnegative?' } satisfies OptionRules<typeof options>);
    const drainMs = options.drainMs ?? 1000;
    if (drainMs > 0) await this.integrity.checkpointRequests.saveWithin(drainMs);
    if (drainMs > 0 && this.isMember) await drain(this, drainMs);
    this.#housekeeping.stop();
    this.#governor.stop();
    await this.integrity.stop();
    const reason = new HyperSyncError(codes.clusterStopped, `Node "${this.id}" has been stopped.`);
    await this.#epochs.end(reason, drainMs);
    await Promise.all([this.#changes.continuation.stop(), this.#changes.seals.stop(), this.#endorsements.stop()]);
    this.verdicts.stop();
    this.#notifier.notify();
    this.store.recheckWatches();
    this.mechanism.watches.failAll(reason);
    this.record.close();
    this.#events.close();
    await this.#release?.(reason);
  }

  /** @internal Publishes an event to the statistics, the `witness` callback and all subscribers. */
  emit(event: NodeEvent): void {
    this.record.onEvent(event);
    this.mechanism.watches.onEvent(event);
    this.#onEvent(event);
    this.#events.push(event);
  }

  #onEpochEvent(event: NodeEvent): void {
    if (event.type === 'epoch') this.record.entered(this.epoch);
    this.migration.onEvent(event);
    this.crashes.onEvent(event);
    this.emit(event);
    if (event.type !== 'decision') for (const listener of this.#listeners) listener(event);
    this.#governor.onEvent(event);
    if (event.type === 'epoch') this.#endorsements.update();
    if (event.type === 'peer' && event.peer.connected) this.#endorsements.update(event.peer.id);
    if (event.type === 'epoch' || event.type === 'node-failed') this.store.recheckWatches();
    if (event.type === 'epoch' && this.store.isAvailable) this.#housekeeping.wake();
  }

  #traced<T extends Committed | ReadAnswer>(
    name: string,
    { traceparent, tracestate }: CallOptions,
    request: () => Promise<T>,
  ): Promise<T> {
    return this.#traces === undefined ? request() : this.#traces.span(name, traceparent, request, tracestate);
  }

  /** @internal Returns the refusal of a request in an old epoch. The request has had no effect. */
  oldEpochError(): HyperSyncError {
    return new HyperSyncError(codes.noQuorum, this.#epochs.health.oldEpochProblem!, {
      hint: 'Run hypersync status, which says what the members wait for.',
      details: { reason: 'not-accepted' },
    });
  }

  #runningMember(): EpochMember {
    if (this.ended !== null) throw this.ended;
    this.requireRaised();
    const { member, fault } = this;
    if (fault !== null && isUnrepairable(fault))
      throw new HyperSyncError(codes.nodeNotRunning, fault.message, { hint: fault.hint });
    if (fault === null || this.#autoRestart) return member;
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.id}" is not running: ${fault.message}`);
  }
}

/** Copies the bytes of a proposal, because the caller may use its buffer again before the last attempt is made. */
function withOwnBytes(proposal: Proposal): Proposal {
  if (isUint8Array(proposal)) return Buffer.from(proposal);
  if (proposal instanceof CommandOp || typeof proposal !== 'object' || !('value' in proposal)) return proposal;
  return isUint8Array(proposal.value) ? ({ ...proposal, value: Buffer.from(proposal.value) } as Proposal) : proposal;
}

function checkKeyIsText(call: string, key: unknown): void {
  if (typeof key === 'string') return;
  throw new HyperSyncError(codes.invalidArgument, `The key of ${call} must be a string, not ${kindOf(key)}.`, {
    hint: 'Pass the key itself, as text.',
  });
}
