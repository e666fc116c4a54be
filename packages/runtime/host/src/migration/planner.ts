import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { SWITCH_MS } from '../lifecycle/timeouts.ts';
import type { MigrationAssessment } from './compatibility.ts';
import { checksConsent } from './data/consent.ts';
import { inspectData, resetsData } from './data/inspect.ts';
import { canKeepEvents } from './data/kept-events.ts';
import { describeLoss, type DataLoss, type MechanismChange } from './data/losses.ts';
import { endsLineage } from './ending.ts';
import { buildPlan, withAssessment, withDataLosses, type Mechanisms, type MigrationPlan } from './plan.ts';
import type { PreflightDeps, PreflightExchange } from './preflight-exchange.ts';
import { keepsKeyAndAddress, withoutReplaced } from './replacement.ts';

/** `MigrationDeps` describes these. */
interface PlannerDeps extends Pick<Mechanisms, 'descriptorOf'>, Pick<PreflightDeps, 'connectionProblem'> {
  readonly exchange: Pick<PreflightExchange, 'askAll'>;
  readonly member: () => EpochMember;
  readonly behind: () => readonly NodeId[];
  readonly isInactive: (peer: NodeId) => boolean;
  readonly isWithoutData: (member: NodeId) => boolean;
  readonly maySwitch: (member: NodeId) => boolean;
  readonly identify: (current: Epoch, next: Epoch) => Epoch;
  readonly assess: (plan: MigrationPlan) => Promise<MigrationAssessment>;
  readonly waitUntil: (condition: () => boolean, timeoutMs: number) => Promise<boolean>;
}

/** Finds out whether the cluster can migrate to an epoch, and what it would lose. It changes nothing. */
export class Planner {
  readonly #deps: PlannerDeps;

  constructor(deps: PlannerDeps) {
    this.#deps = deps;
  }

  /** Runs the preflight checks for the requested epoch, and inspects this node's data. */
  async plan(
    member: EpochMember,
    { requested, replaces }: { readonly requested: Epoch; readonly replaces: readonly NodeId[] },
    until: number,
    mayShow?: (key: string) => boolean,
  ): Promise<MigrationPlan> {
    const current = member.genesis.epoch;
    const kept = withoutReplaced(current, replaces);
    const results = new Map(await this.#deps.exchange.askAll(requested, kept, until));
    const hasData = (id: NodeId): boolean => results.get(id)?.kind === 'ready' && !this.#deps.isWithoutData(id);
    // A member that is still entering this epoch has stopped its previous mechanism, but has lost no writes.
    const isEntering = (id: NodeId): boolean => hasData(id) && this.#deps.maySwitch(id);
    const isInUse = (id: NodeId): boolean => results.get(id)?.kind !== 'unreachable' && !this.#deps.isWithoutData(id);
    // A replacement may take itself for a late founder, until it hears that the members know its predecessor.
    const isUndecided = (id: NodeId): boolean => isInUse(id) && this.#deps.isInactive(id);
    const isSettled = (): boolean =>
      !replaces.some(isUndecided) && !(commitsLocally(member.descriptor) && this.#deps.behind().some(isEntering));
    if (!isSettled()) await this.#deps.waitUntil(isSettled, Math.min(SWITCH_MS, (until - performance.now()) / 2));
    const to = this.#deps.identify(kept, requested);
    for (const id of replaces.filter(isInUse))
      results.set(id, { kind: keepsKeyAndAddress(current, requested, id) ? 'in-place' : 'in-use' });
    for (const { id } of kept.members) {
      // A member whose mechanism is stopped or ignored cannot contribute its writes, even if its host answers.
      const lacksWrites = commitsLocally(member.descriptor) && this.#deps.isInactive(id);
      const cannotVote = hasIdentity(current) && this.#deps.isWithoutData(id);
      if (lacksWrites || cannotVote) results.set(id, { kind: 'unreachable' });
    }
    const { descriptorOf, connectionProblem } = this.#deps;
    const plan = buildPlan(member, to, descriptorOf(to.mechanism), results, connectionProblem, replaces);
    if (plan.problem !== null) return plan;
    const change = { ...this.mechanismsOf(plan), resets: resetsData(member, to, endsLineage(member, plan)) };
    const data = await this.#inspect(member, change, until, mayShow);
    return withAssessment(withDataLosses(plan, data), await this.#deps.assess(plan));
  }

  mechanismsOf({ from, to }: MigrationPlan): MechanismChange {
    const { descriptorOf, member } = this.#deps;
    return {
      from: descriptorOf(from.mechanism),
      to: descriptorOf(to.mechanism),
      keepsLogs: canKeepEvents(member(), to),
    };
  }

  /** @throws HS-2055 if the cluster has kept its mechanism, and now has data whose loss the plan did not list. */
  async requireNoFurtherLoss(plan: MigrationPlan, until: number): Promise<void> {
    const change = this.mechanismsOf(plan);
    const member = this.#deps.member();
    if (member.genesis.epoch.mechanism !== change.from.id || !checksConsent(change, plan.to)) return;
    const found = await this.#inspect(member, change, until);
    const losses = found.filter(({ kind }) => !plan.data?.some((listed) => listed.kind === kind)).map(describeLoss);
    if (losses.length === 0) return;
    throw new HyperSyncError(
      codes.migrationNeedsConsent,
      `The cluster keeps "${change.from.id}" and all its data, because after the latest writes the migration would also lose: ${losses.join('; ')}.`,
      { details: { losses } },
    );
  }

  /**
   * Inspects a member's data. Between two epochs and during a restart no mechanism runs, so after a failure it waits
   * until the member has a successor or has become ready, and then tries once more.
   *
   * @throws HS-2020 if it has a successor, or still cannot be read.
   */
  async #inspect(
    member: EpochMember,
    change: MechanismChange,
    until: number,
    mayShow?: (key: string) => boolean,
  ): Promise<readonly DataLoss[]> {
    try {
      return await inspectData(member, change, mayShow);
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.nodeNotRunning) throw thrown;
      const isSucceeded = (): boolean => this.#deps.member() !== member;
      const isReady = (): boolean => member.driver.ended === null && member.driver.lastStatus?.ready === true;
      // A mechanism that is ending its epoch may refuse reads although it is ready.
      const wasReady = isReady();
      const hasChanged = (): boolean => isSucceeded() || (!wasReady && isReady());
      await this.#deps.waitUntil(hasChanged, Math.min(SWITCH_MS, until - performance.now()));
      if (isSucceeded()) throw thrown;
      return inspectData(member, change, mayShow);
    }
  }
}
