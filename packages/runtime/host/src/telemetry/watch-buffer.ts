import { crc32 } from 'node:zlib';
import { LIMITS } from '@hypersync/base';
import { AbiReader, AbiWriter, readDecision, writeDecision, type Decision, type Sealed } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { ResumePosition } from '@hypersync/network';
import type { NodeEvent } from '../epoch/node-event.ts';

/**
 * A watch cursor, which gives the position of the next decision. It is the first item of a watch, and also marks each
 * gap. Its type has the released name `bearing`.
 */
export interface WatchCursor {
  readonly type: 'bearing';
  /** The position of the next decision. In an epoch without total order, only the epoch number is meaningful. */
  readonly next: LogPosition;
  /**
   * Whether decisions were skipped between the requested or last delivered position and `next`. The state includes
   * their effects. It is also set if the requested position is not part of this cluster's history.
   */
  readonly missed: boolean;
  /** The checksum of the decision before `next`, if it is buffered. */
  readonly checksum?: string | undefined;
}

type NonDecision = Exclude<NodeEvent, { type: 'decision' }> | WatchCursor;

/** An item of a watch: a decision, another node event, or a cursor. */
export type WatchItem =
  | NonDecision
  | { readonly type: 'decision'; readonly decision: Decision; readonly applied: boolean };

/** One half of the buffer. Entries are numbered from 0 since the node started. */
interface Segment {
  readonly first: number;
  /** The position of the next decision when this segment was started. */
  readonly opens: LogPosition;
  /**
   * A decision is stored as its offset into `decisions`, or as -1 - offset if it changed nothing. Thousands of objects
   * that each live for seconds would be the garbage collector's worst case.
   */
  readonly entries: (number | NonDecision)[];
  readonly decisions: AbiWriter;
  bytes: number;
}

/** Bytes charged per entry in addition to a decision's key, value and certificate. */
const ENTRY_BYTES = 64;
/** A decision that is read must not be a view of its segment's bytes, because a later segment reuses them. */
const COPIES_BYTES = true;

const newWriter = (): AbiWriter => new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);

/**
 * A bounded history of a node's decisions and events, for watches. Each reader has its own position, and a client that
 * reconnects can resume as long as its position is still buffered. A cursor marks each gap.
 */
export class WatchBuffer {
  #older: Segment | null = null;
  #newer: Segment = { first: 0, opens: { epoch: 1, index: 1 }, entries: [], decisions: newWriter(), bytes: 0 };
  /** The position of the next decision, unless this node skips some. */
  #next: LogPosition = this.#newer.opens;
  /** The history has no gaps from entry `number` on, where the first decision is `next`. */
  #contiguous = { number: 0, next: this.#next };
  readonly #waiting = new Set<() => void>();
  #closed = false;

  push(event: NodeEvent): void {
    if (event.type === 'decision') this.#decided(event.decision, event.applied);
    else {
      if (event.type === 'sealed') this.#sealed(event.end);
      if (event.type === 'epoch') this.#expect({ epoch: event.epoch, index: 1 });
      this.#reserveSpace(ENTRY_BYTES).entries.push(event);
    }
    this.#wake();
  }

