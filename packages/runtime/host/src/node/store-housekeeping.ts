import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { Alarm, type Time } from '../primitives/time.ts';
import { CommandOp } from '../requests/calls.ts';
import type { InternalCommand } from '../store/command.ts';
import type { Lease } from '../store/leases.ts';
import { Store } from '../store/store.ts';
import type { StoreState } from '../store/store-state.ts';
import type { StoreHost } from './store-host.ts';

const TICK_MS = 100;
/** How long the other members leave a task to the leader, where one proposal is enough. */
const FOLLOWER_DELAY_MS = 1000;
const CLEANING_INTERVAL_MS = 1000;
const LEASES_PER_VOTE = 1000;

/**
 * Proposes the commands that time calls for: votes to expire leases, and steps of a merge or of cleaning. It has a
 * timer only while the store has leases or such work.
 *
 * Every member measures each lease on its own monotonic clock, from the last renewal that it applied. A lease never
 * ends early, and it gets extra time when clients could not renew it:
 *
 * - Its TTL starts again when this node restarts, and after it has been without a quorum.
 * - A vote follows a read barrier. If that was slow, as during a leader change or a migration, the node waits as long
 *   again for delayed renewals.
 */
export class StoreHousekeeping {
  readonly #onExpiryFailed = backgroundErrorHandler('Expiring leases');
  readonly #onMaintenanceFailed = backgroundErrorHandler('Maintaining the key-value store');
  readonly #node: StoreHost;
  readonly #time: Time;
  readonly #alarm: Alarm;
  #isScheduled = false;
  #isVoting = false;
  #isMaintaining = false;
  /** When this node was last unable to commit. */
  #unreadyAt = Number.NEGATIVE_INFINITY;
  #maintainedAt = 0;

  constructor(node: StoreHost, time: Time) {
    this.#node = node;
    this.#time = time;
    this.#alarm = new Alarm(time, () => this.#tick());
  }

  /** Call when the store may have gained work. */
  readonly wake = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#alarm.set(this.#time.monotonic() + TICK_MS * 1000);
  };

  stop(): void {
    this.#isScheduled = true;
    this.#alarm.set(null);
  }

  remainingMs({ renewedAt, ttlSeconds }: Lease, at = this.#now): number {
    return Math.max(renewedAt, this.#unreadyAt) + ttlSeconds * 1000 - at;
  }

  get #now(): number {
    return this.#time.monotonic() / 1000;
  }

  get #state(): StoreState | null {
    const machine = this.#node.isMember ? this.#node.member.state.machine : null;
    return machine instanceof Store && machine.isUsable ? machine.state : null;
  }

  #tick(): void {
    this.#isScheduled = false;
    const state = this.#state;
    if (state === null || (state.leases.size === 0 && !state.isMerging && !state.needsCleaning)) return;
    this.wake();
    if (!this.#node.isReady) {
      this.#unreadyAt = this.#now;
      return;
    }
    if (!this.#isVoting && this.#overdue(state, this.#now).length > 0) void this.#vote();
    const intervalMs = this.#leads ? CLEANING_INTERVAL_MS : 10 * CLEANING_INTERVAL_MS;
    const isDue = (state.isMerging && this.#leads) || this.#now - this.#maintainedAt >= intervalMs;
    if (!this.#isMaintaining && isDue && (state.isMerging || state.needsCleaning)) void this.#maintain();
  }

  /** Whether this node is the one to take on a task. Without a leader, all do. */
  get #leads(): boolean {
    return (this.#node.leader ?? this.#node.id) === this.#node.id;
  }

  /** Returns the leases that had expired at a time, and that need this node's vote. */
  #overdue({ leases }: StoreState, at: number): Lease[] {
    const { id, member } = this.#node;
    const delayMs = member.descriptor.faults.model === 'crash' && !this.#leads ? FOLLOWER_DELAY_MS : 0;
    const { machine } = member.state;
    // Votes that were too few may suffice in a later epoch. Repeating one then ends the lease.
    const needsVote = ({ votes }: Lease): boolean => !votes.includes(id) || (machine as Store).rules.mayExpire(votes);
    const overdue: Lease[] = [];
    for (const lease of leases.values()) {
      if (overdue.length === LEASES_PER_VOTE) break;
      if (this.remainingMs(lease, at) <= -delayMs && needsVote(lease)) overdue.push(lease);
    }
    return overdue;
  }

  async #vote(): Promise<void> {
    this.#isVoting = true;
    try {
      const startedAt = this.#now;
      await this.#node.read('');
      const tookMs = this.#now - startedAt;
      if (tookMs > TICK_MS) await new Promise((resolve) => setTimeout(resolve, tookMs).unref());
      const state = this.#state;
      const leases =
        state === null ? [] : this.#overdue(state, startedAt).map(({ id, renewals }) => ({ id, renewals }));
      if (leases.length > 0) await this.#propose({ type: 'expire', leases });
    } catch (thrown) {
      this.#onExpiryFailed(thrown);
      // The cluster is not committing, so clients cannot renew either.
      this.#unreadyAt = this.#now;
    }
    this.#isVoting = false;
  }

  async #maintain(): Promise<void> {
    this.#isMaintaining = true;
    // A later tick tries again.
    await this.#propose({ type: 'maintain' }).catch(this.#onMaintenanceFailed);
    this.#maintainedAt = this.#now;
    this.#isMaintaining = false;
  }

  async #propose(command: InternalCommand): Promise<void> {
    await this.#node.propose(new CommandOp(command));
  }
}
