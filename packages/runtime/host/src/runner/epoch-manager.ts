import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError, sha512Hex } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Lane, NodeId, Sealed } from '@hypersync/interface';
import type { PeerState, Transport, TransportHandlers } from '@hypersync/network';
import { firstApplicationRecord } from '@hypersync/state';
import { EpochCertifier } from '../epoch/certifier.ts';
import type { ClusterMember, Epoch, EpochEntry, Genesis } from '../epoch/epoch.ts';
import { namesApplication } from '../epoch/features.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { canContinueWith } from '../epoch/lineage.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import type { Condition } from '../health/health.ts';
import { maySign } from '../lifecycle/duplicates.ts';
import { claimsSeat } from '../lifecycle/meeting.ts';
import { expulsionOf } from '../governance/expulsion.ts';
import { HealthMonitor } from '../health/health-monitor.ts';
import { isFoundedWith, isUncommitted } from '../lifecycle/adopting.ts';
import {
  announcersOf,
  genesisAgreement,
  hasMissedEpoch,
  isGenesisShared,
  membersBehind,
} from '../lifecycle/catching-up.ts';
import { absenceOf, conditionOf, refusalOf, waitingErrorOf } from '../lifecycle/explain.ts';
import { holdsMechanism } from '../lifecycle/founding.ts';
import { awaitsAdmission, statusOf } from '../lifecycle/knowledge.ts';
import { peerOf } from '../lifecycle/peer.ts';
import { hasEnded, hasServed, type Facts, type Lifecycle } from '../lifecycle/state.ts';
import { mayBootstrap } from '../lifecycle/switching.ts';
import { GRACE_MS } from '../lifecycle/timeouts.ts';
import { cleanUpOnError } from '../primitives/clean-up-on-error.ts';
import { GenesisDownload } from '../transfer/genesis-download.ts';
import { Links } from '../transfer/links.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import { MemberLimits } from '../requests/member-limits.ts';
import { Connections } from './connections.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import { EpochReports } from './epoch-reports.ts';
import { Failures } from './failures.ts';
import { otherFounderError, describeEpoch, subjectToCertify, validateGenesis } from './genesis.ts';
import { LifecycleRunner, type EpochEffect } from './lifecycle-runner.ts';
import { createCleanUp, createFormerMember, loadMember, type MemberSurroundings } from './load-member.ts';
import { NodeState } from './node-state.ts';
import { PeerRouter } from './peer-router.ts';
import { preflight } from './preflight.ts';
import { Preloader } from './preload.ts';
import { PreviousEpoch, retireUnsealed } from './previous-epoch.ts';
import { Reloader } from './reloader.ts';
import { nextEpochEntry } from './state-transfer.ts';
import { Supervisor } from './supervisor.ts';

const onLastFlushFailed = bestEffortErrorHandler('Storing the log marks of peers');

/**
 * Loads, runs and retires a node's members as its lifecycle demands. One epoch is current at a time; the previous one
 * keeps running while a slower peer may need it.
 */
export class EpochManager {
  readonly #deps: NodeDeps;
  readonly #events: EpochManagerEvents;
  readonly #runner: LifecycleRunner;
  readonly #reports: EpochReports;
  readonly #preloader: Preloader;
  readonly #previous: PreviousEpoch;
  readonly #reloader: Reloader;
  readonly #download: GenesisDownload;
  readonly #router: PeerRouter;
  readonly #supervisor: Supervisor;
  readonly #connections: Connections;
  readonly links: Links;
  readonly state: NodeState;
  /** Collects the members' signatures on each epoch's genesis. */
  readonly certifier: EpochCertifier;
  readonly health: HealthMonitor;
  readonly failures: Failures;
  readonly limits: MemberLimits;
  #transport: Transport | null = null;
  #member: EpochMember | null = null;
  /** The member's genesis, encoded for lagging peers. */
  #genesis: Uint8Array | null = null;
  #offer: EpochEntry['offer'] = null;

