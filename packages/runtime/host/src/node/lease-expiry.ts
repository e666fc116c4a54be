import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import type { LeaseTable, LeaseTerm, Store } from '@hypersync/state';
import type { Health } from '../health/health.ts';
import type { Time } from '../primitives/time.ts';
import { CommandOp } from '../requests/calls.ts';
import type { StoreHost } from './store-host.ts';

/** How long the lease clock runs after a tick. A node that takes longer until the next one is not serving clients. */
const CLOCK_RUN_MS = 1000;
/** How long followers leave an expiry to the leader, under a mechanism in which one vote is enough. */
const FOLLOWER_DELAY_MS = 1000;
const LEASES_PER_VOTE = 1000;
/**
 * A vote names no further lease once it covers this many keys, because other writes wait while the keys are deleted.
 */
const KEYS_PER_VOTE = 2000;
/**
 * How long a vote waits for delayed lease renewals after an outage. No member notices the start of an outage at once.
 */
const GRACE_MS = 1000;
/** A read barrier that takes longer than this makes the vote wait as long again. */
const SLOW_BARRIER_MS = 100;
/** A read barrier that takes longer than this is an outage, whatever the node's health says. */
const STALLED_BARRIER_MS = 10_000;
const BARRIER_TIMEOUT_MS = 60_000;
/** The interval between reports of the leases' ages is a tenth of the shortest TTL, within these bounds. */
const MIN_REPORT_INTERVAL_MS = 2000;
const MAX_REPORT_INTERVAL_MS = 60_000;
/** A report is worth its log entry if it can add this much to the agreed age of a lease. */
const MIN_REPORT_LEAD_MS = 500;

/**
 * Does a member's share of ending leases. It runs the store's lease clock while the cluster can commit, votes to expire
 * the leases whose TTL has passed on that clock, and reports their ages.
 *
 * A vote follows a read barrier, so that the member has seen all renewals. After an outage or a slow barrier, it first
 * waits for renewals that were held up. That wait happens once for each vote, so repeated outages cannot add to it.
 */
export class LeaseExpiry {
  readonly #onExpiryFailed = backgroundErrorHandler('Expiring leases');
  readonly #onReportFailed = backgroundErrorHandler('Reporting the ages of leases');
  readonly #node: StoreHost;
  readonly #time: Time;
  #isVoting = false;
  #isReporting = false;
  /** The number of decisions that the node had applied at the last tick. */
  #applied = 0;
  /** The epoch, the members that were up, and under the crash fault model the leader, at the last tick. */
  #view = '';
  #graceUntil = 0;
  /** Since when a vote has been waiting for its barrier, including failed attempts; null if none is. */
  #waitingSince: number | null = null;
  #reportAt = 0;
  /**
   * The interval starts short and doubles with each report, so that members which restart often still record their
   * progress.
   */
  #reportIntervalMs = 0;

  constructor(node: StoreHost, time: Time) {
    this.#node = node;
    this.#time = time;
  }

