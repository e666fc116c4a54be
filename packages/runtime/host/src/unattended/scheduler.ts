import { isDeepStrictEqual } from 'node:util';
import { errorFrom, type Clock } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { AuditLog } from '../audit/audit-log.ts';
import { isKnownTimeZone, type UpgradePolicy } from '../epoch/upgrade-policy.ts';
import type { Log } from '../telemetry/log.ts';
import type { MemberUpgradeStatus, UpgradePlan, UpgradeProgress, UpgradeRequest, Upgrades } from '../upgrade/api.ts';
import { UNATTENDED } from '../upgrade/part.ts';
import { openingAt } from './window.ts';

const MINUTE_MS = 60_000;
const PLAN_INTERVAL_MS = 10 * MINUTE_MS;
/** The shortest time between two plans if a member or an updater has come or gone. */
const REPLAN_MS = 30_000;
/**
 * The pause after an upgrade that failed or was aborted. The pause is shorter than a day, so that the next daily window
 * is not missed.
 */
const BACKOFF_MS = 20 * 60 * MINUTE_MS;
/** The end of a window in which nothing starts, because the hosts would not be prepared before it closes. */
const CLOSING_MS = 5 * MINUTE_MS;
/**
 * A larger difference between the progress of the wall clock and that of the monotonic clock counts as a jump of the
 * wall clock.
 */
const CLOCK_STEP_MS = MINUTE_MS;
/** The pause after a jump of the clock, in which a wrongly set clock can be corrected. */
const CLOCK_SETTLE_MS = 10 * MINUTE_MS;

export interface SchedulerDeps {
  readonly self: NodeId;
  /** Returns null while unattended upgrades are off. */
  readonly policy: () => UpgradePolicy | null;
  /** Returns the member whose turn it is to schedule; null if this node cannot tell. */
  readonly scheduler: () => NodeId | null;
  /** Returns the members that are up. */
  readonly up: () => readonly NodeId[];
  readonly upgrades: () => Upgrades | null;
  readonly wall: Clock;
  readonly monotonic: Clock;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly audit: Pick<AuditLog, 'record'>;
}

/** Why no upgrade starts. */
interface Hold {
  readonly message: string;
  /** An operator should look into a `problem`. A `blocker` is a problem that keeps a due upgrade from starting. */
  readonly kind: 'waiting' | 'problem' | 'blocker';
}

/** What one observation has found. Together with a plan, these facts decide whether an upgrade starts. */
interface Facts {
  readonly self: NodeId;
  readonly policy: UpgradePolicy;
  /** The upgrade in progress, or else the last one. */
  readonly upgrade: UpgradeProgress | null;
  /** The time on the wall clock. */
  readonly now: number;
  /** Whether the wall clock has jumped within the last `CLOCK_SETTLE_MS`. */
  readonly isClockSettling: boolean;
  /** The monotonic time since this process noted that `upgrade` did not succeed; 0 if it has not noted that. */
  readonly sinceFailureMs: number;
  /** Whether the last hold was a blocker. */
  readonly wasBlocked: boolean;
}

interface WindowState {
  /** Null if the window is open, and there is time to start an upgrade in it. */
  readonly hold: Hold | null;
  /** When the current or next window closes. */
  readonly closes: number;
}

/** The monotonic time of a plan, and what it was made for. */
interface Planned {
  readonly at: number;
  readonly schedule: { readonly policy: UpgradePolicy; readonly window: WindowState };
  readonly members: { readonly up: readonly NodeId[]; readonly statuses: readonly MemberUpgradeStatus[] };
}

const waiting = (message: string): Hold => ({ message, kind: 'waiting' });
const problem = (message: string): Hold => ({ message, kind: 'problem' });
const blocker = (message: string): Hold => ({ message, kind: 'blocker' });
const isoOf = (instant: number): string => new Date(instant).toISOString();

/**
 * Starts the upgrades that the cluster's policy calls for. Every member has a scheduler, but only one scheduler acts.
 * The scheduler stores nothing, so any member can take over. The wall clock decides whether the window is open;
 * intervals are measured on the monotonic clock. In a Byzantine cluster, its request makes the other members check for
 * themselves that an upgrade is due.
 */