  /**
   * Returns a reader of decisions from `from` on (or from now, if null), and of other events from now on. A position
   * that is not part of this node's history gives a gap, and the reader starts now.
   *
   * @param present The position of the node's next decision.
   * @param ordered Whether the mechanism provides total order. Without it, a watch cannot be resumed.
   */
  read(from: ResumePosition | null, present: LogPosition, ordered: boolean): WatchReader {
    // A snapshot replaced some decisions, and none has been delivered since.
    if (ordered && isBefore(this.#next, present)) {
      this.#expect(present);
      this.#wake();
    }
    const past = this.end;
    if (!ordered) return new WatchReader(this, { number: past, past, next: present, missed: from !== null });
    const { number, next } = this.#contiguous;
    if (from !== null && isBefore(from, next)) return new WatchReader(this, { number, past, next, missed: true });
    if (from === null || !this.#isInHistory(from, present)) {
      const checksum = this.#checksumBefore(present);
      return new WatchReader(this, { number: past, past, next: present, missed: from !== null, checksum });
    }
    const checksum = from.checksum ?? this.#checksumBefore(from);
    return new WatchReader(this, { number: this.#find(from, number), past, next: from, missed: false, checksum });
  }

  /**
   * Returns the first decision at or after a position, unless the buffer lacks it or may have missed an earlier one.
   */
  decisionFrom(from: LogPosition): Extract<WatchItem, { type: 'decision' }> | undefined {
    if (isBefore(from, this.#contiguous.next)) return undefined;
    return this.#itemFrom(this.#find(from, this.#contiguous.number));
  }

  /** The number of the oldest buffered entry, and the position of the next decision at that point. */
  get oldest(): Pick<Segment, 'first' | 'opens'> {
    return this.#older ?? this.#newer;
  }

  /** The number of the next entry. */
  get end(): number {
    return this.#newer.first + this.#newer.entries.length;
  }

  /** Returns an entry by number, or undefined if it is not in the buffer. */
  at(number: number): WatchItem | undefined {
    const segment = number < this.#newer.first ? this.#older : this.#newer;
    const entry = segment?.entries[number - segment.first];
    if (segment === null || typeof entry !== 'number') return entry as NonDecision | undefined;
    const applied = entry >= 0;
    const reader = new AbiReader(segment.decisions.written().subarray(applied ? entry : -1 - entry), COPIES_BYTES);
    return { type: 'decision', decision: readDecision(reader), applied };
  }

  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
    this.#wake();
  }

  /** Calls `wake` once, when the next entry is added or the buffer is closed. */
  wait(wake: () => void): void {
    this.#waiting.add(wake);
  }

  leave(wake: () => void): void {
    this.#waiting.delete(wake);
  }

  /** Whether a position in the contiguous range follows a decision of this node, as far as the buffer can tell. */
  #isInHistory(from: ResumePosition, present: LogPosition): boolean {
    if (isBefore(present, from)) return false;
    if (from.index <= 1 || !isBefore(this.#contiguous.next, from)) return true;
    // There is no checksum if the position lies beyond the end of an earlier epoch.
    const checksum = this.#checksumBefore(from);
    return checksum !== undefined && checksum === (from.checksum ?? checksum);
  }

  /** Returns the checksum of the preceding decision of the same epoch, if it is in the contiguous range. */
  #checksumBefore({ epoch, index }: LogPosition): string | undefined {
    const decision = this.#itemFrom(this.#find({ epoch, index: index - 1 }, this.#contiguous.number))?.decision;
    if (decision?.position.class !== 'total-order') return undefined;
    const { position } = decision;
    return position.epoch === epoch && position.index === index - 1 ? checksumOf(decision) : undefined;
  }

  /** Returns the first decision at or after an entry. */
  #itemFrom(number: number): Extract<WatchItem, { type: 'decision' }> | undefined {
    for (let at = number; at < this.end; at++) {
      const entry = this.at(at);
      if (entry?.type === 'decision') return entry;
    }
    return undefined;
  }

  /**
   * Finds by binary search the first entry after all decisions before `from`. Decisions are in order from entry `low`
   * on.
   */
  #find(from: LogPosition, low: number): number {
    const isEarly = (number: number): boolean => {
      const position = this.#itemFrom(number)?.decision.position;
      return position?.class === 'total-order' && isBefore(position, from);
    };
    let [first, end] = [low, this.end];
    while (first < end) {
      const middle = Math.floor((first + end) / 2);
      if (isEarly(middle)) first = middle + 1;
      else end = middle;
    }
    return first;
  }

  #decided(decision: Decision, applied: boolean): void {
    const { position, key, value, certificate } = decision;
    const isOrdered = position.class === 'total-order';
    if (isOrdered) this.#expect(position);
    const { entries, decisions } = this.#reserveSpace(ENTRY_BYTES + key.length + value.length + certificate.length);
    entries.push(applied ? decisions.length : -1 - decisions.length);
    writeDecision(decisions, decision);
    if (isOrdered) this.#next = { epoch: position.epoch, index: position.index + 1 };
    // A watch cannot resume in an epoch without total order, so the gapless history begins with the next epoch.
    else this.#contiguous = { number: this.end, next: { epoch: position.epoch + 1, index: 1 } };
  }

  #sealed({ position }: Pick<Sealed, 'position'>): void {
    if (position.class === 'total-order') this.#expect({ epoch: position.epoch, index: position.index + 1 });
    const begins = { epoch: position.epoch + 1, index: 1 };
    if (isBefore(this.#next, begins)) this.#next = begins;
  }

  /** Sets the position of the next decision, and adds a gap marker if that skips any. */
  #expect({ epoch, index }: LogPosition): void {
    if (!isBefore(this.#next, { epoch, index })) return;
    this.#next = { epoch, index };
    this.#reserveSpace(ENTRY_BYTES).entries.push({ type: 'bearing', next: this.#next, missed: true });
    this.#contiguous = { number: this.end, next: this.#next };
  }

  /** Returns the segment for the next entry. When the newer segment is full, the older one is evicted as a whole. */
  #reserveSpace(bytes: number): Segment {
    if (this.#newer.bytes + bytes > LIMITS.journalBytes / 2) {
      const decisions = this.#older?.decisions ?? newWriter();
      decisions.reset();
      this.#older = this.#newer;
      this.#newer = { first: this.end, opens: this.#next, entries: [], decisions, bytes: 0 };
      const { first: number, opens: next } = this.#older;
      if (this.#contiguous.number < number) this.#contiguous = { number, next };
    }
    this.#newer.bytes += bytes;
    return this.#newer;
  }

  /** Wakes the waiting readers, which resume asynchronously. */
  #wake(): void {
    if (this.#waiting.size === 0) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }
}

/** The iterator of one watch. It ends when the node stops or `return` is called, even during a pending `next`. */
export class WatchReader implements AsyncIterableIterator<WatchItem> {
  readonly #buffer: WatchBuffer;
  /** The number of the next entry to read. */
  #number: number;
  /** Entries before this number predate the watch, so only the decisions among them are returned. */
  readonly #past: number;
  /** Decisions before this position are skipped. The client already has them, or has been told of the gap. */
  readonly #from: LogPosition;
  #first: WatchCursor | null;
  #wake = (): void => {};
  #over = false;

  constructor(
    buffer: WatchBuffer,
    { number, past, ...cursor }: { readonly number: number; readonly past: number } & Omit<WatchCursor, 'type'>,
  ) {
    this.#buffer = buffer;
    this.#number = number;
    this.#past = past;
    this.#from = cursor.next;
    this.#first = { type: 'bearing', ...cursor };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<WatchItem>> {
    while (!this.#over) {
      const value = this.#read();
      if (value !== null) return { done: false, value };
      if (this.#buffer.closed) break;
      await new Promise<void>((resolve) => this.#buffer.wait((this.#wake = resolve)));
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<WatchItem>> {
    this.#over = true;
    this.#buffer.leave(this.#wake);
    this.#wake();
    return { done: true, value: undefined };
  }

  /** Returns the next item, or null if the reader has caught up. */
  #read(): WatchItem | null {
    const first = this.#first;
    this.#first = null;
    if (first !== null) return first;
    const { first: oldest, opens } = this.#buffer.oldest;
    if (this.#number < oldest) {
      this.#number = oldest;
      return { type: 'bearing', next: opens, missed: true };
    }
    for (let entry = this.#buffer.at(this.#number); entry !== undefined; entry = this.#buffer.at(this.#number)) {
      const isPast = this.#number++ < this.#past;
      if (entry.type === 'decision' ? !this.#isSkipped(entry.decision) : !isPast) return entry;
    }
    return null;
  }

  #isSkipped({ position }: Decision): boolean {
    return position.class === 'total-order' && isBefore(position, this.#from);
  }
}

/**
 * Returns a checksum that distinguishes a decision from what another cluster decided at the same position; undefined
 * without total order. Sessions are random, so it differs even if both clusters decided the same value.
 */
export function checksumOf({ position, session, sequence, value }: Decision): string | undefined {
  if (position.class !== 'total-order') return undefined;
  return crc32(value, crc32(`${session} ${sequence}`))
    .toString(16)
    .padStart(8, '0');
}

/** Whether the first position precedes the second. */
export function isBefore(one: LogPosition, other: LogPosition): boolean {
  return one.epoch < other.epoch || (one.epoch === other.epoch && one.index < other.index);
}
