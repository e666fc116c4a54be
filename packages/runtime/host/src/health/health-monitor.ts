import { codes, HyperSyncError } from '@hypersync/base';
import type { Lane, NodeId } from '@hypersync/interface';
import { NOT_CONNECTED_YET, type PeerState } from '@hypersync/network';
import { Application } from '@hypersync/state';
import type { NodeStorage } from '../datadir/node-storage.ts';
import { FEATURE_VERSION, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Stall } from '../epoch/messages/vitals.ts';
import { isStatusMessage, type FeatureSupport, type PeerMessage } from '../epoch/peer-messages.ts';
import { pluginFeatureVersion, type AdmittedPlugin } from '../plugins/admission.ts';
import type { Reach } from './arrival.ts';
import {
  judgeHealth,
  type Condition,
  type Health,
  type MemberFacts,
  type MigrationReadiness,
  type Reporting,
  type Unreadiness,
} from './health.ts';
import { MemberProgress, type ProgressDeps } from './member-progress.ts';
import { TICK_MS } from './running-clock.ts';
import { SelfCheck, type SelfCheckDeps } from './self-check.ts';
import { StatusExchange, type ExchangeDeps, type OwnStatus } from './status-exchange.ts';
import { featureVersionOf, isOldEpoch } from '../epoch/old-rules.ts';

/** The state of the node that a {@link HealthMonitor} observes. */
export interface MonitoredNode {
  readonly isMember: boolean;
  readonly member: EpochMember;
  readonly ended: HyperSyncError | null;
  readonly fault: HyperSyncError | null;
  readonly peers: readonly PeerState[];
  /** The members that have not announced this epoch or a later one. */
  readonly behind: readonly NodeId[];
  readonly waitingError: HyperSyncError;
  readonly hasMissedEpoch: boolean;
  readonly isAsking: boolean;
  absenceOf(peer: NodeId): string | null;
  conditionOf(peer: NodeId): Condition | null;
  /** The members that a peer cannot count on, by its last report. */
  unreachedBy(peer: NodeId): readonly NodeId[];
}

export interface MonitorDeps
  extends
    Pick<ProgressDeps, 'self' | 'isVoter' | 'onPeerOutdated' | 'onOutdated' | 'onArrivalChanged'>,
    Pick<ExchangeDeps, 'now' | 'send'>,
    Pick<SelfCheckDeps, 'emit' | 'isCongested' | 'onAbsenceChanged'> {
  readonly node: MonitoredNode;
  readonly storage: NodeStorage;
  /** If this is absent, the node sends no progress reports. */
  readonly reporting?: Reporting;
  readonly plugin: (mechanism: string) => AdmittedPlugin;
  /** Returns why the node does not serve its state, or null. */
  readonly stateProblem?: () => string | null;
  /** Returns the dispute that keeps the node from answering writes, or null. */
  readonly dispute?: () => string | null;
  /** Returns 32 random bits. */
  readonly random: () => number;
}