export class Scheduler {
  readonly #deps: SchedulerDeps;
  #reason: string | null = null;
  #isChecking = false;
  /**
   * The kind of the last hold. Each hold replaces it, and it returns to `none` when this member starts an upgrade or
   * the policy is turned off. It stays while it is not this member's turn, so that a blocker outlasts an election.
   */
  #lastHold: Hold['kind'] | 'none' = 'none';
  #planned: Planned | null = null;
  #clockOffset: number;
  #steppedAt = Number.NEGATIVE_INFINITY;
  /** When this process first saw that the latest upgrade had failed. */
  #failure: { readonly id: string; readonly seenAt: number } | null = null;

  constructor(deps: SchedulerDeps) {
    this.#deps = deps;
    this.#clockOffset = deps.wall.now() - deps.monotonic.now();
  }

  /** Why the last check started no upgrade; null if there has been none, or it is not this member's turn. */
  get reason(): string | null {
    return this.#reason;
  }

  /** Whether it is this member's turn, and an upgrade that has become due cannot start without an operator. */
  get isBlocked(): boolean {
    return this.#lastHold === 'blocker' && this.#activePolicy() !== null;
  }

  /** Starts an upgrade if one is due. It never rejects, and does nothing while an earlier check is running. */
  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      await this.#check();
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      // In a Byzantine cluster, the other members may have been enough to start it.
      const upgrade = this.#deps.upgrades()?.status.upgrade;
      const failure = blocker(`The last attempt failed with ${code}: ${message}`);
      this.#report(upgrade?.endedAt === null ? inProgress(upgrade.release) : failure);
    } finally {
      this.#isChecking = false;
    }
  }

  async #check(): Promise<void> {
    const policy = this.#activePolicy();
    const upgrades = this.#deps.upgrades();
    this.#noteClockStep();
    const hold = policy === null || upgrades === null ? null : findHold(this.#observe(policy, upgrades));
    if (policy === null || upgrades === null || hold !== null) {
      this.#planned = null;
      return this.#report(hold);
    }
    const next: Planned = {
      at: this.#deps.monotonic.now(),
      schedule: { policy, window: judgeWindow(policy, this.#deps.wall.now()) },
      members: { up: this.#deps.up(), statuses: upgrades.status.members },
    };
    if (this.#planned !== null && !isOutdated(this.#planned, next)) return;
    this.#planned = next;
    const plan = await upgrades.plan({ channel: policy.channel });
    // Planning takes up to a minute, in which the policy, the window and the cluster can change.
    if (!isDeepStrictEqual(this.#activePolicy(), policy)) return;
    await this.#act(policy, upgrades, plan);
  }

  async #act(policy: UpgradePolicy, upgrades: Upgrades, plan: UpgradePlan): Promise<void> {
    const { channel, allowDowntime, soakSeconds } = policy;
    const { release } = plan;
    const facts = this.#observe(policy, upgrades);
    const hold = judgePlan(facts, plan);
    if (hold !== null || release === null) return this.#report(hold);
    const overrides = overridesWindow(policy, plan);
    await this.#startAudited(upgrades, {
      channel,
      expected: release,
      by: UNATTENDED,
      allowDowntime,
      ...(soakSeconds !== undefined && { soakSeconds }),
      ...(!overrides && { notAfter: judgeWindow(policy, facts.now).closes }),
    });
    const cause = overrides ? `because of a recall: ${plan.recall}` : 'in the maintenance window.';
    const message = `Started an unattended upgrade to release ${release} of channel "${channel}" ${cause}`;
    this.#deps.log.info({ event: 'unattended.started', release, channel }, message);
    this.#reason = inProgress(release).message;
    this.#lastHold = 'none';
  }

  /** Starts an upgrade once the request is durable in the audit log, as for one that an administrator asks for. */
  async #startAudited(upgrades: Upgrades, request: UpgradeRequest): Promise<void> {
    const { audit } = this.#deps;
    const { by, ...facts } = request;
    await audit.record({ by, event: 'upgrade.asked', facts });
    const outcome = await upgrades.start(request).then(
      ({ id, release }) => ({ event: 'upgrade.accepted', facts: { action: 'start', id, release }, error: null }),
      (thrown: unknown) => {
        const error = errorFrom(thrown);
        return { event: 'upgrade.refused', facts: { action: 'start', code: error.code }, error };
      },
    );
    // Ignore an audit failure here, because the log must say whether the upgrade has started.
    await audit.record({ by, event: outcome.event, facts: outcome.facts }).catch(() => undefined);
    if (outcome.error !== null) throw outcome.error;
  }

  /**
   * Returns the policy if it is this member's turn to apply it, or if another member has asked for an unattended
   * upgrade and needs this member's authorization.
   */
  #activePolicy(): UpgradePolicy | null {
    const { policy, scheduler, self, upgrades } = this.#deps;
    const current = policy();
    if (current === null) return null;
    const isAsked = upgrades()?.status.requests?.some(({ member, by }) => member !== self && by === UNATTENDED);
    return scheduler() === self || isAsked === true ? current : null;
  }

  /**
   * Collects the facts. Between upgrades, it first notes a jump of the clock. It notes an unsuccessful upgrade only if
   * neither the time zone nor the clock holds upgrades off.
   */
  #observe(policy: UpgradePolicy, { status: { upgrade } }: Upgrades): Facts {
    const { self, wall, monotonic } = this.#deps;
    const isInProgress = upgrade?.endedAt === null;
    if (!isInProgress) this.#noteClockStep();
    const at = monotonic.now();
    const isClockSettling = at - this.#steppedAt < CLOCK_SETTLE_MS;
    const isNewFailure = hasEndedUnfinished(upgrade) && this.#failure?.id !== upgrade.id;
    if (isNewFailure && !isClockSettling && isKnownTimeZone(policy.window.timeZone))
      this.#failure = { id: upgrade.id, seenAt: at };
    const sinceFailureMs = this.#failure !== null && this.#failure.id === upgrade?.id ? at - this.#failure.seenAt : 0;
    const wasBlocked = this.#lastHold === 'blocker';
    return { self, policy, upgrade, now: wall.now(), isClockSettling, sinceFailureMs, wasBlocked };
  }

  #noteClockStep(): void {
    const now = this.#deps.monotonic.now();
    const offset = this.#deps.wall.now() - now;
    if (Math.abs(offset - this.#clockOffset) > CLOCK_STEP_MS) this.#steppedAt = now;
    this.#clockOffset = offset;
  }

  /** Keeps the reason, and logs it unless it is the same as before. */
  #report(hold: Hold | null): void {
    const previous = this.#reason;
    this.#reason = hold?.message ?? null;
    if (hold !== null) this.#lastHold = hold.kind;
    else if (this.#deps.policy() === null) this.#lastHold = 'none';
    if (hold === null || hold.message === previous) return;
    const level = hold.kind === 'waiting' ? 'info' : 'warn';
    this.#deps.log[level]({ event: 'unattended.waiting' }, `No unattended upgrade starts now. ${hold.message}`);
  }
}

