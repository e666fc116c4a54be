import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import type { Continuation } from '../continuation/continuation.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { NEWCOMER_MS, SWITCH_MS, TICK_MS } from '../lifecycle/timeouts.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { MigrationMessage } from '../epoch/peer-messages.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { checkAddresses } from './addresses.ts';
import { requiredAuthorizers, type MigrationAssessment } from './compatibility.ts';
import { stopSignFor } from './data/consent.ts';
import { decideEnding, requireOwnDeparture, unfinishedError } from './ending.ts';
import { Joiners, type JoinerDeps, type JoinProgress } from './joiners.ts';
import { MIGRATION_TARGET, requestEpoch, type Mechanisms, type MigrationPlan, type MigrationTarget } from './plan.ts';
import { Planner } from './planner.ts';
import { PreflightExchange, type PreflightDeps } from './preflight-exchange.ts';
import {
  isFulfilled,
  hasOnlyAutomaticChanges,
  RecentEpochs,
  requireNoSlashUndone,
  type EpochStart,
} from './recent-epochs.ts';
import { areReplaced, checkReplacement, withoutReplaced } from './replacement.ts';

export type { MigrationPlan, MigrationTarget } from './plan.ts';
export type { Presence } from './preflight-exchange.ts';

/**
 * The phase of a migration.
 *
 * - `idle`: none is in progress.
 * - `preparing`: members are running their preflight checks, or new members are fetching the state.
 * - `sealing`: the stop sign has been proposed.
 * - `draining`: some members have not entered the new epoch yet.
 */
export type MigrationPhase = 'idle' | 'preparing' | 'sealing' | 'draining';

/** The options of `Migration.start`. */
export interface MigrationOptions {
  /** Accepts the losses listed in the plan. @default false */
  readonly allowWeaker?: boolean;
  /** Timeout for the whole migration, in ms. The default is 30,000, plus the time in which new members catch up. */
  readonly timeoutMs?: number;
  /**
   * The epoch on which the caller based the target; by default, the current one. The request fails if anything but
   * scheduled epochs has changed the cluster since.
   */
  readonly fromEpoch?: number | undefined;
}

export interface MigrationDeps extends PreflightDeps, Mechanisms, JoinerDeps {
  /** Judges a plan for the optional services. Unlike a preflight check, it counts even if this node departs. */
  readonly assess: (plan: MigrationPlan) => Promise<MigrationAssessment>;
  readonly member: () => EpochMember;
  /** Returns the address at which this node knows a member. */
  readonly addressOf: (member: NodeId) => string | undefined;
  readonly continuation: Pick<Continuation, 'decide'>;
  /**
   * Returns the last epoch that this node has learned from a majority, even if this node is not a member of that epoch.
   */
  readonly continuedWith: () => EpochStart | null;
  /** Whether a peer is known to be ready in an epoch or a later one. */
  readonly isReadyIn: (peer: NodeId, epoch: number) => Promise<boolean>;
  /** Whether a reachable peer does not take part in the epoch. */
  readonly isInactive: (peer: NodeId) => boolean;
  /** Whether a member has lost its data, and waits to rejoin. */
  readonly isWithoutData: (member: NodeId) => boolean;
  /** Whether a member announces that it is switching epochs, or has announced no phase. */
  readonly maySwitch: (member: NodeId) => boolean;
  /** Adds the cluster's ID and the new members' storage IDs, which are known once they have answered. */
  readonly identify: (current: Epoch, next: Epoch) => Epoch;
  /** Why this node no longer participates; otherwise null. */
  readonly ended: () => HyperSyncError | null;
  readonly behind: () => readonly NodeId[];
  readonly agreement: () => Readonly<Record<NodeId, boolean | null>>;
}

interface Deadline {
  at: number;
  /**
   * Whether the caller has set the deadline. Otherwise the timeout starts again once the new members have caught up.
   */
  readonly isFixed: boolean;
}

const TIMEOUT_MS = 30_000;
const RETRY_MS = 100;
/** The errors that the end of an epoch can cause in a preflight check or in a request to seal. */
const INTERRUPTIONS: ReadonlySet<string> = new Set([codes.migrationNotPossible, codes.operationRejected]);

