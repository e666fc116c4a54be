import type { Micros } from '@hypersync/interface';
import { idleInterval } from '../heartbeat.ts';
import type { StateWriter } from '../state-writer.ts';

/** Without progress, the interval between status messages doubles up to this factor. */
const MAX_BACKOFF = 8;

/** Schedules the status messages in which a member reports what it has, so that peers retransmit what it lacks. */
export class StatusTimer {
  readonly #retransmit: Micros;
  readonly #heartbeat: Micros;
  readonly #members: number;
  #at: Micros;
  /**
   * The latest time for a busy member's next status, so that a peer cannot postpone it forever by sending statements.
   */
  #limit: Micros = 0;
  #backoff = 1;
  #busy = false;
  #progressed = false;

  constructor(retransmit: Micros, heartbeat: Micros, members: number, now: Micros) {
    this.#retransmit = retransmit;
    this.#heartbeat = heartbeat;
    this.#members = members;
    this.#at = now;
  }

  get deadline(): Micros {
    return this.#at;
  }

  /** Records progress, which resets the backoff. */
  noteProgress(): void {
    this.#progressed = true;
  }

  /** Makes a status message due immediately. */
  sendNow(now: Micros): void {
    this.#at = now;
    this.#progressed = false;
  }

  /** Returns true if a status message is due, and then schedules the next one. */
  poll(now: Micros, busy: boolean): boolean {
    if (busy && !this.#busy) {
      this.#limit = now + MAX_BACKOFF * this.#retransmit;
      this.#at = Math.min(this.#at, now + this.#heartbeat);
    }
    this.#busy = busy;
    if (this.#progressed) {
      this.#progressed = false;
      this.#backoff = 1;
      this.#at = busy ? Math.min(now + this.#retransmit, this.#limit) : now + this.#heartbeat;
    }
    if (now < this.#at) return false;
    this.#at = now + (busy ? this.#retransmit * this.#backoff : this.#idleWait);
    this.#limit = now + MAX_BACKOFF * this.#retransmit;
    this.#backoff = Math.min(MAX_BACKOFF, this.#backoff * 2);
    return true;
  }

  /** The first status after a start or after progress is repeated at the configured interval, in case it is lost. */
  get #idleWait(): Micros {
    return this.#backoff === 1 ? this.#heartbeat : idleInterval(this.#heartbeat, this.#members);
  }

  clone(): StatusTimer {
    const copy = new StatusTimer(this.#retransmit, this.#heartbeat, this.#members, this.#at);
    copy.#limit = this.#limit;
    copy.#backoff = this.#backoff;
    copy.#busy = this.#busy;
    copy.#progressed = this.#progressed;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#at, this.#limit, this.#backoff, this.#busy, this.#progressed]);
  }
}
