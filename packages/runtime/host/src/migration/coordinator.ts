import { canonicalJson, codes, HyperSyncError, isHyperSyncError, type JsonValue } from '@hypersync/base';
import type { Descriptor, Member, NodeId } from '@hypersync/interface';
import { canonicalSettings } from '@hypersync/settings';
import { describeConviction, readmitted } from '../epoch/convictions.ts';
import { decodeEpoch, encodeEpoch, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { includesHonestMember, needsAllToSeal } from '../epoch/fault-model.ts';
import { featureVersionOf, hasCheckpoints, nextFeatures, withUpgradePolicy } from '../epoch/features.ts';
import type { MigrationMessage, PeerMessage } from '../epoch/peer-messages.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { governEpoch } from '../governance/ledger.ts';
import { withConfiguredWeights, withGovernance, type GovernanceChange } from '../governance/requests.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { assessMigration, requiredAuthorizers, type MigrationAssessment } from './compatibility.ts';
import { lostInTransfer, lostOperations, lostWithMembers, withLosses } from './losses.ts';

/** The mechanism, settings and members that the next epoch should have. */
export interface MigrationTarget {
  readonly mechanism: string;
  /**
   * Settings that override the current configuration if the mechanism stays the same, and otherwise the defaults of the
   * mechanism and tier.
   */
  readonly config?: Epoch['config'];
  /** The members of the next epoch. The default is the current members. */
  readonly members?: Epoch['members'];
  /** Raises the cluster feature version, which cannot be undone. Every member must be ready for it. */
  readonly featureVersion?: number;
  /** Settings of the built-in store that override the current ones. They require feature version 2. */
  readonly store?: Epoch['store'];
  /** Enables or changes governance, or disables it if null. The default keeps it as it is. */
  readonly governance?: GovernanceChange;
  /** Replaces the policy of unattended upgrades, or removes it if null. The default keeps it as it is. */
  readonly unattended?: Epoch['unattended'] | null;
}

/** The result of a dry run: what a migration would do and what prevents it. */
export interface MigrationPlan {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: Epoch;
  /** Members that are unreachable and not part of the next epoch. The current epoch ends without them. */
  readonly lost: readonly NodeId[];
  /** Whether the migration is possible in principle, and what it loses. */
  readonly move: MigrationAssessment;
  /** The minimum number of members that must each receive the request from the operator. */
  readonly askers: number;
  /** Each member's preflight result: empty if it is ready, otherwise the reason, worded to follow the member's name. */
  readonly members: Readonly<Record<NodeId, string>>;
  /** Why the migration cannot start, or null if it can. */
  readonly problem: string | null;
}

/**
 * The phase of a migration.
 *
 * - `idle`: none is in progress.
 * - `preparing`: members are running their preflight checks.
 * - `sealing`: the stop sign has been proposed.
 * - `draining`: some members have not entered the new epoch yet.
 */
export type MigrationPhase = 'idle' | 'preparing' | 'sealing' | 'draining';

/**
 * A peer's reachability. `pending` means that it is neither connected nor suspected, as just after a start or a brief
 * silence.
 */
export type Presence = 'connected' | 'pending' | 'unreachable';

export interface MigrationDeps {
  readonly self: NodeId;
  readonly member: () => EpochMember;
  /** Why this node no longer participates; otherwise null. */
  readonly ended: () => HyperSyncError | null;
  readonly behind: () => readonly NodeId[];
  readonly agreement: () => Readonly<Record<NodeId, boolean | null>>;
  readonly notifier: ChangeNotifier;
  readonly send: (to: NodeId, message: PeerMessage) => boolean;
  readonly presence: (member: NodeId) => Presence;
  /** Connects to prospective members. An empty list disconnects them. */
  readonly invite: (members: Epoch['members']) => void;
  /** This and `defaultsOf` throw HS-2012 if the mechanism is not installed. */
  readonly descriptorOf: (mechanism: string) => Descriptor;
  readonly defaultsOf: (mechanism: string) => Epoch['config'];
  /** Runs this node's preflight checks for an epoch, and throws the first problem found. */
  readonly preflight: (epoch: Epoch, coordinator: NodeId) => Promise<void>;
}

/** Slightly longer than the longest reconnect backoff. */
const CONNECT_MS = 6_000;
const PREPARE_MS = 10_000;
const RETRY_MS = 100;
const MAY_STILL_FINISH =
  'Run hypersync migrate status to see the outcome, and hypersync status to see which members are missing. It is safe to repeat the request.';
const UNREACHABLE = 'is unreachable';
/** Limit on unanswered `prepare` requests from one member. */
const MAX_PENDING_PER_PEER = 4;
/**
 * How long a peer's `prepare` keeps the phase at `preparing`. It must expire, because a peer that crashes never sends
 * `over`.
 */
const PEER_PREPARE_TTL_MS = CONNECT_MS + PREPARE_MS;

/**
 * Migrates a running cluster to its next epoch; any member can coordinate. Until the stop sign is decided, nothing has
 * changed and the migration can be abandoned. After that, each member completes it independently of the coordinator.
 */
export class Migration {
  readonly #deps: MigrationDeps;
  /** This node's pending `prepare` requests by ID, with the answers so far. */
  readonly #requests = new Map<number, { readonly epoch: Uint8Array; readonly answers: Map<NodeId, string> }>();
  /** Number of unanswered `prepare` requests from each peer. They are handled one at a time. */
  readonly #pendingByPeer = new Map<NodeId, number>();
  #answering = Promise.resolve();
  #lastId = 0;
  #phase: 'idle' | 'preparing' | 'sealing' = 'idle';
  #isCancelled = false;
  /** The time and epoch number of each peer's latest `prepare`. */
  readonly #peerPrepares = new Map<NodeId, { readonly at: number; readonly epoch: number }>();
  /** Peers that were sent `prepare` and not yet `over`. */
  readonly #contacted = new Set<NodeId>();

  constructor(deps: MigrationDeps) {
    this.#deps = deps;
  }

  /** The current phase as this node sees it, also when another node coordinates. */
  get phase(): MigrationPhase {
    if (this.#phase !== 'idle') return this.#phase;
    const { sealed, genesis } = this.#deps.member();
    if (sealed) return 'sealing';
    const isPeerPreparing = this.#peerPrepares
      .values()
      .some(({ at, epoch }) => epoch > genesis.epoch.number && performance.now() - at < PEER_PREPARE_TTL_MS);
    if (isPeerPreparing) return 'preparing';
    return this.#deps.behind().length > 0 ? 'draining' : 'idle';
  }

  /**
   * For each other member, whether it started this epoch with the same record and state; null if it has not reported
   * yet. `hypersync migrate verify` shows this.
   */
  get agreement(): Readonly<Record<NodeId, boolean | null>> {
    return this.#deps.agreement();
  }

  /**
   * Cancels the migration that this node coordinates. Returns false if there is none, or the stop sign has already been
   * proposed.
   */
  cancel(): boolean {
    this.#isCancelled = this.#phase === 'preparing';
    return this.#isCancelled;
  }

  /** @internal Whether this node itself is running a migration. Unlike `phase`, no peer can influence it. */
  get isCoordinating(): boolean {
    return this.#phase !== 'idle';
  }

  /** The members that have not entered the current epoch yet, as far as this node knows. */
  get behind(): readonly NodeId[] {
    return this.#deps.behind();
  }

  /**
   * Runs the preflight checks on every member without migrating.
   *
   * @throws HS-2054 if this node is already coordinating a migration.
   */
  async plan(target: MigrationTarget): Promise<MigrationPlan> {
    this.#requireIdle();
    try {
      return await this.#plan(target, Number.POSITIVE_INFINITY);
    } finally {
      if (this.#phase === 'idle') this.#endPreparation();
    }
  }

  #endPreparation(): void {
    for (const other of this.#contacted) this.#deps.send(other, { t: 'over' });
    this.#contacted.clear();
    this.#deps.invite([]);
  }

  #requireIdle(): void {
    if (this.#phase !== 'idle')
      throw new HyperSyncError(codes.migrationSuperseded, 'This node is already coordinating a migration.');
  }

  async #plan(target: MigrationTarget, until: number): Promise<MigrationPlan> {
    const { genesis, descriptor, state } = this.#deps.member();
    const current = genesis.epoch;
    const { mechanism } = target;
    const wanted = withConfiguredWeights(genesis, target.members);
    const base = mechanism === current.mechanism ? current.config : this.#deps.defaultsOf(mechanism);
    const config = { ...base, ...canonicalSettings(target.config ?? {}) };
    const plain = { number: current.number + 1, mechanism, config, members: wanted, ...nextFeatures(current, target) };
    const next = this.#deps.descriptorOf(mechanism);
    const governed = withGovernance(plain, next, genesis, target.governance);
    const to = withUpgradePolicy(governed, current, target.unattended);
    const members = await this.#preflightAll(to, current, until);
    const nextIds = new Set(to.members.map(({ id }) => id));
    const lost = Object.keys(members).filter((id) => members[id] === UNREACHABLE && !nextIds.has(id));
    const returning = readmitted(genesis.convictions ?? [], current.members, to.members);
    const move = withLosses(assessMigration(descriptor, next), [
      ...lostOperations(state.machine, next),
      ...lostWithMembers(lost, descriptor),
      ...lostInTransfer(descriptor, current.config, next),
      ...returning.map((convicted) => `the exclusion of ${describeConviction(convicted)}`),
    ]);
    const expected = governEpoch(to, next, { ...genesis, convicted: [], uptimeReports: new Map() }).epoch;
    const problem = move.kind === 'refused' ? move.reason : this.#findObstacle(members, lost, current, expected);
    const askers = requiredAuthorizers(descriptor, current.members, current.config);
    const from = { epoch: current.number, mechanism: current.mechanism };
    return { from, to, lost, move, askers, members, problem };
  }

  /**
   * Plans the migration, seals the epoch and waits until this node has entered the next one, or has been removed if the
   * target excludes it. Under the Byzantine fault model, other members must receive the same request meanwhile (see
   * {@link MigrationPlan.askers}).
   *
   * @param options.allowWeaker Accepts the losses listed in the plan. The default is false.
   * @param options.timeoutMs Timeout for the whole migration, in ms. The default is 30,000.
   * @throws HS-2053 if the plan has a problem.
   * @throws HS-2055 if the plan has losses that were not accepted.
   * @throws HS-2054 if another migration took precedence.
   * @throws HS-2057 if it was cancelled.
   * @throws HS-2017 if members do not answer or the epoch does not end in time.
   * @throws HS-2021 if this node is stopped meanwhile. The other members may still complete the migration.
   */
  async start(
    target: MigrationTarget,
    options: { readonly allowWeaker?: boolean; readonly timeoutMs?: number } = {},
  ): Promise<MigrationPlan> {
    this.#requireIdle();
    const until = performance.now() + (options.timeoutMs ?? 30_000);
    this.#phase = 'preparing';
    this.#isCancelled = false;
    try {
      await this.#awaitInitialState(until, 'The migration did not start, and nothing has changed.');
      const plan = await this.#plan(target, until);
      if (plan.problem !== null)
        throw new HyperSyncError(codes.migrationNotPossible, `${plan.problem}.`, { details: { plan } });
      if (plan.move.kind === 'consent' && options.allowWeaker !== true) {
        const what = `Migrating from "${plan.from.mechanism}" to "${plan.to.mechanism}" loses: ${plan.move.losses.join('; ')}.`;
        throw new HyperSyncError(codes.migrationNeedsConsent, what, { details: { losses: plan.move.losses } });
      }
      if (this.#isCancelled)
        throw new HyperSyncError(codes.migrationCancelled, 'The migration was cancelled before the epoch ended.');
      this.#phase = 'sealing';
      await this.#seal(plan, until);
      await this.#awaitInitialState(until, 'The migration may still finish.');
      return plan;
    } finally {
      this.#endPreparation();
      this.#phase = 'idle';
      this.#deps.notifier.notify();
    }
  }

  /**
   * Waits until the current epoch has its initial state. Members that ended the previous epoch with different states
   * first agree on one, and until then there is no state to transfer.
   *
   * @param consequence What a timeout means for the migration, as a sentence.
   * @throws HS-2017 on timeout.
   */
  async #awaitInitialState(until: number, consequence: string): Promise<void> {
    const { member } = this.#deps;
    if (await this.#until(() => member().state.complete, until - performance.now())) return;
    const { number } = member().genesis.epoch;
    throw new HyperSyncError(
      codes.requestTimeout,
      `Epoch ${number} has not finished importing the state of the previous epoch. ${consequence}`,
      { hint: MAY_STILL_FINISH },
    );
  }

  /** Waits for a condition; resolves to false on timeout. If the node stops or is excluded first, throws the reason. */
  async #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { ended, notifier } = this.#deps;
    const isOver = await notifier.until(() => ended() !== null || condition(), timeoutMs);
    if (!isOver || condition()) return isOver;
    throw ended()!;
  }

  /** Handles a peer's migration message. */
  receive(from: NodeId, message: MigrationMessage): void {
    if (message.t === 'prepare') return this.#queue(from, message);
    if (message.t === 'over') this.#peerPrepares.delete(from);
    else this.#requests.get(message.id)?.answers.set(from, message.problem);
    this.#deps.notifier.notify();
  }

  /**
   * @internal Repeats unanswered `prepare` requests to a peer that has reconnected. The request or its answer may have
   * been lost with the old connection.
   */
  resendPrepare(peer: NodeId): void {
    for (const [id, { epoch, answers }] of this.#requests)
      if (this.#contacted.has(peer) && !answers.has(peer)) this.#deps.send(peer, { t: 'prepare', id, epoch });
  }

  /** @deprecated Use {@link resendPrepare}. */
  askAgain(peer: NodeId): void {
    this.resendPrepare(peer);
  }

  async #preflightAll(to: Epoch, current: Epoch, until: number): Promise<Record<NodeId, string>> {
    const { self, send, presence } = this.#deps;
    const answers = new Map<NodeId, string>();
    const known = new Set(current.members.map((member) => member.id));
    const newcomers = to.members.filter((member) => !known.has(member.id));
    const all = [...known, ...newcomers.map((member) => member.id)].sort();
    if (newcomers.length > 0) this.#deps.invite(newcomers);
    const others = all.filter((member) => member !== self);
    // Always wait for a new member to connect. It may reuse the name of a removed member that still counts as
    // unreachable.
    const isAwaited = (id: NodeId): boolean =>
      known.has(id) ? presence(id) === 'pending' : presence(id) !== 'connected';
    await this.#waitFor(() => others.filter(isAwaited), CONNECT_MS, until);
    const id = ++this.#lastId;
    const epoch = encodeEpoch(to);
    this.#requests.set(id, { epoch, answers });
    for (const other of others) {
      this.#contacted.add(other);
      send(other, { t: 'prepare', id, epoch });
    }
    if (all.includes(self)) answers.set(self, await this.#runPreflight(to, self));
    // Do not wait for members that have disconnected: they did not get the request or cannot answer it.
    const silent = (): NodeId[] => others.filter((other) => !answers.has(other) && presence(other) === 'connected');
    await this.#waitFor(silent, PREPARE_MS, until).finally(() => this.#requests.delete(id));
    return Object.fromEntries(all.map((member) => [member, explained(answers.get(member) ?? UNREACHABLE, to)]));
  }

  /**
   * Waits up to `waitMs` for `missing` to become empty. Members still missing then count as unreachable.
   *
   * @throws HS-2017 if the caller's deadline passes first.
   */
  async #waitFor(missing: () => readonly NodeId[], waitMs: number, until: number): Promise<void> {
    const leftMs = until - performance.now();
    const allAnswered = await this.#until(() => missing().length === 0, Math.min(waitMs, leftMs));
    if (!allAnswered && leftMs < waitMs)
      throw new HyperSyncError(
        codes.requestTimeout,
        `The migration did not start because these members did not answer in time: ${missing().join(', ')}. Nothing has changed.`,
      );
  }

  /**
   * Returns what prevents the migration, or null. Both the current and the next epoch need a quorum among the ready
   * members.
   */
  #findObstacle(
    members: Readonly<Record<NodeId, string>>,
    lost: readonly NodeId[],
    current: Epoch,
    to: Epoch,
  ): string | null {
    // Ignore objections from departing members. Otherwise a Byzantine member, or one with a full disk, could never be
    // removed.
    const nextIds = new Set(to.members.map(({ id }) => id));
    const notReady = Object.entries(members).filter(([id, problem]) => problem !== '' && nextIds.has(id));
    const reasons = notReady.map(([id, problem]) => `Node "${id}" ${problem}`).join('; ');
    const refusal = notReady.find(([, problem]) => problem !== UNREACHABLE);
    if (refusal !== undefined) return reasons;
    if (featureVersionOf(to) > featureVersionOf(current) && notReady.length > 0)
      return `${reasons}. Every member must confirm that it supports feature version ${featureVersionOf(to)}`;
    const unknown = notReady.filter(([id]) => !current.members.some((member) => member.id === id));
    if (unknown.length > 0)
      return `These new members do not answer: ${unknown.map(([id]) => id).join(', ')}. Start each of them with "join: true" before adding it`;
    const { descriptor, driver } = this.#deps.member();
    if (needsAllToSeal(descriptor) && notReady.length > 0)
      return `${reasons}. An epoch of "${descriptor.id}" can end only with all of its members, so remove any member that is permanently lost`;
    const unavailable = new Set([...lost, ...notReady.map(([id]) => id)]);
    const available = ({ members }: Epoch): NodeId[] =>
      members.map(({ id }) => id).filter((id) => !unavailable.has(id));
    const next = this.#deps.descriptorOf(to.mechanism);
    const stays = ({ id }: Member): boolean => !unavailable.has(id) && nextIds.has(id);
    const hasNewcomers = to.members.some(({ id }) => !current.members.some((member) => member.id === id));
    if (hasNewcomers && !includesHonestMember({ ...current, faults: descriptor.faults }, stays))
      return 'Too few current members remain to transfer the state to the new ones. Add the new members first, then remove the old ones';
    const enough =
      quorumOf(descriptor, current, driver.lastStatus?.detail).isMetBy(available(current)) &&
      quorumOf(next, to).isMetBy(available(to));
    return enough ? null : `${reasons}. The remaining members do not form a quorum`;
  }

  #queue(from: NodeId, { id, epoch }: Extract<PeerMessage, { t: 'prepare' }>): void {
    const waiting = this.#pendingByPeer.get(from) ?? 0;
    if (waiting >= MAX_PENDING_PER_PEER) return this.#answer(from, id, 'has too many pending migration requests');
    this.#pendingByPeer.set(from, waiting + 1);
    this.#answering = this.#answering.then(async () => {
      this.#answer(from, id, await this.#preflightProposal(from, epoch));
      this.#pendingByPeer.set(from, this.#pendingByPeer.get(from)! - 1);
    });
  }

  #answer(to: NodeId, id: number, problem: string): void {
    this.#deps.send(to, { t: 'ready', id, problem: problem.slice(0, 1000).toWellFormed() });
  }

  async #preflightProposal(from: NodeId, bytes: Uint8Array): Promise<string> {
    try {
      const epoch = decodeEpoch(bytes, `The migration request from node "${from}"`);
      this.#peerPrepares.set(from, { at: performance.now(), epoch: epoch.number });
      return await this.#runPreflight(epoch, from);
    } catch (thrown) {
      return `cannot read the request: ${asClause(thrown as Error)}`;
    }
  }

  async #runPreflight(epoch: Epoch, coordinator: NodeId): Promise<string> {
    try {
      await this.#deps.preflight(epoch, coordinator);
      return '';
    } catch (thrown) {
      return isHyperSyncError(thrown) ? `reports ${thrown.code}: ${asClause(thrown)}` : `failed: ${String(thrown)}`;
    }
  }

  async #seal({ to, lost, askers }: MigrationPlan, until: number): Promise<void> {
    const { self, member, ended } = this.#deps;
    const sign = { nextEpoch: to.number, metadata: encodeEpoch(to) };
    const stays = to.members.some(({ id }) => id === self);
    const mayConvict = member().descriptor.faults.model !== 'crash';
    const arrived = (): boolean =>
      member().genesis.epoch.number >= to.number || (!stays && ended()?.code === codes.nodeNotInCluster);
    while (!arrived() && performance.now() < until) {
      const inTime = this.#until(arrived, until - performance.now()).then(() => null);
      const outcome = await Promise.race([member().driver.seal(sign, lost), inTime]);
      if (outcome === null) break;
      if (outcome.kind === 'rejected' && !outcome.retryable && outcome.reason !== 'superseded')
        throw new HyperSyncError(
          codes.operationRejected,
          `The mechanism rejected the request to end the epoch: ${outcome.reason}.`,
        );
      // Once this member's request is committed, the rest depends on the other members.
      if (outcome.kind === 'committed') await this.#until(arrived, until - performance.now());
      if (outcome.kind === 'rejected') await this.#until(arrived, RETRY_MS);
    }
    if (!arrived()) {
      const others = askers > 1 ? `: the operator must send the request directly to at least ${askers} members` : '';
      const message = `Epoch ${to.number - 1} did not end in time${others}. The migration may still finish.`;
      throw new HyperSyncError(codes.requestTimeout, message, { hint: MAY_STILL_FINISH });
    }
    const now = { ...member().genesis.epoch, members: withConfiguredWeights(member().genesis) };
    const members = to.members.filter(({ id }) => !mayConvict || now.members.some((one) => one.id === id));
    const wanted = canonicalJson({ ...to, number: now.number, members } as unknown as JsonValue);
    // Later epochs count too: the others may have gone through several while this node was unreachable.
    if (now.number >= to.number && canonicalJson(now as unknown as JsonValue) !== wanted)
      throw new HyperSyncError(
        codes.migrationSuperseded,
        `The cluster is in epoch ${now.number} with mechanism "${now.mechanism}", which is not the epoch requested. Another migration came before or after this one, or the state grew too large for the target mechanism.`,
      );
  }
}

/** Returns an error's message without its final period, to be embedded in a longer sentence. */
const asClause = ({ message }: Error): string => message.replace(/\.$/, '');

/** Rewords the answer of an older release to an epoch record with a feature version that it does not know. */
function explained(answer: string, to: Epoch): string {
  return hasCheckpoints(to) && /describes no epoch|but this runtime supports only up to/.test(answer)
    ? `runs a release that does not support feature version ${featureVersionOf(to)}`
    : answer;
}
