import { isDeepStrictEqual } from 'node:util';
import { errorFrom, toHex } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { writerId, type NodeId } from '@hypersync/interface';
import type { RememberedCluster } from '../datadir/cluster-file.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import { hasIdentity, incarnationIn, replacedBetween, type IdentityReport } from '../epoch/identity.ts';
import { countIn, lineageOf, writerOf } from '../epoch/lineage.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { judgeEntry } from './admission.ts';
import { Announcer, type SendReport } from './announcer.ts';
import { Founding } from './founding.ts';
import { formatIntroduction, parseIntroduction } from './peer-reports.ts';
import type { Readmission } from './readmitter.ts';
import { RejoinRequests, rejoinStatement } from './rejoin-requests.ts';
import { IdentityView, incarnationsHoldSince, isWithoutData, type IdentifiedNode } from './view.ts';

const TICK_MS = 250;
const FOUNDING_MS = 3_000;

const onStepFailed = bestEffortErrorHandler('Storing the identity of the node');

/** What follows from a change of a node's identity. */
export interface IdentityActions {
  readonly notifier: ChangeNotifier;
  readonly send: SendReport;
  /** Whether the node has been removed or halted. */
  readonly isExcluded: () => boolean;
  /** Called when the node starts to take part in its first epoch, or learns the cluster's ID. */
  readonly introduce: () => void;
  /** Called when all members of the remembered cluster are blank. */
  readonly startAfresh: () => void;
  /** Called when the node must stop its mechanism, because it lacks votes that it has cast. */
  readonly withdraw: () => void;
  /** Called when the node has data of a cluster that was founded under the names of an older one. */
  readonly supersede: (epoch: number) => void;
  readonly readmit: (member: EpochMember, readmission: Readmission) => void;
}

/**
 * Establishes who a networked node is: it founds the cluster once, keeps the node from voting after it has lost its
 * data, and brings it and its peers back. All decisions are taken in `#step`, one at a time, from the peers' reports.
 */
export class Identity {
  readonly view: IdentityView;
  readonly #node: IdentifiedNode;
  readonly #actions: IdentityActions;
  readonly #founding: Founding;
  readonly #requests: RejoinRequests;
  readonly #announcer: Announcer;
  readonly #process: string;
  /** The peers that have been blank since this process started, and have not returned to the remembered cluster. */
  readonly #seenBlank = new Set<NodeId>();
  #proof = { incarnation: '', signature: '' };
  /** Whether the node exchanges mechanism messages. It is set only once its identity is durable. */
  #takesPart = false;
  #isNewCluster = false;
  #connectedAt = Number.NEGATIVE_INFINITY;
  /** The member whose loss of data the next step must handle. */
  #losing: EpochMember | null = null;
  #steps: Promise<void> = Promise.resolve();
  #isStepQueued = false;
  #fileWrites: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #phase: 'loading' | 'running' | 'stopped' = 'loading';

  constructor(node: IdentifiedNode, actions: IdentityActions) {
    this.view = new IdentityView(node);
    this.#node = node;
    this.#actions = actions;
    this.#founding = new Founding(this.view);
    this.#requests = new RejoinRequests(this.view);
    this.#announcer = new Announcer(this.view, actions.send);
    this.#process = toHex(node.random.bytes(16));
  }

  get takesPart(): boolean {
    return this.#takesPart;
  }

  /** Whether the node must serve nothing, because it has lost its data. */
  get isWaiting(): boolean {
    return !this.#takesPart && (this.#losing !== null || this.view.awaitsAdmission);
  }

