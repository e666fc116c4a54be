import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { Store, type Lease, type StoreState } from '@hypersync/state';
import { Alarm, type Time } from '../primitives/time.ts';
import { CommandOp } from '../requests/calls.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import type { StoreHost } from './store-host.ts';

const TICK_MS = 100;
const CLEANING_INTERVAL_MS = 1000;
/** The interval between the steps of a member that knows another member to be the leader. */
const FOLLOWER_INTERVAL_MS = 10 * CLEANING_INTERVAL_MS;

/**
 * Proposes the commands that time calls for: those of {@link LeaseExpiry}, and steps of a merge or of cleaning. It has
 * a timer only while the store has leases, claims on locks or such work.
 */
export class StoreHousekeeping {
  readonly #onMaintenanceFailed = backgroundErrorHandler('Maintaining the key-value store');
  readonly #node: StoreHost;
  readonly #time: Time;
  readonly #alarm: Alarm;
  readonly #expiry: LeaseExpiry;
  #timer: 'idle' | 'scheduled' | 'stopped' = 'idle';
  #isMaintaining = false;
  #maintainedAt = 0;
  /** How long the last step took. */
  #tookMs = 0;

  constructor(node: StoreHost, time: Time) {
    this.#node = node;
    this.#time = time;
    this.#alarm = new Alarm(time, () => this.#tick());
    this.#expiry = new LeaseExpiry(node, time);
  }

  /** Starts the timer. Call it when the store may have gained work. */
  readonly wake = (): void => {
    if (this.#timer !== 'idle') return;
    // The first lease is measured from its grant, and not from the first tick.
    this.#store?.leaseClock.runFor(TICK_MS);
    this.#schedule();
  };

  stop(): void {
    this.#timer = 'stopped';
    this.#alarm.set(null);
  }

  /**
   * Returns the time that a lease has left if nobody renews it and the cluster stays available. Returns 0 without a
   * store.
   */
  remainingMs(lease: Lease): number {
    return this.#store?.state.leases.remainingMs(lease) ?? 0;
  }

  get #now(): number {
    return this.#time.monotonic() / 1000;
  }

  get #store(): Store | null {
    const machine = this.#node.isMember ? this.#node.member.state.machine : null;
    return machine instanceof Store && machine.isUsable ? machine : null;
  }

  #schedule(): void {
    this.#timer = 'scheduled';
    this.#alarm.set(this.#time.monotonic() + TICK_MS * 1000);
  }

  #tick(): void {
    this.#timer = 'idle';
    const store = this.#store;
    if (store === null) return;
    const { leases, isMerging, needsCleaning } = store.state;
    const hasTerms = leases.size > 0 || leases.claims.size > 0;
    if (!hasTerms && !isMerging && !needsCleaning) return;
    this.#schedule();
    if (hasTerms) this.#expiry.tick(store);
    if (!this.#node.isReady) return;
    if (this.#isMaintaining || !(isMerging || needsCleaning)) return;
    if (this.#now - this.#maintainedAt >= this.#intervalMs(store.state)) void this.#maintain();
  }

  #intervalMs({ isMerging, isReclaiming }: StoreState): number {
    if (!this.#leads) return FOLLOWER_INTERVAL_MS;
    if (isMerging) return 0;
    // Writes wait for each step, so reclaiming leaves them at least half of the time.
    return isReclaiming ? this.#tookMs : CLEANING_INTERVAL_MS;
  }

  /** Whether this node does maintenance at the full rate. If there is no leader, every member does. */
  get #leads(): boolean {
    return (this.#node.leader ?? this.#node.id) === this.#node.id;
  }

  async #maintain(): Promise<void> {
    this.#isMaintaining = true;
    const startedAt = this.#now;
    // A later tick tries again.
    await this.#node.propose(new CommandOp({ type: 'maintain' })).catch(this.#onMaintenanceFailed);
    this.#maintainedAt = this.#now;
    this.#tookMs = this.#maintainedAt - startedAt;
    this.#isMaintaining = false;
  }
}
