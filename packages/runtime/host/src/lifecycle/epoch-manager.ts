import { codes, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Lane, NodeId, Sealed } from '@hypersync/interface';
import type { PeerState, Transport, TransportHandlers } from '@hypersync/network';
import { EpochCertifier } from '../epoch/certifier.ts';
import type { ClusterMember, Epoch, EpochEntry, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { canContinueWith } from '../epoch/lineage.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import { HealthMonitor } from '../health/health-monitor.ts';
import { cleanUpOnError } from '../primitives/clean-up-on-error.ts';
import { Links } from '../transfer/links.ts';
import { CatchUp, GRACE_MS, ownEpoch, type OwnEpoch } from './catch-up.ts';
import { Connections } from './connections.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import { EpochReports } from './epoch-reports.ts';
import { Failures } from './failures.ts';
import { createCleanUp, createFormerMember, loadMember, type MemberSurroundings } from './load-member.ts';
import { NodeState } from './node-state.ts';
import { Participation } from './participation.ts';
import { PreviousEpoch } from './previous-epoch.ts';
import { PeerRouter } from './peer-router.ts';
import { configuredNewcomers } from './peers.ts';
import { preflight } from './preflight.ts';
import { Preloader } from './preload.ts';
import { Reloader } from './reloader.ts';
import { nextEpochEntry, proposeInitialState } from './state-transfer.ts';
import { subjectToCertify } from './subject-to-certify.ts';
import { Supervisor } from './supervisor.ts';
import { Transitions } from './transitions.ts';

const onLastFlushFailed = bestEffortErrorHandler('Storing the log marks of peers');

/**
 * Takes a node from epoch to epoch. One epoch is current at a time; the previous one keeps running while a slower peer
 * may need it.
 */
export class EpochManager {
  readonly #deps: NodeDeps;
  readonly #events: EpochManagerEvents;
  readonly #reports: EpochReports;
  readonly #preloader: Preloader;
  readonly #previous: PreviousEpoch;
  readonly #reloader: Reloader;
  readonly #router: PeerRouter;
  readonly #supervisor: Supervisor;
  readonly #connections: Connections;
  readonly #transitions: Transitions;
  readonly participation: Participation;
  readonly links: Links;
  readonly state: NodeState;
  /** Collects the members' signatures on each epoch's genesis. */
  readonly certifier: EpochCertifier;
  readonly health: HealthMonitor;
  readonly failures: Failures;
  #transport: Transport | null = null;
  #member: EpochMember | null = null;
  #catchUp: CatchUp | null = null;
  #offer: EpochEntry['offer'] = null;
  #ended: HyperSyncError | null = null;

  constructor(deps: NodeDeps, events: EpochManagerEvents) {
    this.#deps = deps;
    this.#events = events;
    this.links = new Links(deps.self, deps.time, () => this.#transport);
    this.#reports = new EpochReports(deps.self, events.emit);
    const { openRealm, storage } = deps;
    this.#preloader = new Preloader({ openRealm, openDisk: (epoch) => storage.openDisk(epoch) });
    this.#previous = new PreviousEpoch(deps);
    this.certifier = new EpochCertifier({
      self: deps.self,
      now: () => deps.time.monotonic(),
      later: (callback, ms) => void setTimeout(callback, ms).unref(),
      send: (to, message) => this.send(to, message),
      certified: (certificate) => events.emit({ type: 'certificate', node: deps.self, certificate }),
    });
    this.health = new HealthMonitor({
      ...deps,
      node: this,
      random: this.#randomSeed,
      now: () => deps.time.monotonic() / 1000,
      send: (to, message, lane) => this.send(to, message, lane),
      emit: events.emit,
      isCongested: () => this.links.congestion.isActive,
      onAbsenceChanged: () => this.#announceToAll(),
      onPeerOutdated: (peer) => this.#reports.peerIgnored('forgetful', peer),
      onOutdated: (epoch) => this.participation.loseState(epoch),
    });
    this.state = new NodeState(deps, this.links, {
      loading: (isLoading) => this.#onLoading(isLoading),
      storeChanged: () => events.storeChanged?.(),
      observer: events.observer,
    });
    this.#reloader = new Reloader({
      state: this.state,
      storage,
      load: (genesis) => loadMember(genesis, this.#surroundings),
    });
    this.participation = this.#createParticipation();
    this.#connections = new Connections(deps, {
      current: () => this.#member,
      previous: () => this.#previous.member,
      identity: this.participation.identity?.view,
      connect: (peers, epoch) => this.#transport?.connect(peers, epoch),
    });
    this.#router = this.#createRouter();
    this.#supervisor = new Supervisor({
      isCurrent: (member) => member === this.#member,
      restart: () => this.restart(),
      restartFailed: (member, error) => this.failures.onMemberFailed(member, error),
    });
    this.failures = new Failures(deps, events, {
      supervisor: this.#supervisor,
      current: () => this.#member,
      previous: () => this.#previous.member,
      announce: () => this.#announceToAll(),
      loseState: (epoch) => this.participation.loseState(epoch),
    });
    this.#transitions = this.#createTransitions();
  }

  /** Resumes the latest stored epoch, bootstraps the first epoch, or waits to join. Then opens the transport. */
  async start(): Promise<void> {
    const { storage, bootstrap, joins, network } = this.#deps;
    const known = await storage.latest();
    const { identity } = this.participation;
    await this.participation.load(known?.genesis);
    const bootstraps = known === null && !joins && (await identity?.mayBootstrap()) !== false;
    const entry = bootstraps ? { genesis: bootstrap, offer: null } : known;
    if (known === null && entry !== null) await storage.begin(entry);
    this.#offer = entry?.offer ?? null;
    const member = entry === null ? null : await loadMember(entry.genesis, this.#surroundings);
    const handlers: TransportHandlers = {
      message: (from, channel, bytes, lane) => this.#router.receive(from, channel, bytes, lane),
      suspicion: (peer, phi) => {
        this.#router.suspect(peer, phi);
        this.#events.notifier.notify();
      },
      changed: (peer) => this.#onPeer(peer),
      unexpected: (call) => this.#connections.onUnexpectedCall(call),
      ...this.links.createHandlers(() => this.#member?.genesis.epoch),
      greeting: () => this.#catchUp?.handshake ?? null,
    };
    this.#transport = await cleanUpOnError(network(handlers), createCleanUp(member));
    if (member === null) {
      this.#connections.update();
      this.#trackEpoch(this.participation.noEpoch);
    } else this.#switchTo(member);
    this.health.start();
    identity?.start();
  }

  /**
   * Starts the mechanism. It is separate from `start` so that all nodes of an embedded cluster can receive before any
   * of them sends.
   */
  async run(): Promise<void> {
    if (this.#member === null) return;
    const member = this.#member;
    if (!(await this.participation.admit(member)) || this.#ended !== null) return;
    const cancelled = (): boolean => member !== this.#member || this.ended !== null;
    const options = { session: this.#randomSeed() + 1, notifier: this.#events.notifier, cancelled };
    // Offer our state even if the start fails: the mechanism will be restarted, and no other member may have a state to
    // offer.
    await this.failures.run(member).finally(() => void proposeInitialState(member, this.#offer, options));
  }

  /** Connects to prospective members so that they can be asked about a migration. An empty list disconnects them. */
  invite(members: readonly ClusterMember[]): void {
    this.#connections.invite(members);
  }

  /** Why the current mechanism is not running; null while it runs or the node is switching epochs. */
  get fault(): HyperSyncError | null {
    return this.failures.fatal ?? (this.#transitions.isEntering ? null : this.member.driver.ended);
  }

  /** Why this node no longer participates, because it was stopped or excluded; otherwise null. */
  get ended(): HyperSyncError | null {
    return this.#ended ?? this.failures.refusal ?? this.participation.refusal;
  }

  /**
   * This node's member in the latest epoch that it has entered.
   *
   * @throws HS-2020 if it has entered none.
   */
  get member(): EpochMember {
    if (this.#member !== null) return this.#member;
    if (this.#transport !== null) throw this.participation.waitingError;
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.#deps.self}" has not started.`);
  }

  get isMember(): boolean {
    return this.#member !== null;
  }

  get peers(): readonly PeerState[] {
    return this.#transport?.peers() ?? [];
  }

  /** The leader that the mechanism last reported. A node that no longer hears from the others knows none. */
  get leader(): NodeId | null {
    return this.participation.refusal === null && this.#member?.isWithdrawn !== true ? this.#reports.leader : null;
  }

  /** What the other members have announced about their epochs. */
  get peerEpochs(): Pick<CatchUp, 'behind' | 'agreement' | 'progress' | 'genesisOf'> {
    return this.#catchUp ?? { behind: [], agreement: {}, progress: null, genesisOf: () => null };
  }

  async restart(): Promise<void> {
    const { member } = this;
    await (this.#reloader.isNeededFor(member) ? this.#reload(member) : member.restart());
    this.#router.repeatSuspicions();
    this.#announceToAll();
    this.#events.emit({ type: 'node-restarted', node: this.#deps.self });
  }

  /** Call when damage has been repaired, so that a mechanism that has failed because of it need not wait. */
  resetRestarts(): void {
    this.#supervisor.resetRestarts();
  }

  /** Queues the transition to an epoch that has been decided without this member's mechanism. */
  enter(genesis: Genesis): void {
    this.#transitions.enter(async () => ({ genesis, offer: null }));
  }

  /** Checks that this node could enter the epoch and preloads its mechanism. Throws the reason if it could not. */
  preflight(epoch: Epoch): Promise<void> {
    this.#connections.onProposal(epoch);
    return this.health.trackPreflight(epoch, preflight(epoch, this.#member, this.#deps, this.#preloader));
  }

  /** Loads the mechanism of an epoch that needs no preflight checks. */
  preload(member: EpochMember, next: Epoch): Promise<void> {
    return this.#preloader.preload(member.deps.plugin, next, { keepsLog: canContinueWith(member, next) });
  }

  send(to: NodeId, message: PeerMessage, lane?: Lane): boolean {
    return this.links.send(to, message, lane);
  }

  async end(reason: HyperSyncError, drainMs: number): Promise<void> {
    if (this.#ended !== null) return;
    this.#ended = reason;
    this.health.stop();
    await Promise.all([this.#supervisor.stop(), this.participation.identity?.stop()]);
    await this.participation.exclusion.close();
    await Promise.all([this.#member?.end(reason), this.#previous.member?.end(reason), this.#preloader.close(reason)]);
    await this.#transport?.close({ drainMs });
    await this.state.close();
    // The peers' log marks are only a safeguard, so a disk that cannot store them must not prevent the stop.
    await this.#deps.storage.storageIds.flush().catch(onLastFlushFailed);
  }

  #createParticipation(): Participation {
    return new Participation(this.#deps, this.#events, {
      member: () => this.#member,
      peers: () => this.peers,
      catchUp: () => this.#catchUp,
      send: (to, report) => this.send(to, report),
      report: (thrown) => this.failures.report(thrown),
      enter: (genesis) => this.enter(genesis),
      announce: () => this.#announceToAll(),
      deliverEarly: () => this.#router.epochEntered(),
    });
  }

  #createRouter(): PeerRouter {
    return new PeerRouter({
      identity: this.participation.identity,
      transfer: (from, message) => this.state.receive(from, message),
      health: this.health,
      current: () => this.#member,
      previous: () => this.#previous.member,
      catchUp: () => this.#catchUp,
      resume: (epoch) =>
        this.#supervisor.enqueue(() =>
          this.#previous.resume(epoch, (genesis) => createFormerMember(genesis, this.#surroundings)),
        ),
      certifier: this.certifier,
      reports: this.#reports,
      migration: this.#events.peerMessage,
      call: this.#events.peerCall,
      epochAnnounced: () => this.#dropPreviousSoon(),
      notifier: this.#events.notifier,
    });
  }

  #createTransitions(): Transitions {
    return new Transitions(this.#deps, {
      supervisor: this.#supervisor,
      preloader: this.#preloader,
      reloader: this.#reloader,
      participation: this.participation,
      emit: this.#events.emit,
      report: this.failures.report,
      current: () => this.#member,
      begin: (entry) => this.#begin(entry),
      abandon: () => this.#catchUp?.adoptionFailed(),
    });
  }

  get #surroundings(): MemberSurroundings {
    return {
      deps: this.#deps,
      events: this.#events,
      state: this.state,
      preloader: this.#preloader,
      reports: this.#reports,
      send: (to, channel, bytes, lane) => {
        if (this.participation.identity?.takesPart === false) return false;
        this.health.progress.introduce(to, lane);
        return this.#transport?.send(to, channel, bytes, lane) ?? false;
      },
      links: this.links,
      seed: this.#randomSeed,
      current: () => this.#member,
      onLoaded: async (member) => {
        await this.participation.identity?.prepare(member.genesis.epoch);
        await this.health.progress.recordStart(member);
      },
      onSealed: (member, end) => this.#onSealed(member, end),
      onFailure: (member, error) => this.failures.onMemberFailed(member, error),
    };
  }

  async #reload(old: EpochMember): Promise<void> {
    const member = await this.#reloader.reload(old);
    if (member === null) return;
    this.#member = member;
    if (member.genesis !== old.genesis) {
      const own = ownEpoch(member);
      this.#catchUp?.replace(own);
      this.certifier.enter(subjectToCertify(member, own));
    }
    await this.run().catch((thrown: unknown) => this.failures.onMemberFailed(member, thrown));
  }

  /**
   * Drops the previous epoch once all members have entered this one. It waits out a grace period first, because removed
   * members learn of their removal in the previous epoch.
   */
  #dropPreviousSoon(): void {
    const current = this.#member;
    const isDue = (): boolean => current === this.#member && this.#ended === null;
    if (this.#catchUp?.behind.length === 0) setTimeout(() => isDue() && this.#dropPrevious(), GRACE_MS).unref();
  }

  #onPeer(peer: PeerState): void {
    this.#events.emit({ type: 'peer', node: this.#deps.self, peer, isFounding: this.participation.isFounding });
    this.health.progress.peerChanged(peer.id, peer.connected);
    this.participation.exclusion.peerChanged(peer);
    this.participation.identity?.peerChanged(peer.id, peer.connected);
    if (peer.connected) {
      this.#catchUp?.announce(peer.id);
      this.certifier.sendSignature(peer.id);
    }
    this.#events.notifier.notify();
  }

  #trackEpoch(own: OwnEpoch): void {
    this.#catchUp ??= new CatchUp({
      now: () => this.#deps.time.monotonic() / 1000,
      later: (callback, ms) => void setTimeout(callback, ms).unref(),
      send: (to, message) => this.send(to, message),
      adopt: (from, bytes) => this.#transitions.adopt(from, bytes),
      copies: this.state.copies,
      isProspective: (peer) => this.#connections.isProspective(peer),
      storageIds: this.participation.handshake,
      progress: (from) => this.links.progress(from),
      isRunning: () => this.health.isParticipating,
      onStateLost: (epoch) => this.participation.loseState(epoch),
      onDiverged: () => this.#events.observer?.onGenesisDiffers(),
    });
    this.#catchUp.enter(own);
  }

  async #begin({ genesis, offer }: EpochEntry): Promise<void> {
    const previous = this.#member;
    this.#offer = offer;
    const entered = await loadMember(genesis, this.#surroundings);
    this.#dropPrevious();
    this.#previous.member = previous?.sealed === true ? previous : null;
    this.#switchTo(entered);
    await this.run().catch((thrown: unknown) => this.failures.onMemberFailed(entered, thrown));
  }

  #switchTo(member: EpochMember): void {
    const own = ownEpoch(member);
    const before = this.#member?.genesis.epoch ?? null;
    this.#reports.begin();
    this.#member = member;
    this.participation.exclusion.entered(own.epoch, !this.#transitions.isEntering);
    this.participation.identity?.entered(member, before);
    this.#connections.reset();
    this.#trackEpoch({ ...own, newcomers: configuredNewcomers(member, this.#deps) });
    this.health.progress.enter(member);
    this.#dropPreviousSoon();
    this.#announceToAll();
    this.#router.epochEntered();
    this.#reports.entered(member.genesis);
    this.certifier.enter(subjectToCertify(member, own));
    this.#events.notifier.notify();
  }

  /** While this node waits for a checkpoint, its peers must not count on it. */
  #onLoading(isLoading: boolean): void {
    this.#events.emit({ type: 'state-transfer', node: this.#deps.self, isFinished: !isLoading });
    this.#announceToAll();
  }

  #announceToAll(): void {
    for (const { id } of this.peers) this.#catchUp?.announce(id);
  }

  #onSealed(member: EpochMember, end: Sealed): void {
    this.#reports.sealed(end);
    const deps = { node: this.#deps, preloader: this.#preloader, state: this.state, events: this.#events };
    this.#transitions.enter(async () => (member === this.#member ? nextEpochEntry(member, end, deps) : null));
  }

  #dropPrevious(): void {
    const isConnected = this.#previous.member !== null;
    if (this.#member !== null) this.#previous.drop(this.#member).catch(this.failures.report);
    if (isConnected) this.#connections.update();
  }

  readonly #randomSeed = (): number => new DataView(this.#deps.random.bytes(4).buffer).getUint32(0);
}