  /** Call at short intervals while the store has leases or claims on locks. */
  tick(store: Store): void {
    const { health } = this.#node;
    const isAvailable = this.#isAvailable(health);
    this.#applied = this.#node.member.state.applied;
    store.leaseClock.runFor(isAvailable ? CLOCK_RUN_MS : 0);
    if (!isAvailable) this.#graceUntil = this.#now + GRACE_MS;
    this.#trackView(health);
    if (!this.#node.isReady) return;
    if (!this.#isVoting) {
      if (this.#overdue(store, store.leaseClock.now()).length > 0) void this.#vote(store);
      else this.#waitingSince = null;
    }
    if (isAvailable && this.#now >= this.#reportAt && !this.#isReporting) void this.#report(store);
  }

  get #now(): number {
    return this.#time.monotonic() / 1000;
  }

  get #isCrashModel(): boolean {
    return this.#node.member.descriptor.faults.model === 'crash';
  }

  /** Whether a client could renew a lease now. A decision since the last tick proves it. */
  #isAvailable({ mayStillFail, members }: Health): boolean {
    const { member, isReady, leader } = this.#node;
    if (member.state.applied !== this.#applied) return true;
    // A Byzantine mechanism may keep a failed leader until a request arrives, so only a request would end that outage.
    const isLeaderLost =
      this.#isCrashModel && members.some(({ id, state }) => id === leader && state === 'unreachable');
    const isStalled = this.#waitingSince !== null && this.#now - this.#waitingSince > STALLED_BARRIER_MS;
    return isReady && !member.sealed && mayStillFail >= 0 && !isLeaderLost && !isStalled;
  }

  /**
   * Restarts the reports when the epoch, the leader or the set of working members changes. A member that has just come
   * up may not know the leases' ages, and the ages must not be lost if another member restarts next.
   */
  #trackView({ members }: Health): void {
    const { member, leader } = this.#node;
    const up = members.filter(({ state }) => state === 'up').map(({ id }) => id);
    const view = JSON.stringify([member.genesis.epoch.number, up, this.#isCrashModel ? leader : null]);
    if (view === this.#view) return;
    if (this.#view !== '') this.#graceUntil = this.#now + GRACE_MS;
    this.#view = view;
    this.#reportAt = this.#reportIntervalMs = 0;
  }

  /** Returns the leases and claims that had expired at a time on the lease clock, and that need this node's vote. */
  #overdue({ state, rules }: Store, at: number): LeaseTerm[] {
    const { id, leader } = this.#node;
    const delayMs = this.#isCrashModel && (leader ?? id) !== id ? FOLLOWER_DELAY_MS : 0;
    // Votes that were too few may suffice in a later epoch. Repeating a vote then ends the lease.
    const needsVote = ({ votes }: LeaseTerm): boolean => !votes.includes(id) || rules.mayExpire(votes);
    return state.leases.endedBy(at - delayMs, LEASES_PER_VOTE, needsVote);
  }

  async #vote(store: Store): Promise<void> {
    this.#isVoting = true;
    try {
      const at = store.leaseClock.now();
      const since = (this.#waitingSince ??= this.#now);
      await this.#node.readBarrier({ timeoutMs: BARRIER_TIMEOUT_MS });
      this.#waitingSince = null;
      const tookMs = Math.min(this.#now - since, STALLED_BARRIER_MS);
      const waitMs = Math.max(tookMs > SLOW_BARRIER_MS ? tookMs : 0, this.#graceUntil - this.#now);
      if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs).unref());
      const overdue = this.#holds(store) ? withinKeyLimit(this.#overdue(store, at), store.state.leases) : [];
      const leases = overdue.map(({ id, renewals }) => ({ id, renewals }));
      if (leases.length > 0) await this.#node.propose(new CommandOp({ type: 'expire', leases }));
    } catch (thrown) {
      // A later tick tries again.
      this.#onExpiryFailed(thrown);
    }
    this.#isVoting = false;
  }

  async #report({ state: { leases } }: Store): Promise<void> {
    const report = leases.ageReport(MIN_REPORT_LEAD_MS);
    const tenthMs = (1000 * leases.shortestTtlSeconds) / 10;
    const longestMs = Math.min(Math.max(tenthMs, MIN_REPORT_INTERVAL_MS), MAX_REPORT_INTERVAL_MS);
    this.#reportIntervalMs = Math.min(Math.max(2 * this.#reportIntervalMs, MIN_REPORT_LEAD_MS), longestMs);
    this.#reportAt = this.#now + this.#reportIntervalMs;
    if (report === null) return;
    this.#isReporting = true;
    await this.#node.propose(new CommandOp({ type: 'lease-ages', report })).catch(this.#onReportFailed);
    this.#isReporting = false;
  }

  /** Whether the node still uses this store, which a migration or a state transfer may have changed. */
  #holds(store: Store): boolean {
    return this.#node.member.state.machine === store && store.isUsable;
  }
}

function withinKeyLimit(leases: readonly LeaseTerm[], table: LeaseTable): readonly LeaseTerm[] {
  let keys = 0;
  const last = leases.findIndex(({ id }) => (keys += table.find(id)?.keys ?? 0) >= KEYS_PER_VOTE);
  return last < 0 ? leases : leases.slice(0, last + 1);
}