/** Gathers the facts about a node and its peers from which {@link judgeHealth} judges. */
export class HealthMonitor {
  readonly exchange: StatusExchange;
  readonly progress: MemberProgress;
  readonly selfCheck: SelfCheck;
  /** What the members of an old epoch wait for before they raise the feature version, in full sentences. */
  awaitedForRaise = 'The members raise it once all of them run this release.';
  readonly #deps: MonitorDeps;
  /** Distinguishes this process from earlier ones on the same data directory. */
  readonly #run: number;
  /** The last epoch for which this node was asked to run its preflight checks. */
  #candidate: { readonly epoch: Epoch; isReady: boolean } | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: MonitorDeps) {
    const { node, reporting, random } = deps;
    this.#deps = deps;
    this.#run = reporting === undefined ? 0 : random();
    const connectedPeers = (): NodeId[] => node.peers.filter(({ connected }) => connected).map(({ id }) => id);
    const peerCount = (): number => (node.isMember ? node.member.peers.length : 0);
    const exchange = new StatusExchange({ ...deps, own: () => this.#ownStatus(), peerCount, connectedPeers });
    this.exchange = exchange;
    this.progress = new MemberProgress({
      ...deps,
      exchange,
      send: (to, notice) => deps.send(to, notice, 'control'),
      storageIds: deps.storage.storageIds,
      catchUpMarks: reporting === undefined ? null : deps.storage,
      run: this.#run,
      applied: () => node.member.state.applied,
      reachOf: (peer) => this.#reachOf(peer),
    });
    const { volume } = deps.storage;
    this.selfCheck = new SelfCheck({ ...deps, exchange, volume, judge: (ignored) => this.judge(ignored) });
  }

  start(): void {
    if (this.#deps.reporting === undefined) return;
    this.#scheduleTick();
    this.selfCheck.start();
  }

  /** Stops the periodic checks. */
  stop(): void {
    clearTimeout(this.#timer);
    this.progress.stop();
    void this.selfCheck.stop();
  }

  /** Tells the peers the final length of the closed log, by which they recognize an old copy. */
  sendLastReport(): void {
    const status = this.#timer === undefined ? null : this.#ownStatus();
    if (status !== null) this.exchange.broadcast(status.progress);
  }

  /** Call when this node has entered an epoch. */
  enter(member: EpochMember): void {
    this.exchange.introduceAgain();
    this.progress.enter(member);
  }

  onPeerChanged({ id, connected }: PeerState): void {
    this.exchange.introduceAgain(id);
    if (connected) this.exchange.introduce(id, 'control');
    this.progress.peerChanged(connected);
  }

  /**
   * Call with every control message.
   *
   * @param isRecognized Whether the peer is who this node's epoch says. The progress of any other peer is ignored.
   */
  receive(from: NodeId, message: PeerMessage, lane: Lane, isRecognized: boolean): void {
    this.exchange.observe(from, message);
    if (!isRecognized && message.t !== 'vitals') return;
    if (isStatusMessage(message)) this.progress.receive(from, message, lane);
    else if (message.t === 'outdated') this.progress.onAccused(from, message);
  }

  /**
   * @param ignored A kind of stall to leave out of the judgement.
   * @throws HS-2020 if the node has entered no epoch.
   */
  judge(ignored?: Stall): Health {
    const { stalls } = this.selfCheck;
    const { self, node, reporting } = this.#deps;
    const { descriptor, kind, genesis, driver, isLeaving } = node.member;
    const { lastStatus: status } = driver;
    const peers = new Map<NodeId, PeerState>();
    for (const peer of node.peers) peers.set(peer.id, peer);
    // A peer announces a new epoch before its next report, and a peer that has sent neither may be in any epoch.
    const isInEarlierEpoch = (id: NodeId): boolean =>
      (this.progress.lastReportOf(id)?.epoch ?? Infinity) < genesis.epoch.number && node.behind.includes(id);
    const lags = kind.hasLog || this.progress.frontiers !== null ? this.progress.lags() : null;
    const ownProblem = fetchingProblem(node.member) ?? this.#deps.stateProblem?.();
    const members = genesis.epoch.members.map(({ id, address, hasMoved }): MemberFacts => {
      const peer = peers.get(id);
      const knownAddress = peer?.address || address || (id === self ? reporting?.address : '');
      const stall = id === self ? stalls.own : stalls.stallOf(id);
      return {
        id,
        address: hasMoved === true ? address : (knownAddress ?? ''),
        versions: this.#versionsOf(id),
        peer,
        absence: (id === self ? ownProblem : null) ?? this.absenceOf(id),
        stall: stall === ignored ? null : stall,
        missesEpoch: id === self ? node.hasMissedEpoch : isInEarlierEpoch(id),
        announced: node.conditionOf(id),
        unreached: kind.waitsFor === 'rounds' ? node.unreachedBy(id) : [],
        lag: lags?.get(id),
      };
    });
    const leaderHasQuorum = this.progress.currentReportOf(status?.leader ?? self)?.hasQuorum === true;
    const { ended, fault, isAsking } = node;
    return judgeHealth({
      self,
      descriptor,
      epoch: genesis.epoch,
      status,
      ended,
      fault,
      isLeaving,
      isAsking,
      leaderHasQuorum,
      members,
      hindrance: this.oldEpochProblem ?? this.#deps.dispute?.() ?? restoringProblem(node.member),
    });
  }

  /** Why the node takes no requests, if it is in an old epoch; otherwise null. */
  get oldEpochProblem(): string | null {
    const { self, node } = this.#deps;
    const epoch = node.isMember ? node.member.genesis.epoch : null;
    if (epoch === null || !isOldEpoch(epoch)) return null;
    return `Node "${self}" takes no requests while the cluster is at feature version ${featureVersionOf(epoch)}. ${this.awaitedForRaise}`;
  }

  get unreadiness(): Unreadiness | null {
    const { node } = this.#deps;
    if (node.isMember) return this.judge().reason;
    return { kind: 'waiting', message: node.waitingError.message };
  }

  /** @throws HS-2059 while the disk hangs. Its reason tells the client that the write has had no effect. */
  requireWorkingDisk(): void {
    const reason = this.selfCheck.stalls.own === 'disk' ? this.unreadiness : null;
    if (reason !== null)
      throw new HyperSyncError(codes.noQuorum, reason.message, { details: { reason: 'not-accepted' } });
  }

  /** Whether the peers can count on this node's mechanism. */
  get isParticipating(): boolean {
    const { node } = this.#deps;
    if (!node.isMember || this.selfCheck.stalls.isAbsent) return false;
    return node.member.driver.ended === null && !node.member.state.isLoading;
  }

  /**
   * The members that this node cannot count on, if its epoch runs in rounds. The list does not depend on the lists that
   * the peers report, so that two members never wait for each other's report.
   */
  get unreached(): readonly NodeId[] {
    const { node } = this.#deps;
    if (!node.isMember || node.member.kind.waitsFor !== 'rounds') return [];
    const works = (id: NodeId): boolean => this.absenceOf(id) === null && this.selfCheck.stalls.stallOf(id) !== 'disk';
    const reached = node.peers.filter(({ id, connected, suspected }) => connected && !suspected && works(id));
    return node.member.peers.filter((peer) => !reached.some(({ id }) => id === peer));
  }

  /** Returns why a reachable member is not participating, or null if no reason is known. */
  absenceOf(peer: NodeId): string | null {
    if (this.progress.isOutdated(peer)) return 'it was restored from an old copy of its data directory';
    if (this.progress.frontiers?.differsFrom(peer) === true) return 'its state has diverged from that of this node';
    return this.#deps.node.absenceOf(peer);
  }

  /** Returns what a member's build supports, or null if it has declared nothing. */
  supportOf(id: NodeId): FeatureSupport | null {
    const { self, reporting } = this.#deps;
    if (id === self && reporting !== undefined) return this.#ownSupport();
    return this.exchange.of(id).build?.declared ?? null;
  }

  /** Records the outcome of this node's preflight checks for an epoch, which the other members then learn. */
  async trackPreflight(epoch: Epoch, checks: Promise<void>): Promise<void> {
    const candidate = { epoch, isReady: false };
    this.#candidate = candidate;
    await checks;
    candidate.isReady = true;
  }

  /** The readiness of the members for the last epoch that this node was asked to prepare; null if there is none. */
  get preparation(): MigrationReadiness | null {
    if (this.#candidate === null) return null;
    const { epoch, isReady } = this.#candidate;
    const isPrepared = (id: NodeId): boolean =>
      id === this.#deps.self ? isReady : this.progress.lastReportOf(id)?.prepared === nameOf(epoch);
    const members = epoch.members.map(({ id }) => ({ id, ready: isPrepared(id) }));
    return { epoch: epoch.number, mechanism: epoch.mechanism, members };
  }

  #scheduleTick(): void {
    this.#timer = setTimeout(() => {
      this.#scheduleTick();
      this.selfCheck.tick();
      this.progress.tick(this.exchange.tick());
    }, TICK_MS).unref();
  }

  /**
   * Returns whether a peer can pass on its writes. A suspected peer still counts as available, because a pause of a few
   * seconds says nothing about its writes.
   */
  #reachOf(id: NodeId): Reach {
    const peer = this.#deps.node.peers.find((each) => each.id === id);
    if (peer?.connected !== true) return peer?.problem === NOT_CONNECTED_YET ? 'available' : 'unreachable';
    return this.absenceOf(id) === null && this.selfCheck.stalls.stallOf(id) === null ? 'available' : 'inactive';
  }