  /** Whether this node or a peer has just connected as a founder, and is about to take part. */
  get isSettling(): boolean {
    if (this.#node.now() - this.#connectedAt > FOUNDING_MS || this.view.lastEpoch !== 1) return false;
    const { connected, reports, standing } = this.view;
    if (isWithoutData(standing) || !this.#founding.isQuorum([this.#node.self, ...connected])) return false;
    const isJoining = (id: NodeId): boolean =>
      reports.introductions.get(id)?.incarnation === '' && !isWithoutData(reports.of(id)?.standing);
    return !this.#takesPart || connected.some(isJoining);
  }

  /** The text of the node's handshake. */
  get introduction(): string {
    return this.#takesPart ? formatIntroduction(this.view) : '';
  }

  /** Resolves to whether a node without an epoch may start from its configuration. */
  async mayBootstrap(): Promise<boolean> {
    if (this.#areAllBlank()) await this.#forget();
    return this.view.lastEpoch === 0;
  }

  /** Call before the node runs an epoch that it has entered or resumed. */
  async prepare(epoch: Epoch): Promise<void> {
    const { clusterId, stateLostInEpoch } = this.#node.storage.storageIds;
    const isUnfounded = epoch.number === 1 && hasIdentity(epoch) && clusterId === null;
    if (!isUnfounded && stateLostInEpoch < epoch.number) await this.#remember(epoch);
  }

  /** Call when the node has switched to another member. */
  entered({ genesis: { epoch } }: EpochMember, before: Epoch | null): void {
    const { self, emit, settings } = this.#node;
    this.#takesPart = this.view.standing === 'member';
    this.#losing = null;
    const hasReturned = this.#phase === 'running' && epoch.number > 1 && settings.clusterFile.found !== null;
    if (before === null && hasReturned) emit({ kind: 'rejoined', member: self, epoch: epoch.number });
    // A node that has skipped epochs cannot tell in which of them its peers came back.
    const isNext = before?.number === epoch.number - 1;
    const rejoined = replacedBetween(before ?? epoch, epoch).filter((id) => isNext || id === self);
    for (const member of rejoined) emit({ kind: 'rejoined', member, epoch: epoch.number });
    this.#schedule();
  }

  /** Call once the transport is open. */
  start(): void {
    this.#phase = 'running';
    this.#tick();
  }

  /** Resolves when the mechanism may run. One that could commit by itself waits until the peers have been asked. */
  async awaitTurn(member: EpochMember): Promise<void> {
    const commitsAlone = needsAllToSeal(member.descriptor) || this.#founding.isQuorum([member.self]);
    const isDecided = (): boolean => this.#takesPart || this.#phase === 'stopped' || isWithoutData(this.view.standing);
    if (commitsAlone) await this.#actions.notifier.until(isDecided, Number.POSITIVE_INFINITY);
  }

  /** Gives a founding in progress time to finish, because the next epoch must name its ID. */
  async awaitFounding(): Promise<void> {
    await this.#actions.notifier.until(() => this.view.standing !== 'founding', FOUNDING_MS);
  }

  async stop(): Promise<void> {
    this.#phase = 'stopped';
    clearTimeout(this.#timer);
    this.#actions.notifier.notify();
    await this.#steps;
  }

  peerChanged(peer: NodeId, isConnected: boolean): void {
    this.view.reports.connectionChanged(peer);
    if (isConnected) this.#connectedAt = this.#node.now();
    if (isConnected) this.#announcer.sendTo(peer, this.#reportFor(peer));
    this.#schedule();
  }

  /** Handles a control message before anything else does. Returns whether the rest of the node may see it. */
  screen(from: NodeId, message: PeerMessage): boolean {
    const { view } = this;
    if (message.t === 'identity') this.#receive(from, message);
    if (message.t === 'life') {
      view.reports.introductions.set(from, parseIntroduction(message.life));
      this.#actions.notifier.notify();
    }
    // An operator may add a blank node to another cluster than the one that it remembers.
    return !view.isForeign(from) || view.standing === 'blank';
  }

  /** Whether a peer's mechanism messages may count, as far as its handshake tells. */
  acceptsVotesOf(peer: NodeId): boolean {
    return this.view.reports.introductions.get(peer)?.incarnation !== '' && !this.view.isForeign(peer);
  }

  /** Whether a member's handshake has the incarnation with which it votes. The first one of a founder is stored. */
  recognizes(epoch: Epoch, member: NodeId, introduction: string): boolean {
    const { incarnation } = parseIntroduction(introduction);
    if (incarnation === '') return true;
    const named = incarnationIn(epoch, member);
    const isFirst = this.#node.storage.storageIds.matches(
      epoch.number,
      member,
      incarnation,
      incarnationsHoldSince(epoch),
    );
    return named === null ? isFirst : named === incarnation;
  }

  /** Whether the node may enter a later epoch that lists it. If it has been replaced there, it withdraws. */
  mayEnter(epoch: Epoch): boolean {
    if (this.#losing !== null) return false;
    const entry = judgeEntry(this.view, epoch, this.#takesPart);
    if (entry === 'replaced') this.loseState();
    return entry === 'allowed';
  }

  /** Call when the node turns out to lack votes that it has cast. */
  loseState(): void {
    const member = this.#node.member();
    if (member === null || this.#losing !== null || isWithoutData(this.view.standing)) return;
    this.#losing = member;
    this.#takesPart = false;
    this.#schedule();
  }

  #receive(from: NodeId, report: IdentityReport): void {
    const { reports, remembered } = this.view;
    const last = reports.of(from);
    reports.receive(from, report);
    const hasOldData = remembered?.clusterId == null ? report.epoch > 1 : report.clusterId === remembered.clusterId;
    if (report.standing === 'blank' || report.standing === 'founding') this.#seenBlank.add(from);
    else if (report.standing === 'lost' || hasOldData) this.#seenBlank.delete(from);
    // The peer must hear of this node as it is now, before this report can change that.
    if (last?.process !== report.process) this.#announcer.sendTo(from, this.#reportFor(from));
    if (!isDeepStrictEqual(last, report)) this.#schedule();
  }

  #tick(): void {
    this.#timer = setTimeout(() => this.#tick(), TICK_MS).unref();
    this.#schedule();
  }

  /** A step that fails is repeated at the next tick. */
  #schedule(): void {
    if (this.#isStepQueued || this.#phase !== 'running') return;
    this.#isStepQueued = true;
    this.#steps = this.#steps.then(async () => {
      this.#isStepQueued = false;
      if (this.#phase === 'running') await this.#step().catch(onStepFailed);
    });
  }

  async #step(): Promise<void> {
    const member = this.#node.member();
    if (this.#losing !== null) await this.#withdraw(this.#losing);
    else if (this.view.awaitsAdmission) await this.#wait();
    else if (this.view.standing === 'founding') await this.#found(member!);
    else if (this.view.standing === 'member' && !this.#takesPart) await this.#takePart(member!);
    else if (this.#takesPart && !this.#actions.isExcluded()) this.#checkForOlderCluster(member!);
    await this.#readmitPeers();
    this.#announcer.announce((peer) => this.#reportFor(peer));
  }

  async #found(member: EpochMember): Promise<void> {
    const outcome = await this.#founding.advance();
    if (member !== this.#node.member() || this.#losing !== null) return;
    if (outcome.kind === 'too-late') return this.loseState();
    if (outcome.kind === 'founded') {
      this.#node.storage.storageIds.setClusterId(outcome.clusterId);
      this.#isNewCluster = true;
      this.#node.emit(outcome);
      return this.#takePart(member);
    }
    if (!this.#takesPart && this.#founding.hasAsked && needsAllToSeal(member.descriptor)) await this.#takePart(member);
  }

  async #takePart(member: EpochMember): Promise<void> {
    await this.#node.storage.storageIds.flush();
    if (member === this.#node.member()) await this.#remember(member.genesis.epoch);
    if (this.#losing !== null) return;
    this.#takesPart = true;
    this.#actions.introduce();
    this.#actions.notifier.notify();
  }

  /**
   * A peer proves that its cluster is the older one by knowing an earlier incarnation of this node. That does not count
   * after a rebuild: if this cluster has a member of its own under the peer's name, or has forgotten the older one.
   */
  #checkForOlderCluster(member: EpochMember): void {
    const { view } = this;
    const { number } = member.genesis.epoch;
    const { leftovers } = view;
    const objectors = view.reports.where((report, id) => {
      if (leftovers.includes(id)) return false;
      const isOwnName = (view.expectedOf(id) ?? report.incarnation) === report.incarnation;
      return view.isObjection(report) && isOwnName && (view.isForeign(id) || (number === 1 && report.epoch > 1));
    });
    if (!view.isCredible(objectors)) return;
    if (!objectors.some((id) => view.isForeign(id))) return this.loseState();

    const isUnused =
      this.#isNewCluster && number === 1 && member.descriptor.guarantee === 'total-order' && member.state.applied === 0;
    if (!isUnused) return this.#actions.supersede(number);
    this.loseState();
    this.#node.storage.storageIds.setClusterId(null);
  }

  /** The node takes a new incarnation, unless the operator may still want writes that only it has. */
  async #withdraw(member: EpochMember): Promise<void> {
    const { storage, random } = this.#node;
    const { epoch } = member.genesis;
    const renews = hasIdentity(epoch) && !(await mayHaveOwnWrites(member));
    if (renews && member.recordsAtStart > 0) await storage.keep?.();
    if (this.#losing !== member) return;
    storage.storageIds.markStateLost(epoch.number, renews ? toHex(random.bytes(16)) : undefined);
    this.#losing = null;
    this.#actions.withdraw();
    this.#actions.notifier.notify();
    await storage.storageIds.flush();
  }

  async #wait(): Promise<void> {
    const { self, keys, storage } = this.#node;
    if (this.#areAllBlank()) {
      await this.#forget();
      return this.#actions.startAfresh();
    }
    const { incarnation } = this.view;
    if (this.#proof.incarnation === incarnation) return;
    await storage.storageIds.flush();
    // A node without a signing key has only its certificate to show.
    const [signed] = await Promise.allSettled([keys([]).sign(self, rejoinStatement(self, incarnation))]);
    this.#proof = { incarnation, signature: signed.status === 'fulfilled' ? toHex(signed.value) : '' };
  }

  #areAllBlank(): boolean {
    const { self, member, settings } = this.#node;
    const { remembered, standing } = this.view;
    if (remembered === null || remembered.incarnation === this.view.incarnation) return false;
    if (member() !== null || standing !== 'blank' || !settings.refounds) return false;
    return remembered.members.every(({ id }) => id === self || this.#seenBlank.has(id) || this.view.isForeign(id));
  }

  async #forget(): Promise<void> {
    this.#node.emit({ kind: 'all-blank', formerId: this.view.clusterId });
    await this.#writeFile(null);
  }

  async #readmitPeers(): Promise<void> {
    const member = this.#takesPart && !this.#actions.isExcluded() ? this.#node.member() : null;
    await this.#requests.update(member?.genesis.epoch ?? null);
    const { clusterId } = this.view;
    if (member === null || clusterId === null) return;
    const incarnations = this.#requests.approved(member);
    if (incarnations.size > 0) this.#actions.readmit(member, { clusterId, incarnations });
  }

  #remember({ number: epoch, mechanism, members, clusterId }: Epoch): Promise<void> {
    const { own: incarnation, clusterId: stored } = this.#node.storage.storageIds;
    return this.#writeFile({ clusterId: clusterId ?? stored, incarnation, epoch, mechanism, members });
  }

  /** A node runs without the file if it must, because released configurations may be in read-only folders. */
  #writeFile(cluster: RememberedCluster | null): Promise<void> {
    if (isDeepStrictEqual(cluster, this.view.remembered)) return this.#fileWrites;
    this.view.remembered = cluster;
    this.#fileWrites = this.#fileWrites
      .then(() => this.#node.settings.clusterFile.write(cluster))
      .catch((thrown: unknown) => this.#announcer.reportUnrecorded(errorFrom(thrown).message));
    return this.#fileWrites;
  }

  #reportFor(peer: NodeId): IdentityReport {
    const { standing, clusterId, incarnation, lastEpoch, awaitsAdmission } = this.view;
    const asksToRejoin = awaitsAdmission && this.#node.settings.rejoins && this.#proof.incarnation === incarnation;
    return {
      t: 'identity',
      standing,
      clusterId,
      incarnation,
      process: this.#process,
      epoch: lastEpoch,
      vote: lastEpoch === 1 && !isWithoutData(standing) ? this.#founding.vote : null,
      isWitness: this.#founding.isWitness,
      asksToRejoin,
      signature: asksToRejoin ? this.#proof.signature : '',
      supported: this.#requests.supported,
      expected: this.view.expectedOf(peer),
      refusal: this.#requests.refusalOf(peer),
    };
  }
}

/** Only a mechanism without a quorum acknowledges writes that no other member has. */
async function mayHaveOwnWrites(member: EpochMember): Promise<boolean> {
  if (!needsAllToSeal(member.descriptor)) return false;
  if (member.driver.lastStatus === null) return member.recordsAtStart > 0;
  const [frontier] = await Promise.allSettled([member.readFrontier()]);
  if (frontier.status === 'rejected') return true;
  const lineage = lineageOf(member.genesis);
  return countIn(frontier.value ?? {}, writerId(lineage, writerOf(lineage, member.self)!)) > 0;
}
