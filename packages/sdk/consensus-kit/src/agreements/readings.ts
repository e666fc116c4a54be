import type { Micros, Ticket } from '@hypersync/interface';
import type { StateWriter } from '../state-writer.ts';

/** A client's input value that is waiting for an agreement or is being used in one. */
export interface Reading {
  readonly ticket: Ticket;
  readonly session: number;
  readonly sequence: number;
  /** The value as encoded by the protocol. */
  readonly bytes: Uint8Array;
  readonly expires: Micros;
  /** True once it has been the input of an agreement, and so may have had an effect. */
  readonly used: boolean;
}

/**
 * The number of agreements that a member starts for one reading. A reading can arrive too late to count in an
 * agreement, so the member tries again. The bound keeps a slow member from starting agreements forever.
 */
const ATTEMPTS = 2;

/** A FIFO queue of client readings. At most one is active, as the input of the current agreement. */
export class Readings {
  readonly #limit: number;
  #waiting: Reading[] = [];
  #active: Reading | null = null;
  #latest: Uint8Array | null;
  #attempts: number;

  constructor(limit: number, latest: Uint8Array | null, attempts: number) {
    this.#limit = limit;
    this.#latest = latest;
    this.#attempts = attempts;
  }

  /** This member's input to every agreement until it is replaced, or null if it has no live reading. */
  get latest(): Uint8Array | null {
    return this.#latest;
  }

  /** How many more agreements this member starts so that the reading from `replace` counts. */
  get attempts(): number {
    return this.#attempts;
  }

  /** Replaces the latest reading, for a client that does not wait for the agreement. */
  replace(bytes: Uint8Array): void {
    this.#latest = bytes;
    this.#attempts = ATTEMPTS;
  }

  /** Drops the latest reading, because it has expired. */
  dropLatest(): void {
    this.#latest = null;
    this.#attempts = 0;
  }

  /** Records that this member's input counted. A reading that has replaced it meanwhile keeps its attempts. */
  noteCounted(): void {
    if (this.#attempts < ATTEMPTS) this.#attempts = 0;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  get full(): boolean {
    return this.#waiting.length >= this.#limit;
  }

  /** The reading used in the current agreement. */
  get active(): Reading | null {
    return this.#active;
  }

  add(reading: Reading): void {
    this.#waiting.push(reading);
  }

  /** Spends an attempt. Makes the oldest waiting reading, if any, the active and latest one, and returns it. */
  take(): Reading | null {
    const oldest = this.#waiting.shift();
    if (oldest !== undefined) this.#latest = oldest.bytes;
    this.#attempts = Math.max(0, this.#attempts - 1);
    this.#active = oldest === undefined ? null : { ...oldest, used: true };
    return this.#active;
  }

  /** Removes and returns the active reading. */
  finish(): Reading | null {
    const done = this.#active;
    this.#active = null;
    return done;
  }

  /** Returns the active reading to the front of the queue, because this member skipped its agreement. */
  putBack(): void {
    if (this.#active !== null) this.#waiting.unshift(this.#active);
    this.#active = null;
  }

  /** Removes and returns the readings that have timed out. An active one remains the input of its agreement. */
  expire(now: Micros): readonly Reading[] {
    const over = this.#waiting.filter(({ expires }) => expires <= now);
    if (over.length > 0) this.#waiting = this.#waiting.filter(({ expires }) => expires > now);
    if (this.#active === null || this.#active.expires > now) return over;
    return [this.finish()!, ...over];
  }

  /** Removes and returns all waiting readings. */
  drain(): readonly Reading[] {
    const all = this.#waiting;
    this.#waiting = [];
    return all;
  }

  get deadline(): Micros | null {
    const all = this.#active === null ? this.#waiting : [this.#active, ...this.#waiting];
    return all.reduce<Micros | null>(
      (least, { expires }) => (least === null ? expires : Math.min(least, expires)),
      null,
    );
  }

  clone(): Readings {
    const copy = new Readings(this.#limit, this.#latest, this.#attempts);
    copy.#waiting = [...this.#waiting];
    copy.#active = this.#active;
    return copy;
  }

  writeTo(state: StateWriter): void {
    const all = this.#active === null ? this.#waiting : [this.#active, ...this.#waiting];
    state.data([this.#active !== null, this.#latest, this.#attempts]);
    state.list(all, (writer, { ticket, bytes, expires, used }) => void writer.data([ticket, bytes, expires, used]));
  }
}