  #versionsOf(id: NodeId): MemberFacts['versions'] {
    const { self, node, reporting } = this.#deps;
    if (id === self && reporting !== undefined)
      return { runtime: reporting.runtimeVersion, plugin: node.member.descriptor.version };
    const report = this.progress.lastReportOf(id);
    return report === null ? null : { runtime: report.runtime, plugin: report.plugin };
  }

  #ownSupport(): FeatureSupport {
    const { node, plugin } = this.#deps;
    const ofPlugin = node.isMember
      ? pluginFeatureVersion(plugin(node.member.genesis.epoch.mechanism))
      : FEATURE_VERSION;
    return { runtime: FEATURE_VERSION, plugin: Math.min(FEATURE_VERSION, ofPlugin) };
  }

  /** Returns null if this node sends no reports. A node that is not a member reports epoch 0 and no progress. */
  #ownStatus(): OwnStatus | null {
    const { self, node, reporting } = this.#deps;
    if (reporting === undefined) return null;
    const member = node.isMember ? node.member : null;
    const progress = {
      t: 'progress',
      epoch: member?.genesis.epoch.number ?? 0,
      run: this.#run,
      recordsAtStart: member?.recordsAtStart ?? 0,
      records: member?.records ?? 0,
      applied: member?.state.applied ?? 0,
      hasQuorum: member?.driver.lastStatus?.leader === self && this.judge().mayStillFail >= 0,
      runtime: reporting.runtimeVersion,
      plugin: member?.descriptor.version ?? '',
      prepared: this.#candidate?.isReady === true ? nameOf(this.#candidate.epoch) : '',
    } as const;
    const declaration = { t: 'supports', run: this.#run, ...this.#ownSupport() } as const;
    return { declaration, starts: this.progress.frontiers === null ? null : this.progress.starts, progress };
  }
}

function fetchingProblem({ state, isCatchingUp, awaitedPeers }: EpochMember): string | null {
  if (state.isLoading) return 'it is fetching the state from its peers';
  return isCatchingUp ? `it is fetching the state from ${awaitedPeers.map((id) => `"${id}"`).join(', ')}` : null;
}

const nameOf = ({ number, mechanism }: Epoch): string => `${number} ${mechanism}`;

/** Returns why a member's requests wait for its application, or null. */
function restoringProblem({ self, state: { machine } }: EpochMember): string | null {
  const isRestoring = machine instanceof Application && !machine.isUsable;
  return isRestoring ? `Node "${self}" waits for the application to restore a snapshot.` : null;
}