const inProgress = (release: number): Hold => waiting(`An upgrade to release ${release} is in progress.`);

function isOutdated(last: Planned, next: Planned): boolean {
  if (!isDeepStrictEqual(last.schedule, next.schedule)) return true;
  return next.at - last.at >= (isDeepStrictEqual(last.members, next.members) ? PLAN_INTERVAL_MS : REPLAN_MS);
}

/** Returns why the planned upgrade does not start now, or null if it does. */
function judgePlan(facts: Facts, plan: UpgradePlan): Hold | null {
  const { policy, upgrade, now, wasBlocked } = facts;
  const hold = findHold(facts);
  if (hold !== null) return hold;
  const objection = findObjection(policy, plan, upgrade);
  const isStillBlocked = wasBlocked && objection?.kind === 'blocker';
  // A closed window must not replace a blocker as the reason, because that would clear the blocker.
  if (isStillBlocked || overridesWindow(policy, plan)) return objection;
  return judgeWindow(policy, now).hold ?? objection;
}

function overridesWindow({ onRecall }: UpgradePolicy, { recall }: UpgradePlan): boolean {
  return onRecall === 'now' && recall !== null;
}

/** Returns what rules out an upgrade whatever the hosts are offered, so that no plan is needed. */
function findHold(facts: Facts): Hold | null {
  const { self, policy, upgrade, now, isClockSettling, wasBlocked } = facts;
  const { timeZone } = policy.window;
  if (upgrade?.endedAt === null) return inProgress(upgrade.release);
  if (!isKnownTimeZone(timeZone)) return blocker(`This runtime does not know the time zone "${timeZone}".`);
  if (isClockSettling)
    return waiting(`The clock of node "${self}" has jumped, and must first run steadily for a while.`);
  const backoff = findBackoff(facts);
  if (backoff !== null) return backoff;
  // Only a plan can show a recall, or that a blocker is gone, so in these cases planning goes on outside the window.
  return policy.onRecall === 'now' || wasBlocked ? null : judgeWindow(policy, now).hold;
}

