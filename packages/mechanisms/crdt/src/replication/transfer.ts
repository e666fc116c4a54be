import { covers, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { concatBytes, NO_BYTES } from '../packed.ts';

/** Retry intervals without a message after which the peer is presumed to have crashed or dropped the transfer. */
const MAX_SILENCE = 20;
/** Cap of the exponential backoff, in retry intervals. The backoff accommodates slow links. */
const LONGEST_WAIT = 8;
/**
 * A low estimate of the speed of encoding. A transfer's expiry allows for that time, because `now` does not advance
 * during a step.
 */
const BYTES_PER_MICRO = 4;

/** The `count` of the empty part with which a sender says that it no longer has the transfer. */
export const TRANSFER_GONE = 0;

/** One of the `count` parts of a reply that is too large for one message. `id` is the sender's transfer ID. */
export interface Part {
  readonly id: number;
  readonly index: number;
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** What follows from a received part: a request for the part at `index`, or the whole encoded delta. */
type Received =
  | { readonly kind: 'want'; readonly index: number }
  | { readonly kind: 'complete'; readonly delta: Uint8Array };

export interface TransferOptions {
  readonly partBytes: number;
  readonly maxBytes: number;
  /** Time before a missing part is first requested again. */
  readonly retryInterval: Micros;
  /** First transfer ID. It must differ after a restart, so that parts of different transfers are never mixed. */
  readonly firstId: number;
}

/** The vectors of the delta in a transfer. */
type Interval = Readonly<Record<'base' | 'upTo', Vector>>;

interface Outgoing {
  readonly interval: Interval | null;
  readonly id: number;
  readonly to: number;
  readonly bytes: Uint8Array;
  readonly expires: Micros;
}

interface Incoming {
  readonly from: number;
  readonly id: number;
  readonly count: number;
  readonly parts: readonly Uint8Array[];
  readonly size: number;
  /** When to request the next part again. `wait` is the current backoff. */
  readonly askAt: Micros;
  readonly wait: Micros;
  readonly expires: Micros;
}

/**
 * Transfers large deltas, one part per request. At most one transfer runs in each direction, and it expires when idle.
 * A delta is joined only when it is complete, because a part of one would violate the delta-merging condition.
 */
export class Transfers {
  readonly #options: TransferOptions;
  #nextId: number;
  #outgoing: Outgoing | null = null;
  #incoming: Incoming | null = null;

  constructor(options: TransferOptions) {
    this.#options = options;
    this.#nextId = options.firstId;
  }

  /**
   * Starts a transfer and returns its first part. Returns null while another member is served; the requester retries.
   */
  begin(now: Micros, to: number, bytes: Uint8Array, interval: Interval | null = null): Part | null {
    if (this.isServingOther(now, to)) return null;
    this.#outgoing = { id: this.#nextId++, to, bytes, interval, expires: now };
    return this.part(now + Math.floor(bytes.length / BYTES_PER_MICRO), to, this.#outgoing.id, 0);
  }

  isServingOther(now: Micros, to: number): boolean {
    return this.#outgoing !== null && this.#outgoing.to !== to && now < this.#outgoing.expires;
  }

  /** Returns the first part again if the prepared transfer still helps a member with vector `theirs`. */
  repeat(now: Micros, to: number, theirs: Vector): Part | null {
    const outgoing = this.#outgoing;
    if (outgoing?.to !== to || outgoing.interval === null || !covers(theirs, outgoing.interval.base)) return null;
    return this.part(now, to, outgoing.id, 0);
  }

  /** Frees the outgoing transfer once the receiver's vector covers all of its dots. */
  release(to: number, theirs: Vector): void {
    const interval = this.#outgoing?.to === to ? this.#outgoing.interval : null;
    if (interval !== null && covers(theirs, interval.upTo)) this.#outgoing = null;
  }

  /** Returns the requested part, or null for an index past the end, with which the receiver cancels the transfer. */
  part(now: Micros, to: number, id: number, index: number): Part | null {
    const outgoing = this.#outgoing;
    if (outgoing === null || outgoing.id !== id || outgoing.to !== to)
      return { id, index, count: TRANSFER_GONE, bytes: NO_BYTES };
    const { partBytes, retryInterval } = this.#options;
    const count = Math.max(1, Math.ceil(outgoing.bytes.length / partBytes));
    // After the last part, keep the data in case that part is lost, but let another transfer replace it.
    this.#outgoing = { ...outgoing, expires: index >= count - 1 ? now : now + MAX_SILENCE * retryInterval };
    if (index >= count) return null;
    return { id, index, count, bytes: outgoing.bytes.slice(index * partBytes, (index + 1) * partBytes) };
  }

  /**
   * Accepts a part, and says what to do next. Returns null if the part is ignored. A competing transfer from another
   * member is cancelled by requesting an index past its end.
   */
  receive(now: Micros, from: number, { id, index, count, bytes }: Part): Received | null {
    if (count === TRANSFER_GONE) {
      if (this.#incoming?.from === from && this.#incoming.id === id) this.#incoming = null;
      return null;
    }
    if (index === 0) {
      if (this.isReceiving(now) && this.#incoming!.from !== from) return { kind: 'want', index: count };
      this.#incoming = { from, id, count, parts: [], size: 0, askAt: now, wait: 0, expires: now };
    }
    const incoming = this.#incoming;
    if (incoming === null || incoming.from !== from || incoming.id !== id || incoming.count !== count) return null;
    const size = incoming.size + bytes.length;
    if (index !== incoming.parts.length || size > this.#options.maxBytes) return null;
    const parts = [...incoming.parts, bytes];
    const done = parts.length === count;
    const { retryInterval: wait } = this.#options;
    const expires = now + MAX_SILENCE * wait;
    this.#incoming = done ? null : { ...incoming, parts, size, askAt: now + wait, wait, expires };
    return done ? { kind: 'complete', delta: concatBytes(parts) } : { kind: 'want', index: parts.length };
  }

  /** Whether a transfer is being received. A new request for missing deltas would restart it. */
  isReceiving(now: Micros): boolean {
    return this.#incoming !== null && now < this.#incoming.expires;
  }

  /** Returns the part to request again, if one is overdue. */
  pollRetry(now: Micros): { readonly from: number; readonly id: number; readonly index: number } | null {
    if (this.#incoming !== null && now >= this.#incoming.expires) this.#incoming = null;
    const incoming = this.#incoming;
    if (incoming === null || now < incoming.askAt) return null;
    const wait = Math.min(2 * incoming.wait, LONGEST_WAIT * this.#options.retryInterval);
    this.#incoming = { ...incoming, askAt: now + wait, wait };
    return { from: incoming.from, id: incoming.id, index: incoming.parts.length };
  }

  /** The time of the next retry, or Infinity if no transfer is being received. */
  get deadline(): Micros {
    return this.#incoming?.askAt ?? Number.POSITIVE_INFINITY;
  }

  clone(): Transfers {
    const copy = new Transfers(this.#options);
    copy.#nextId = this.#nextId;
    copy.#outgoing = this.#outgoing;
    copy.#incoming = this.#incoming;
    return copy;
  }

  writeTo(state: StateWriter): void {
    const { id, to, bytes, expires } = this.#outgoing ?? { id: 0, to: 0, bytes: NO_BYTES, expires: 0 };
    state.varint(this.#nextId).data([id, to, bytes, expires]);
    const incoming = this.#incoming;
    if (incoming === null) state.data(null);
    else state.data({ ...incoming });
  }
}