const MIGRATION_OPTIONS: OptionRules<MigrationOptions> = {
  allowWeaker: 'boolean?',
  timeoutMs: 'number?',
  fromEpoch: 'number?',
};

/**
 * Migrates a running cluster to its next epoch; any member can coordinate. Until the stop sign is decided, nothing has
 * changed and the migration can be abandoned. After that, each member completes it independently of the coordinator.
 *
 * A request that loses to a scheduled epoch is planned again on that epoch. Every member that received it derives the
 * same record again, so their requests still match under a Byzantine mechanism.
 */
export class Migration {
  readonly #deps: MigrationDeps;
  readonly #exchange: PreflightExchange;
  readonly #planner: Planner;
  readonly #joiners: Joiners;
  readonly #recent = new RecentEpochs();
  #phase: 'idle' | 'preparing' | 'sealing' = 'idle';
  #isCancelled = false;
  #saved: Extract<NodeEvent, { type: 'data-saved' }> | null = null;

  /** @internal */
  constructor(deps: MigrationDeps) {
    this.#deps = deps;
    this.#joiners = new Joiners(deps);
    const waitUntil = (condition: () => boolean, ms: number): Promise<boolean> => this.#until(condition, ms);
    this.#exchange = new PreflightExchange({ ...deps, waitUntil, epochNumber: () => this.#epoch.number });
    this.#planner = new Planner({ ...deps, waitUntil, exchange: this.#exchange });
  }

