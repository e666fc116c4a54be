import type { StateWriter } from '@hypersync/consensus-kit';
import type { Micros, NodeId } from '@hypersync/interface';
import type { Config } from '../config.ts';

/** Number of timeouts for which a straggler waits before the others follow it. */
const WAIT_TIMEOUTS = 3;
/** The backoff after a member's first readmission, in timeouts, and the factor by which each further one extends it. */
const FIRST_BACKOFF_TIMEOUTS = 32;
const BACKOFF_FACTOR = 8;
const MAX_BACKOFF: Micros = 365 * 24 * 3600 * 1_000_000;

interface Wait {
  /** When the member's VIEW-CHANGE arrived, or when its backoff ends if that is later. */
  readonly since: Micros;
  /** Whether it has waited for one timeout, which shows that no ordinary view change is under way. */
  readonly isConfirmed: boolean;
}

interface Readmissions {
  readonly count: number;
  readonly backoffUntil: Micros;
}

/**
 * Tracks stragglers: members that have left the current view alone. A straggler can vote again only in a later view, so
 * the others readmit it with a view change. A faulty member can pose as one, so each member's readmissions are subject
 * to an exponential backoff that is never reset within an epoch.
 */
export class Stragglers {
  readonly #config: Config;
  #waits = new Map<NodeId, Wait>();
  #readmissions = new Map<NodeId, Readmissions>();

  constructor(config: Config) {
    this.#config = config;
  }

  get #timeout(): Micros {
    return this.#config.viewChangeTimeoutMs * 1000;
  }

  /** Notes that a member has left the current view. */
  observe(now: Micros, member: NodeId): void {
    if (this.#waits.has(member)) return;
    const since = Math.max(now, this.#readmissions.get(member)?.backoffUntil ?? now);
    this.#waits.set(member, { since, isConfirmed: false });
  }

  /** Confirms a member that has waited for one timeout. Returns true the first time that it does so. */
  confirm(now: Micros, member: NodeId): boolean {
    const wait = this.#waits.get(member);
    if (wait === undefined || wait.isConfirmed || now < wait.since + this.#timeout) return false;
    this.#waits.set(member, { ...wait, isConfirmed: true });
    return true;
  }

  /** Returns whether a member has waited long enough to be readmitted. */
  isDue(now: Micros, member: NodeId): boolean {
    const wait = this.#waits.get(member);
    return wait !== undefined && now >= wait.since + WAIT_TIMEOUTS * this.#timeout;
  }

  /** Ends all waits when the view ends, and counts a readmission for each confirmed one. Returns the new counts. */
  leaveView(now: Micros): { readonly member: NodeId; readonly count: number }[] {
    const readmitted = [...this.#waits]
      .filter(([, { isConfirmed }]) => isConfirmed)
      .map(([member]) => ({ member, count: (this.#readmissions.get(member)?.count ?? 0) + 1 }));
    for (const { member, count } of readmitted) this.startBackoff(now, member, count);
    this.#waits.clear();
    return readmitted;
  }

  /** Starts the backoff that follows a member's `count`-th readmission. */
  startBackoff(now: Micros, member: NodeId, count: number): void {
    const backoff = this.#timeout * FIRST_BACKOFF_TIMEOUTS * BACKOFF_FACTOR ** Math.max(0, count - 1);
    this.#readmissions.set(member, { count, backoffUntil: now + Math.min(backoff, MAX_BACKOFF) });
  }

  /** Returns the next time after `now` at which a member can be confirmed or becomes due, or Infinity. */
  nextDeadline(now: Micros): Micros {
    let next = Infinity;
    for (const { since, isConfirmed } of this.#waits.values()) {
      const time = since + (isConfirmed ? WAIT_TIMEOUTS : 1) * this.#timeout;
      if (time > now) next = Math.min(next, time);
    }
    return next;
  }

  clone(): Stragglers {
    const copy = new Stragglers(this.#config);
    copy.#waits = new Map(this.#waits);
    copy.#readmissions = new Map(this.#readmissions);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#waits, (writer, wait) => void writer.data({ ...wait }));
    state.map(this.#readmissions, (writer, readmissions) => void writer.data({ ...readmissions }));
  }
}
