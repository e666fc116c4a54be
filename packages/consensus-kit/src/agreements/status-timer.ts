import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '../state-writer.ts';

/** Without progress, the interval between status messages doubles up to this factor. */
const MOST_PATIENCE = 8;

/** Schedules the status messages in which a member reports what it has, so that peers retransmit what it lacks. */
export class AskTimer {
  readonly #retransmit: Micros;
  readonly #heartbeat: Micros;
  #at: Micros;
  /**
   * The latest time for a busy member's next status, so that a peer cannot postpone it forever by sending statements.
   */
  #limit: Micros = 0;
  #patience = 1;
  #busy = false;
  #news = false;

  constructor(retransmit: Micros, heartbeat: Micros, now: Micros) {
    this.#retransmit = retransmit;
    this.#heartbeat = heartbeat;
    this.#at = now;
  }

  get deadline(): Micros {
    return this.#at;
  }

  /** Records progress, which resets the backoff. */
  news(): void {
    this.#news = true;
  }

  /** Makes a status message due immediately. */
  hurry(now: Micros): void {
    this.#at = now;
    this.#news = false;
  }

  /** Returns true if a status message is due, and then schedules the next one. */
  due(now: Micros, busy: boolean): boolean {
    if (busy && !this.#busy) this.#limit = now + MOST_PATIENCE * this.#retransmit;
    this.#busy = busy;
    if (this.#news) {
      this.#news = false;
      this.#patience = 1;
      this.#at = busy ? Math.min(now + this.#retransmit, this.#limit) : now + this.#heartbeat;
    }
    if (now < this.#at) return false;
    this.#at = now + (busy ? this.#retransmit * this.#patience : this.#heartbeat);
    this.#limit = now + MOST_PATIENCE * this.#retransmit;
    this.#patience = Math.min(MOST_PATIENCE, this.#patience * 2);
    return true;
  }

  clone(): AskTimer {
    const copy = new AskTimer(this.#retransmit, this.#heartbeat, this.#at);
    copy.#limit = this.#limit;
    copy.#patience = this.#patience;
    copy.#busy = this.#busy;
    copy.#news = this.#news;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#at, this.#limit, this.#patience, this.#busy, this.#news]);
  }
}