  constructor(deps: NodeDeps, events: EpochManagerEvents) {
    this.#deps = deps;
    this.#events = events;
    this.links = new Links(deps.self, deps.time, () => this.#transport);
    this.#reports = new EpochReports(deps.self, events.emit);
    const { openRealm, storage } = deps;
    this.#preloader = new Preloader({ openRealm, openDisk: (epoch) => storage.openDisk(epoch) });
    this.limits = new MemberLimits(deps.self, deps.plan, storage.storageIds);
    this.#previous = new PreviousEpoch(deps);
    this.certifier = new EpochCertifier({
      self: deps.self,
      now: () => deps.time.monotonic(),
      later: (callback, ms) => void setTimeout(callback, ms).unref(),
      send: (to, message) => this.send(to, message),
      certified: (certificate) => events.emit({ type: 'certificate', node: deps.self, certificate }),
    });
    this.health = this.#createHealthMonitor();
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
    this.#runner = this.#createRunner();
    this.#download = new GenesisDownload({
      peers: this.links,
      sourcesOf: (digest) => announcersOf(this.lifecycle, digest),
      copies: this.state.copies,
      onDone: (from, bytes) => void this.#onDownloaded(from, bytes),
    });
    this.#connections = new Connections(deps, {
      runner: this.#runner,
      current: () => this.#member,
      previous: () => this.#previous.member,
      transport: () => this.#transport,
    });
    this.#router = this.#createRouter();
    this.#supervisor = new Supervisor({
      isCurrent: (member) => member === this.#member,
      restart: () => this.restart(),
      restartFailed: (member, error) => this.failures.onMemberFailed(member, error),
    });
    this.failures = new Failures(deps, events, {
      runner: this.#runner,
      supervisor: this.#supervisor,
      state: this.state,
      current: () => this.#member,
      previous: () => this.#previous.member,
    });
  }

  /** Resumes the latest stored epoch, bootstraps the first epoch, or waits to join. Then opens the transport. */
  async start(): Promise<void> {
    const { storage, bootstrap, network } = this.#deps;
    const known = await storage.latest();
    this.#runner.dispatch({ kind: 'opened', stored: known?.genesis ?? null, exclusion: await storage.readExclusion() });
    await this.#supervisor.idle();
    const first = mayBootstrap(this.lifecycle) ? { genesis: bootstrap, offer: null } : null;
    const entry = known === null ? first : await this.#withOwnApplication(known);
    if (known === null && entry !== null) await storage.begin(entry);
    this.#offer = entry?.offer ?? null;
    const member = entry === null ? null : await loadMember(entry.genesis, this.#surroundings);
    if (member !== null) this.#runner.dispatch({ kind: 'loaded', epoch: member.genesis.epoch });
    await this.#supervisor.idle();
    const handlers: TransportHandlers = {
      message: (from, channel, bytes, lane) => this.#router.receive(from, channel, bytes, lane),
      suspicion: (peer, phi) => {
        this.#router.suspect(peer, phi);
        this.#events.notifier.notify();
      },
      changed: (peer) => this.#onPeer(peer),
      unexpected: (call) => this.#runner.dispatch({ kind: 'called', call }),
      votes: (id) => claimsSeat(this.lifecycle, id),
      expulsionOf: (id) => this.#member && expulsionOf(this.#member.genesis, id),
      ...this.links.createHandlers(() => this.#member?.genesis.epoch),
      greeting: () => this.#runner.handshake,
    };
    this.#transport = await cleanUpOnError(network(handlers), createCleanUp(member));
    if (member === null) this.#runner.dispatch({ kind: 'started-without-epoch' });
    else this.#switchTo(member);
    this.health.start();
    this.#runner.startTicking();
  }

  /** Lets a founder that has taken no part yet start again with other code, which may be the correction. */
  async #withOwnApplication(known: EpochEntry): Promise<EpochEntry> {
    const { machine, storage } = this.#deps;
    const { application: stored, ...configured } = known.genesis.epoch;
    if (!namesApplication(known.genesis.epoch) || !isUncommitted(this.lifecycle, known.genesis.epoch)) return known;
    const application = firstApplicationRecord(machine);
    if (application === null || isDeepStrictEqual(application, stored)) return known;
    const entry = { ...known, genesis: { ...known.genesis, epoch: { ...configured, application } } };
    await this.state.discardStored();
    await storage.begin(entry);
    return entry;
  }

  /**
   * Starts the mechanism. It is separate from `start` so that all nodes of an embedded cluster can receive before any
   * of them sends.
   */
  async run(): Promise<void> {
    const member = this.#member;
    const { notifier } = this.#events;
    await notifier.until(() => !holdsMechanism(this.lifecycle), Number.POSITIVE_INFINITY);
    if (member === null || member !== this.#member || member.isRetired || this.lifecycle.phase.kind === 'stopped')
      return;
    const cancelled = (): boolean => member !== this.#member || this.ended !== null;
    // Adding 1 avoids `NO_SESSION_ID`, under which the offer would not be deduplicated.
    const options = { session: this.#randomSeed() + 1, notifier, cancelled };
    // Offer this member's state even if the start fails. The mechanism will be restarted, and no other member may have
    // a state to offer.
    await this.failures.run(member).finally(() => void member.kind.offer(member, this.#offer, options));
  }

  /** The state that decides whether this node votes and serves. */
  get lifecycle(): Lifecycle {
    return this.#runner.state;
  }

  /** Connects to prospective members so that they can be asked about a migration. An empty list disconnects them. */
  invite(members: readonly ClusterMember[]): void {
    this.#connections.invite(members);
  }

  /** Why the current mechanism is not running; null while it runs or the node is switching epochs. */
  get fault(): HyperSyncError | null {
    const { phase } = this.lifecycle;
    const isLoading = phase.kind === 'switching' && phase.step === 'loading';
    return this.failures.fatal ?? (isLoading ? null : this.member.driver.ended);
  }

  /** Why this node no longer participates, because it was stopped or excluded; otherwise null. */
  get ended(): HyperSyncError | null {
    return refusalOf(this.lifecycle, this.#download.progress, this.lifecycle.phase);
  }

  /** Why requests must wait, although the node has not ended; otherwise null. */
  get delay(): string | null {
    return this.#runner.delay;
  }

  get hasMissedEpoch(): boolean {
    return hasMissedEpoch(this.lifecycle);
  }

  get isAsking(): boolean {
    return this.lifecycle.asksUntil !== null;
  }

  conditionOf(peer: NodeId): Condition | null {
    return conditionOf(this.lifecycle, peer);
  }

  unreachedBy(peer: NodeId): readonly NodeId[] {
    return peerOf(this.lifecycle, peer).report?.unreached ?? [];
  }

  /** What clients get from a node that waits for an epoch. */
  get waitingError(): HyperSyncError {
    return waitingErrorOf(this.lifecycle, this.#download.progress);
  }

  /**
   * This node's member in the latest epoch that it has entered.
   *
   * @throws HS-2020 if it has entered none.
   */
  get member(): EpochMember {
    if (this.#member !== null) return this.#member;
    if (this.#transport !== null) throw this.waitingError;
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.#deps.self}" has not started.`);
  }

  get isMember(): boolean {
    return this.#member !== null;
  }

  get peers(): readonly PeerState[] {
    return this.#transport?.peers() ?? [];
  }

  /** The leader that the mechanism last reported. It is null for a node that no longer hears from the others. */
  get leader(): NodeId | null {
    return hasServed(this.lifecycle.phase) && this.#member?.isWithdrawn !== true ? this.#reports.leader : null;
  }

  /** The members that have not announced this epoch or a later one. */
  get behind(): readonly NodeId[] {
    return membersBehind(this.lifecycle);
  }

  /** For each other member, whether it started this epoch from the same genesis; null if it has not announced it. */
  get agreement(): Readonly<Record<NodeId, boolean | null>> {
    return genesisAgreement(this.lifecycle);
  }

  /** Null unless a genesis is being downloaded. */
  get downloadProgress(): TransferProgress | null {
    return this.#download.progress;
  }

  /** Returns the encoded genesis of this node's epoch if it has this digest. */
  genesisOf(digest: string): Uint8Array | null {
    if (this.#events.observer?.doubtsGenesis() === true && !isGenesisShared(this.lifecycle)) return null;
    return this.lifecycle.epoch?.digest === digest && !awaitsAdmission(this.lifecycle) ? this.#genesis : null;
  }

  /** Returns why a reachable member is not participating, or null if no reason is known. */
  absenceOf(peer: NodeId): string | null {
    return absenceOf(this.lifecycle, peer);
  }

  async restart(): Promise<void> {
    const { member } = this;
    await (this.#reloader.isNeededFor(member) ? this.#reload(member) : member.restart());
    this.#router.repeatSuspicions();
    this.#runner.dispatch({ kind: 'mechanism-changed' });
    this.#events.emit({ type: 'node-restarted', node: this.#deps.self });
  }

  /** Shortens the backoff of a failed mechanism. Call it when the damage that caused the failure has been repaired. */
  resetRestarts(): void {
    this.#supervisor.resetRestarts();
  }

  /** Offers an epoch that has been decided without this member's mechanism. */
  enter(genesis: Genesis): void {
    this.#offerEpoch(async () => ({ genesis, offer: null }));
  }

  /**
   * Checks that this node could enter the epoch and preloads its mechanism. Throws the reason if the node could not
   * enter.
   */
  preflight(epoch: Epoch): Promise<void> {
    this.#connections.onProposal(epoch);
    const bound = this.limits.lowestIn(epoch).stateBytes;
    return this.health.trackPreflight(epoch, preflight(epoch, this.#member, this.#deps, this.#preloader, bound));
  }

  /** Has a running member's application try the rules of the next epoch. If that harms its state, it restarts. */
  rehearse(next: Epoch): void {
    const member = this.#member;
    if (member?.kind.hasLog !== true || !member.state.complete || member.sealed || this.state.needsReload) return;
    try {
      this.state.rehearse(next);
    } catch (thrown) {
      if (this.state.needsReload) member.driver.fail(errorFrom(thrown));
      throw thrown;
    }
  }

  /** Loads the mechanism of an epoch that needs no preflight checks. */
  preload(member: EpochMember, next: Epoch): Promise<void> {
    return this.#preloader.preload(member.deps.plugin, next, { keepsLog: canContinueWith(member, next) });
  }

  send(to: NodeId, message: PeerMessage, lane?: Lane): boolean {
    return this.links.send(to, message, lane);
  }

  async end(reason: HyperSyncError, drainMs: number): Promise<void> {
    if (this.lifecycle.phase.kind === 'stopped') return;
    this.#runner.dispatch({ kind: 'stopped', error: reason });
    this.#runner.stopTicking();
    this.#download.cancel();
    this.health.stop();
    await Promise.all([this.#supervisor.stop(), this.state.checkpointed?.backups?.close()]);
    // The last changes may have come while a save was in progress.
    await this.#runner.save();
    await Promise.all([this.#member?.end(reason), this.#previous.end(reason), this.#preloader.close(reason)]);
    this.health.sendLastReport();
    await this.#transport?.close({ drainMs });
    await this.state.close();
    // The peers' log marks are only a safeguard, so a disk that cannot store them must not prevent the stop.
    await this.#deps.storage.storageIds.flush().catch(onLastFlushFailed);
  }

  #createHealthMonitor(): HealthMonitor {
    const deps = this.#deps;
    return new HealthMonitor({
      ...deps,
      node: this,
      random: this.#randomSeed,
      now: () => deps.time.monotonic() / 1000,
      // A peer would take the length of a possible copy's log for that of the member's.
      send: (to, message, lane) =>
        (message.t !== 'progress' || this.lifecycle.contestedSince === null) && this.send(to, message, lane),
      isVoter: (peer) => claimsSeat(this.lifecycle, peer),
      emit: this.#events.emit,
      stateProblem: () => this.#events.observer?.absence() ?? null,
      dispute: () => this.#events.observer?.dispute() ?? null,
      isCongested: () => this.links.congestion.isActive,
      onAbsenceChanged: () => this.#runner.dispatch({ kind: 'mechanism-changed' }),
      onArrivalChanged: () => this.#runner.dispatch({ kind: 'tick' }),
      onPeerOutdated: (peer) => this.#reports.peerIgnored('lost-data', peer),
      onOutdated: () => this.#runner.dispatch({ kind: 'votes-lost' }),
    });
  }

  #createRunner(): LifecycleRunner {
    return new LifecycleRunner(this.#deps, this.#events, {
      facts: () => this.#facts,
      member: () => this.#member,
      send: (to, message) => this.send(to, message),
      enqueue: (task) => this.#supervisor.enqueue(task),
      carryOut: (effect) => this.#carryOut(effect),
      report: (thrown) => this.failures.report(thrown),
      onBrokenInvariant: (error) => this.failures.onLifecycleFailed(errorFrom(error)),
    });
  }

  #createRouter(): PeerRouter {
    return new PeerRouter({
      runner: this.#runner,
      now: () => this.#deps.time.monotonic() / 1000,
      transfer: (from, message) => this.state.receive(from, message),
      download: this.#download,
      genesisOf: (digest) => this.genesisOf(digest),
      send: (to, message) => this.send(to, message),
      health: this.health,
      current: () => this.#member,
      previous: () => this.#previous.member,
      resume: (epoch) =>
        this.#supervisor.enqueue(() =>
          this.#previous.resume(epoch, (genesis) => createFormerMember(genesis, this.#surroundings)),
        ),
      certifier: this.certifier,
      capacity: (from, { capacity, isReply }) => {
        this.limits.record(from, capacity);
        if (!isReply) this.send(from, { t: 'capacity', capacity: this.#deps.plan, isReply: true });
      },
      reports: this.#reports,
      migration: this.#events.peerMessage,
      call: this.#events.peerCall,
      epochAnnounced: () => this.#dropPreviousSoon(),
    });
  }

  get #facts(): Omit<Facts, 'now'> {
    const member = this.#member;
    return {
      links: this.peers,
      prospective: this.#connections.prospective,
      copySources: this.state.copies.sources,
      isRunning: this.health.isParticipating,
      lacksWrites: member?.isCatchingUp === true,
      unreached: this.health.unreached,
      isEnding: member !== null && (member.isLeaving || member.sealed),
      isUnused: (member?.state.applied ?? 0) === 0,
      // Only the identity report needs this costly judgement, and a node is never ready before its mechanism.
      isReady:
        member?.driver.lastStatus?.ready === true &&
        this.lifecycle.setup.identity !== null &&
        this.health.judge().ready,
      status: member?.driver.lastStatus ?? null,
    };
  }

  get #surroundings(): MemberSurroundings {
    return {
      deps: this.#deps,
      events: this.#events,
      state: this.state,
      preloader: this.#preloader,
      reports: this.#reports,
      send: (to, channel, bytes, lane) => {
        if (!maySign(this.lifecycle)) return false;
        this.health.exchange.introduce(to, lane);
        return this.#transport?.send(to, channel, bytes, lane) ?? false;
      },
      links: this.links,
      seed: this.#randomSeed,
      current: () => this.#member,
      onLoaded: (member) => this.health.progress.recordStart(member),
      onSealed: (member, end) => this.#events.settleSeal(member, end, (agreed) => this.#onSealed(member, agreed)),
      onFailure: (member, error) => this.failures.onMemberFailed(member, error),
    };
  }

  #carryOut(effect: EpochEffect): void {
    switch (effect.kind) {
      case 'connect':
        return this.#connections.update();
      case 'download':
        if (effect.isCorrection) this.#events.observer?.onGenesisDiffers();
        return void this.#download.start(effect.digest).catch(this.failures.report);
      case 'cancel-download':
        return this.#download.cancel();
      case 'enter':
        return this.#supervisor.enqueue(() => this.#enter(effect));
      case 'correct':
        return this.#supervisor.enqueue(() => this.#correct(effect.genesis));
      case 'deliver-early':
        return this.#router.epochEntered();
      case 'retire':
        this.#member?.retire(effect.reason).catch(this.failures.report);
        return this.#runner.dispatch({ kind: 'mechanism-changed' });
    }
  }

  /** Offers the lifecycle the epoch that `find` returns, once the earlier tasks have finished. */
  #offerEpoch(find: () => Promise<EpochEntry | null>): void {
    this.#supervisor.enqueue(async () => {
      try {
        const entry = await find();
        if (entry !== null) this.#runner.dispatch({ kind: 'offered', entry });
      } catch (thrown) {
        this.#offerAgain(find, thrown);
      }
    });
  }

  /**
   * Handles a failure to enter an epoch. The previous epoch has ended, so the node can only retry. The cause, such as a
   * full disk, may be temporary.
   */
  #offerAgain(find: () => Promise<EpochEntry | null>, thrown: unknown): void {
    this.failures.report(thrown);
    if (this.#deps.autoRestart) this.#supervisor.scheduleTransition(() => this.#offerEpoch(find));
    else this.#runner.dispatch({ kind: 'genesis-unusable' });
  }

  async #onDownloaded(from: NodeId, bytes: Uint8Array): Promise<void> {
    const genesis = await validateGenesis(from, bytes, this.#deps, this.#preloader, this.#events.emit);
    const isUsable = genesis !== null && (genesis.epoch.number > 1 || this.#fitsFounder(from, genesis.epoch, bytes));
    this.#runner.dispatch(isUsable ? { kind: 'downloaded', genesis } : { kind: 'genesis-unusable' });
  }

  /** Whether a founder's code could run a peer's epoch. It stops if not, unless that peer may have the wrong code. */
  #fitsFounder(peer: NodeId, epoch: Epoch, genesis: Uint8Array): boolean {
    try {
      this.#deps.checkPlugin?.(epoch);
      this.state.requireFit(epoch);
      return true;
    } catch (thrown) {
      if (isFoundedWith(this.lifecycle, sha512Hex(genesis))) this.failures.report(thrown);
      else
        this.#events.emit({
          type: 'node-failed',
          node: this.#deps.self,
          error: otherFounderError(peer, epoch, thrown),
        });
      return false;
    }
  }

  /**
   * Stores a genesis, loads its mechanism and then switches to it. With this order, after a crash at any point, the
   * node resumes in either the old epoch or the new one.
   */
  async #enter({ entry, keepsFiles }: Extract<EpochEffect, { kind: 'enter' }>): Promise<void> {
    if (hasEnded(this.lifecycle)) return;
    const { genesis } = entry;
    const previous = this.#member;
    // Two mechanisms must not use one log.
    const staysForPeers = previous?.sealed === true && genesis.transferred.kind !== 'continued';
    let entered: EpochMember;
    try {
      this.#deps.checkPlugin?.(genesis.epoch);
      this.state.requireFit(genesis.epoch);
      if (keepsFiles) await this.#keepFiles(genesis.epoch.number);
      await this.#deps.storage.begin(entry);
      this.#runner.dispatch({ kind: 'stored' });
      if (previous !== null && !staysForPeers) await retireUnsealed(previous, genesis);
      entered = await loadMember(genesis, this.#surroundings);
    } catch (thrown) {
      this.#runner.dispatch({ kind: 'switch-failed' });
      if (this.failures.mustRejoinAfter(thrown, genesis.epoch)) this.#runner.dispatch({ kind: 'votes-lost' });
      return this.#offerAgain(async () => entry, thrown);
    }
    this.#runner.dispatch({ kind: 'loaded', epoch: genesis.epoch });
    await this.#runner.save();
    this.#offer = entry.offer;
    this.#dropPrevious();
    this.#previous.member = staysForPeers ? previous : null;
    this.#switchTo(entered);
    const running = this.run().catch((thrown: unknown) => this.failures.onMemberFailed(entered, thrown));
    // A founder waits for its peers, and needs the queue meanwhile.
    if (!holdsMechanism(this.lifecycle)) await running;
  }

  async #keepFiles(epoch: number): Promise<void> {
    const { storage, self } = this.#deps;
    if (storage.keep === undefined) return;
    await storage.keep();
    this.#events.emit({ type: 'identity', node: self, identity: { kind: 'kept', epoch } });
  }

  #switchTo(member: EpochMember): void {
    const { epoch, bytes } = describeEpoch(member);
    this.#reports.begin();
    this.#member = member;
    this.#genesis = bytes;
    this.#connections.reset();
    this.#runner.dispatch({ kind: 'entered', epoch });
    this.health.enter(member);
    this.limits.enter(member.genesis.epoch);
    // Nodes that did not count each other as members may have ignored what they announced when they connected.
    for (const peer of member.peers) this.#announceCapacity(peer);
    this.#dropPreviousSoon();
    this.#runner.dispatch({ kind: 'mechanism-changed' });
    this.#router.epochEntered();
    this.#reports.entered(member.genesis);
    this.certifier.enter(subjectToCertify(member, epoch));
    this.#events.notifier.notify();
  }

  async #correct(genesis: Genesis): Promise<void> {
    const { phase, epoch } = this.lifecycle;
    if (epoch?.record.number !== genesis.epoch.number || phase.kind === 'switching') return;
    try {
      const { member } = this;
      if (genesis.epoch.number > 1) return await this.#reloader.correctGenesis(member, genesis);
      await this.#reloader.adoptRecord(member, genesis.epoch);
      await this.#reload(member).catch((thrown: unknown) => this.failures.onMemberFailed(member, thrown));
    } catch (thrown) {
      this.#runner.dispatch({ kind: 'genesis-unusable' });
      this.failures.report(thrown);
    }
  }

  async #reload(old: EpochMember): Promise<void> {
    const member = await this.#reloader.reload(old);
    if (member === null) return;
    this.#member = member;
    if (member.genesis !== old.genesis) {
      const { epoch, bytes } = describeEpoch(member);
      this.#genesis = bytes;
      this.#runner.dispatch({ kind: 'corrected', epoch });
      this.certifier.enter(subjectToCertify(member, epoch));
    }
    const running = this.run().catch((thrown: unknown) => this.failures.onMemberFailed(member, thrown));
    if (!holdsMechanism(this.lifecycle)) await running;
  }

  #onPeer(peer: PeerState): void {
    const isFounding = statusOf(this.lifecycle) === 'founding';
    this.#events.emit({ type: 'peer', node: this.#deps.self, peer, isFounding });
    this.health.onPeerChanged(peer);
    this.#runner.dispatch({ kind: 'link-changed', link: peer });
    if (peer.connected) {
      this.certifier.sendSignature(peer.id);
      this.#announceCapacity(peer.id);
    }
    this.#events.notifier.notify();
  }

  /** Tells a peer this node's memory plan. The nodes of an embedded cluster skip this, because they share one plan. */
  #announceCapacity(to: NodeId): void {
    if (this.#deps.reporting !== undefined) this.send(to, { t: 'capacity', capacity: this.#deps.plan, isReply: false });
  }

  /** While this node waits for a checkpoint, its peers must not count on it. */
  #onLoading(isLoading: boolean): void {
    this.#events.emit({ type: 'state-transfer', node: this.#deps.self, isFinished: !isLoading });
    this.#runner.dispatch({ kind: 'mechanism-changed' });
  }

  #onSealed(member: EpochMember, end: Sealed): void {
    this.#reports.sealed(end);
    const deps = { node: this.#deps, preloader: this.#preloader, state: this.state, events: this.#events };
    this.#offerEpoch(async () => {
      if (member !== this.#member) return null;
      const entry = await nextEpochEntry(member, end, deps);
      await this.#events.concluded?.(member, entry.genesis);
      const comparing = this.#events.observer?.compareHandover(member, entry.genesis) ?? null;
      // The queue must stay free meanwhile, so that the node can enter the epoch with the genesis of its peers.
      comparing?.then((mayEnter) => mayEnter && this.#offerEpoch(async () => entry)).catch(this.failures.report);
      return comparing === null ? entry : null;
    });
  }

  /**
   * Drops the previous epoch once all members have entered this one. It waits out a grace period first, because removed
   * members learn of their removal in the previous epoch.
   */
  #dropPreviousSoon(): void {
    // A repair replaces the member within its epoch.
    const epoch = this.#member?.genesis.epoch.number;
    const isDue = (): boolean =>
      epoch === this.#member?.genesis.epoch.number && this.lifecycle.phase.kind !== 'stopped';
    if (this.behind.length === 0) setTimeout(() => isDue() && this.#dropPrevious(), GRACE_MS).unref();
  }

  #dropPrevious(): void {
    const hadPrevious = this.#previous.member !== null;
    if (this.#member !== null) this.#previous.drop(this.#member).catch(this.failures.report);
    if (hadPrevious) this.#connections.update();
  }

  readonly #randomSeed = (): number => new DataView(this.#deps.random.bytes(4).buffer).getUint32(0);
}