  /** The current phase as this node sees it, also when another node coordinates. */
  get phase(): MigrationPhase {
    if (this.#phase !== 'idle') return this.#phase;
    if (this.#deps.member().sealed) return 'sealing';
    if (this.#exchange.isPeerPreparing) return 'preparing';
    return this.#deps.behind().length > 0 ? 'draining' : 'idle';
  }

  /**
   * @internal Whether a scheduled epoch change is in progress, so that members may briefly lag. The name is released.
   */
  get isRenewing(): boolean {
    return this.#recent.isEpochChanging;
  }

  /**
   * For each other member, whether it started this epoch with the same record and state; null if it has not reported
   * yet. `hypersync migrate verify` shows this.
   * @internal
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

  /** @internal Whether this node itself is about to end the epoch. Unlike `phase`, no peer can influence it. */
  get isCoordinating(): boolean {
    return this.#phase !== 'idle' && this.joining.length === 0;
  }

  /** @internal The nodes that are fetching the state before the migration that this node coordinates adds them. */
  get joining(): readonly JoinProgress[] {
    return this.#joiners.progress;
  }

  /** @internal The members that have not entered the current epoch yet, as far as this node knows. */
  get behind(): readonly NodeId[] {
    return this.#deps.behind();
  }

  /**
   * Runs the preflight checks on every member and inspects this node's data, without migrating.
   *
   * @param mayShow Admits the keys that may appear as examples, with their values. By default, none does.
   * @throws HS-2054 if this node is already coordinating a migration, or another change interrupts the inspection.
   */
  async plan(target: MigrationTarget, mayShow?: (key: string) => boolean): Promise<MigrationPlan> {
    checkOptions('node.migration.plan', target, MIGRATION_TARGET);
    this.#requireIdle();
    const base = this.#deps.member().genesis;
    try {
      for (;;) {
        const member = this.#deps.member();
        const plan = await this.#plan(member, target, base, Number.POSITIVE_INFINITY, mayShow);
        if (plan === null) {
          if (hasOnlyAutomaticChanges(base, this.#deps.member().genesis)) continue;
          throw lostToRivalError(this.#epoch, member.genesis.epoch.number + 1);
        }
        const isOutdated = plan.problem !== null && (await this.#hasEnded(member));
        if (!isOutdated || !hasOnlyAutomaticChanges(base, this.#deps.member().genesis)) return plan;
      }
    } finally {
      if (this.#phase === 'idle') this.#exchange.end();
    }
  }

  /**
   * Plans the migration, seals the epoch and waits until this node has entered the next one, or has been removed if the
   * target excludes it. It then waits for the new members to serve (see {@link MigrationPlan.unready}). Under the
   * Byzantine fault model, other members must receive the same request meanwhile (see {@link MigrationPlan.askers}).
   *
   * @throws HS-2053 if the plan has a problem.
   * @throws HS-2055 if the plan has losses that were not accepted.
   * @throws HS-2054 if another migration took precedence.
   * @throws HS-2315 if the cluster has changed since `options.fromEpoch`.
   * @throws HS-2057 if it was cancelled.
   * @throws HS-2017 if members do not answer, new members do not catch up, or the epoch does not end in time.
   * @throws HS-2021 if this node is stopped meanwhile. The other members may still complete the migration.
   */
  async start(target: MigrationTarget, options: MigrationOptions = {}): Promise<MigrationPlan> {
    checkOptions('node.migration.start', target, MIGRATION_TARGET);
    checkOptions('node.migration.start', options, MIGRATION_OPTIONS);
    this.#requireIdle();
    const until = performance.now() + (options.timeoutMs ?? TIMEOUT_MS);
    const deadline = { at: until, isFixed: options.timeoutMs !== undefined };
    const { plan, base } = await this.#coordinate(target, options, deadline);
    const kept = withoutReplaced(base, target.replaces).members;
    const added = plan.to.members.map(({ id }) => id).filter((id) => !kept.some((old) => old.id === id));
    // A node that has been removed cannot reach the new members.
    if (added.length === 0 || this.#epoch.number < plan.to.number) return plan;
    const readyBy = Math.min(deadline.at, performance.now() + NEWCOMER_MS);
    const unready = await this.#awaitReady(added, plan.to.number, readyBy);
    return unready.length === 0 ? plan : { ...plan, unready };
  }

  /** @internal Follows the node from epoch to epoch. */
  onEvent(event: NodeEvent): void {
    if (event.type === 'epoch') this.#recent.enter(this.#deps.member().genesis);
    else if (event.type === 'sealed') this.#recent.seal(event.end.sign);
    else if (event.type === 'data-saved') this.#saved = event;
    else if (event.type === 'peer' && event.peer.connected) this.resendPrepare(event.peer.id);
  }

  /** @internal Handles a peer's migration message. */
  receive(from: NodeId, message: MigrationMessage): void {
    this.#exchange.receive(from, message);
  }

  /** @internal Repeats unanswered `prepare` requests to a peer that has reconnected. */
  resendPrepare(peer: NodeId): void {
    this.#exchange.resendPrepare(peer);
  }

  get #epoch(): Epoch {
    return this.#deps.member().genesis.epoch;
  }

  #requireIdle(): void {
    if (this.#phase !== 'idle')
      throw new HyperSyncError(codes.migrationSuperseded, 'This node is already coordinating a migration.', {
        hint: 'This request was not applied. Wait until hypersync migrate status reports that the other change is complete, and repeat it.',
      });
  }

  /** Carries out a request. Resolves to its plan, and to the epoch on which the caller has based it. */
  async #coordinate(
    target: MigrationTarget,
    options: MigrationOptions,
    deadline: Deadline,
  ): Promise<{ readonly plan: MigrationPlan; readonly base: Epoch }> {
    const { fromEpoch = this.#epoch.number } = options;
    // The string "false" from a caller without types is not consent.
    const allowWeaker = options.allowWeaker === true;
    this.#phase = 'preparing';
    this.#isCancelled = false;
    try {
      await this.#awaitInitialState(deadline.at, 'The migration did not start, and nothing has changed.');
      const waitMs = Math.min(SWITCH_MS, deadline.at - performance.now());
      if (fromEpoch > this.#epoch.number && this.#epoch.governance !== undefined)
        await this.#until(() => this.#epoch.number >= fromEpoch, waitMs);
      const base = fromEpoch > this.#epoch.number ? undefined : this.#recent.at(fromEpoch);
      if (base === undefined) throw staleEpochError(this.#epoch, fromEpoch);
      const plan =
        this.#checkLateRequest(target, base, fromEpoch) ?? (await this.#migrate(target, base, allowWeaker, deadline));
      await this.#awaitInitialState(deadline.at, 'The migration may still finish.');
      const saved = this.#saved?.epoch === plan.from.epoch && { savedTo: this.#saved.file };
      return { plan: { ...plan, ...saved }, base: base.epoch };
    } finally {
      this.#exchange.end();
      this.#phase = 'idle';
      this.#deps.notifier.notify();
    }
  }

  /** Returns the record to request after `genesis`, for a target that the caller based on `base`. */
  #request(genesis: EpochStart, target: MigrationTarget, base: EpochStart): Epoch {
    checkAddresses(target.addresses ?? {}, genesis.epoch, this.#deps.addressOf);
    const next = requestEpoch(genesis, this.#recent.rebase(target, base, genesis), this.#deps);
    checkReplacement(target.replaces ?? [], this.#deps.self, genesis.epoch, next);
    return next;
  }

  /** Plans a request. Resolves to null if the end of the member's epoch has interrupted the planning. */
  #plan(
    member: EpochMember,
    target: MigrationTarget,
    base: EpochStart,
    until: number,
    mayShow?: (key: string) => boolean,
  ): Promise<MigrationPlan | null> {
    const requested = this.#request(member.genesis, target, base);
    return this.#unlessOvertaken(
      this.#planner.plan(member, { requested, replaces: target.replaces ?? [] }, until, mayShow),
    );
  }

  /** Awaits a read of the current epoch's state. Resolves to null if it fails because that epoch has ended. */
  async #unlessOvertaken<T>(reading: Promise<T>): Promise<T | null> {
    const { number } = this.#epoch;
    try {
      return await reading;
    } catch (thrown) {
      if (isHyperSyncError(thrown) && thrown.code === codes.nodeNotRunning && this.#epoch.number > number) return null;
      throw thrown;
    }
  }

  /**
   * Checks a request that arrives after its epoch has ended. Returns its plan if the other members that received it, or
   * a scheduled epoch, have already brought about what it asks for, and null if it remains to be carried out.
   *
   * @throws HS-2315 if another change came first.
   */
  #checkLateRequest(target: MigrationTarget, base: EpochStart, fromEpoch: number): MigrationPlan | null {
    const { genesis } = this.#deps.member();
    if (fromEpoch === genesis.epoch.number) return null;
    const plan = this.#planIfFulfilled(target, base, fromEpoch);
    if (plan !== null || hasOnlyAutomaticChanges(base, genesis)) return plan;
    throw staleEpochError(genesis.epoch, fromEpoch);
  }

  /** Returns the plan of a request if the current epoch has what it asks for, and otherwise null. */
  #planIfFulfilled(target: MigrationTarget, base: EpochStart, fromEpoch: number): MigrationPlan | null {
    const { genesis, descriptor } = this.#deps.member();
    const now = genesis.epoch;
    const to = this.#request(base, target, base);
    if (!isFulfilled(to, base, genesis) || !areReplaced(base.epoch, now, target.replaces)) return null;
    return {
      from: { epoch: fromEpoch, mechanism: base.epoch.mechanism },
      to: { ...to, number: now.number },
      lost: [],
      move: { kind: 'direct' },
      askers: requiredAuthorizers(descriptor, now),
      members: {},
      problem: null,
    };
  }

  /** Asks to end the current epoch. If a scheduled epoch comes first, the request is repeated in that epoch. */
  async #migrate(
    target: MigrationTarget,
    base: EpochStart,
    allowWeaker: boolean,
    deadline: Deadline,
  ): Promise<MigrationPlan> {
    for (let hasFetched = false; ;) {
      this.#phase = 'preparing';
      const member = this.#deps.member();
      const plan = await this.#plan(member, target, base, deadline.at);
      if (plan === null) {
        const fulfilled = this.#planIfFulfilled(target, base, base.epoch.number);
        if (fulfilled !== null) return fulfilled;
        if (hasOnlyAutomaticChanges(base, this.#deps.member().genesis)) continue;
        throw lostToRivalError(this.#epoch, member.genesis.epoch.number + 1);
      }
      try {
        requireApproval(plan, allowWeaker);
        this.#requireNotCancelled();
        if (!hasFetched && (await this.#awaitJoiners(plan, base, deadline))) {
          hasFetched = true;
          // The preflight checks are out of date.
          if (this.#epoch.number === plan.from.epoch) continue;
        } else {
          this.#requireNotCancelled();
          this.#phase = 'sealing';
          await this.#endEpoch(member, plan, deadline.at);
        }
      } catch (thrown) {
        // The end of the epoch interrupts preflight checks and requests, whose failure then proves nothing.
        const isInterruption = isHyperSyncError(thrown) && INTERRUPTIONS.has(thrown.code);
        const isOvertaken = hasFetched && this.#epoch.number > plan.from.epoch;
        if (!isInterruption || !(isOvertaken || (await this.#hasEnded(member)))) throw thrown;
      }
      const { genesis } = this.#deps.member();
      // This node is still in the old epoch only if it has been removed.
      if (genesis.epoch.number < plan.to.number) return this.#confirmDeparture(plan, genesis);
      if (isFulfilled(plan.to, member.genesis, genesis) && areReplaced(base.epoch, genesis.epoch, target.replaces))
        return plan;
      requireNoSlashUndone(target, base, genesis);
      await this.#requireRepeatable(plan, base, member.genesis, deadline.at);
    }
  }

  /**
   * Throws the reason why an epoch has ended otherwise than planned, unless a scheduled epoch has merely come first.
   *
   * @param ended The epoch that the plan was to end.
   */
  async #requireRepeatable(plan: MigrationPlan, base: EpochStart, ended: EpochStart, until: number): Promise<void> {
    const { genesis } = this.#deps.member();
    const wasDecided = this.#recent.wasOverruled(plan.to);
    const isAutomatic = hasOnlyAutomaticChanges(base, genesis);
    // If the state does not allow the decided epoch, the members start an unchanged one.
    const isUnchanged = isAutomatic || isFulfilled(unchangedEpoch(ended, plan.to.number), ended, genesis);
    if (isUnchanged) await this.#unlessOvertaken(this.#planner.requireNoFurtherLoss(plan, until));
    if (isUnchanged && wasDecided) throw outgrownError(genesis.epoch, plan.to);
    if (!isAutomatic) throw lostToRivalError(genesis.epoch, plan.to.number);
  }

  /** Returns the plan if this node's own request has removed it, and throws if another request has. */
  #confirmDeparture(plan: MigrationPlan, last: EpochStart): MigrationPlan {
    const { self, continuedWith } = this.#deps;
    const chosen = continuedWith();
    const records = [this.#recent.decided, chosen && unchangedEpoch(chosen, chosen.epoch.number)];
    requireOwnDeparture(self, plan.to, last, records.find((record) => record?.number === plan.to.number) ?? null);
    return plan;
  }

  /**
   * Waits until the new members lack little of the state, or a change that is not automatic has ended the epoch.
   * Resolves to false if they had nothing to fetch.
   */
  async #awaitJoiners({ from, to }: MigrationPlan, base: EpochStart, deadline: Deadline): Promise<boolean> {
    let invitedIn = from.epoch;
    const hasFetched = await this.#joiners.catchUp(to, async (ms) => {
      const { genesis } = this.#deps.member();
      if (genesis.epoch.number > invitedIn) {
        if (!hasOnlyAutomaticChanges(base, genesis)) return false;
        this.#deps.invite(to.members);
        invitedIn = genesis.epoch.number;
      }
      await this.#until(() => this.#isCancelled, ms);
      this.#requireNotCancelled();
      if (!deadline.isFixed || performance.now() < deadline.at) return true;
      throw new HyperSyncError(codes.requestTimeout, 'The new members did not catch up in time. Nothing has changed.');
    });
    if (hasFetched && !deadline.isFixed) deadline.at = performance.now() + TIMEOUT_MS;
    return hasFetched;
  }

  /**
   * Waits until these members are ready in an epoch or a later one. Resolves to the members that are not ready by the
   * deadline.
   */
  async #awaitReady(members: readonly NodeId[], epoch: number, until: number): Promise<readonly NodeId[]> {
    const { notifier, ended, isReadyIn } = this.#deps;
    const unready = new Set(members);
    const isOver = (): boolean => unready.size === 0 || ended() !== null || performance.now() >= until;
    const follow = async (member: NodeId): Promise<void> => {
      while (!(await isReadyIn(member, epoch))) {
        if (isOver()) return;
        // An embedded member does not announce a change, so it is asked again.
        await notifier.next(Math.min(TICK_MS, until - performance.now()));
      }
      unready.delete(member);
    };
    // An embedded member is asked, and its answer may take longer than the time that is left.
    await Promise.race([Promise.all(members.map(follow)), notifier.until(isOver, until - performance.now())]);
    return [...unready];
  }

  #requireNotCancelled(): void {
    if (this.#isCancelled)
      throw new HyperSyncError(codes.migrationCancelled, 'The migration was cancelled before the epoch ended.');
  }

  /**
   * Whether this node has left the member's epoch. If that epoch is sealed, the node first waits for the next epoch.
   */
  async #hasEnded({ genesis: { epoch }, sealed }: EpochMember): Promise<boolean> {
    const hasLeft = (): boolean => this.#epoch.number > epoch.number;
    return sealed ? this.#until(hasLeft, SWITCH_MS) : hasLeft();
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
    throw unfinishedError(`Epoch ${number} has not finished importing the state of the previous epoch. ${consequence}`);
  }

  /** Waits for a condition; resolves to false on timeout. If the node stops or is excluded first, throws the reason. */
  async #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { ended, notifier } = this.#deps;
    const isOver = await notifier.until(() => ended() !== null || condition(), timeoutMs);
    if (!isOver || condition()) return isOver;
    throw ended()!;
  }

  /** Ends the member's epoch, and waits until this node has left it, on this request or on another. */
  async #endEpoch(ending: EpochMember, plan: MigrationPlan, until: number): Promise<void> {
    const { self, ended, continuation } = this.#deps;
    const { to, askers } = plan;
    const stays = to.members.some(({ id }) => id === self);
    const arrived = (): boolean =>
      this.#epoch.number >= to.number || (!stays && ended()?.code === codes.nodeNotInCluster);
    const how = isContinuable(ending) ? await decideEnding(continuation, ending, plan, until) : 'seal';
    if (how === 'seal') await this.#seal(plan, arrived, until);
    else await this.#until(arrived, until - performance.now());

    if (!arrived()) {
      const others = askers > 1 ? `: the operator must send the request directly to at least ${askers} members` : '';
      throw unfinishedError(`Epoch ${to.number - 1} did not end in time${others}. The migration may still finish.`);
    }
  }

  /** Proposes the stop sign until the node has `arrived` or the time is up. */
  async #seal(plan: MigrationPlan, arrived: () => boolean, until: number): Promise<void> {
    const { member } = this.#deps;
    const sign = stopSignFor(this.#planner.mechanismsOf(plan), plan.to, plan.data ?? []);
    while (!arrived() && performance.now() < until) {
      const inTime = this.#until(arrived, until - performance.now()).then(() => null);
      const outcome = await Promise.race([member().driver.seal(sign, plan.lost), inTime]);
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
  }
}

function staleEpochError({ number }: Epoch, fromEpoch: number): HyperSyncError {
  return new HyperSyncError(codes.staleEpoch, `The cluster is in epoch ${number}, not epoch ${fromEpoch}.`, {
    details: { epoch: number, fromEpoch },
  });
}

/** @param requested The number of the epoch that the request was to start. */
function lostToRivalError({ number, mechanism }: Epoch, requested: number): HyperSyncError {
  const outcome =
    number === requested
      ? 'Another change won, and this one was not applied.'
      : 'Another change won: this one was not applied, or a later one has followed it.';
  return new HyperSyncError(
    codes.migrationSuperseded,
    `${outcome} The cluster is in epoch ${number} with mechanism "${mechanism}".`,
    { hint: 'Check hypersync status and hypersync members, and repeat the request if you still want the change.' },
  );
}

function outgrownError({ number, mechanism }: Epoch, requested: Epoch): HyperSyncError {
  return new HyperSyncError(
    codes.migrationSuperseded,
    `The change was not applied, because the state grew too large for "${requested.mechanism}" after it was checked. The cluster is in epoch ${number} with mechanism "${mechanism}".`,
    { hint: 'Run hypersync migrate plan to see what does not fit.' },
  );
}

/** Throws unless a plan is possible, and the operator has accepted its losses. */
export function requireApproval(plan: MigrationPlan, allowWeaker: boolean): void {
  if (plan.problem !== null)
    throw new HyperSyncError(codes.migrationNotPossible, `${plan.problem}.`, { details: { plan } });
  if (plan.move.kind === 'consent' && !allowWeaker) {
    const [from, to] = [plan.from.mechanism, plan.to.mechanism];
    const change = from === to ? 'This change' : `Migrating from "${from}" to "${to}"`;
    const what = `${change} loses: ${plan.move.losses.join('; ')}.`;
    throw new HyperSyncError(codes.migrationNeedsConsent, what, { details: { losses: plan.move.losses } });
  }
}