/** Returns the pause after an upgrade that did not succeed, if any. */
function findBackoff({ upgrade, now, sinceFailureMs }: Facts): Hold | null {
  if (!hasEndedUnfinished(upgrade)) return null;
  const until = Date.parse(upgrade.endedAt) + BACKOFF_MS;
  // The second test ends the pause if a wrong clock has dated the upgrade far in the future.
  if (now >= until || sinceFailureMs >= BACKOFF_MS) return null;
  return waiting(`The last upgrade ended as ${upgrade.state}, so no other starts before ${isoOf(until)}.`);
}

function hasEndedUnfinished(upgrade: UpgradeProgress | null): upgrade is UpgradeProgress & { endedAt: string } {
  return upgrade !== null && upgrade.endedAt !== null && upgrade.state !== 'done';
}

function judgeWindow({ window }: UpgradePolicy, now: number): WindowState {
  const { opens, closes } = openingAt(window, now);
  if (now >= opens && now < closes - CLOSING_MS) return { hold: null, closes };
  const next = now < opens ? opens : openingAt(window, closes).opens;
  return { hold: waiting(`The next maintenance window opens at ${isoOf(next)}.`), closes };
}

/** Returns why a plan is not carried out without an operator, or null if it is. */
function findObjection(
  { channel, allowDowntime }: UpgradePolicy,
  { release, members, problems, recall, needsDowntime, isBehind, sameAs, installsOnly }: UpgradePlan,
  last: UpgradeProgress | null,
): Hold | null {
  if (problems.length > 0) {
    const isCurrent = members.every(({ from, restarts }) => !restarts && (from === null || from === release));
    const isDue = release === null || recall !== null || !isCurrent;
    return (isDue ? blocker : problem)(problems.join(' '));
  }
  if (release === null) return blocker(`No host can tell which release channel "${channel}" offers.`);
  if (installsOnly !== true && !members.some(({ restarts }) => restarts)) {
    const current = `The hosts are offered release ${release} on channel "${channel}", which changes nothing that the members run.`;
    if (recall !== null) return blocker(`${current} It does not resolve this recall: ${recall}`);
    // The warnings say why a host is not offered the channel's own release.
    const warnings = new Set(members.flatMap((member) => member.warnings));
    return waiting([current, ...Array.from(warnings, (warning) => `A host warns: ${warning}.`)].join(' '));
  }
  const hasFailed = (last?.state === 'rolled-back' || last?.state === 'stopped') && last.tier === undefined;
  // An older updater compares no contents, so the number counts too.
  if (hasFailed && (last.release === release || last.release === sameAs)) {
    const twin = last.release === release ? '' : ` Release ${release} has the same contents.`;
    return problem(`The upgrade to release ${last.release} ended as ${last.state}, and is not tried again.${twin}`);
  }
  if (recall === null && isBehind === true)
    return problem(`Release ${release} of channel "${channel}" is older than one that the cluster runs.`);
  if (needsDowntime && !allowDowntime)
    return blocker('The cluster would lose its quorum while a member restarts, and the policy allows no downtime.');
  return null;
}
