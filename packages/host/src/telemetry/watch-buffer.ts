import { LIMITS } from '@hypersync/base';
import {
  BorderReader,
  BorderWriter,
  readDecision,
  writeDecision,
  type Decision,
  type Sealed,
} from '@hypersync/interface';
import type { Place } from '@hypersync/network';
import type { NodeEvent } from '../epoch/node-event.ts';

/** Where the decisions that follow begin: told first of all, and again wherever some are missing. */
export interface Bearing {
  readonly type: 'bearing';
  /** Of the next decision; in an epoch without one order of all decisions only the epoch counts. */
  readonly next: Place;
  /** Decisions before `next` were not told, since the place that was asked for or told last. The state holds them. */
  readonly missed: boolean;
}

type Other = Exclude<NodeEvent, { type: 'decision' }> | Bearing;

/** What readers of a journal are told. */
export type Watched = Other | { readonly type: 'decision'; readonly decision: Decision; readonly applied: boolean };

/** Entries have numbers, from 0 on since the node was started. */
interface Volume {
  readonly first: number;
  /** Of the next decision when it was begun. */
  readonly opens: Place;
  /**
   * Of a decision: where it is written, less than 0 for one that changed nothing. Thousands of objects that live for seconds would be the
   * collector's worst case.
   */
  readonly entries: (number | Other)[];
  readonly decisions: BorderWriter;
  bytes: number;
}

/** What an entry costs beside the bytes of a decision. */
const ENTRY_BYTES = 64;

const newWriter = (): BorderWriter => new BorderWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);

/**
 * The latest of what happened on a node. Each reader has a place of its own in it, and whoever comes back goes on where it was, as long
 * as that is kept; where something is missing, a bearing says so.
 */
export class Journal {
  #older: Volume | null = null;
  #newer: Volume = { first: 0, opens: { epoch: 1, index: 1 }, entries: [], decisions: newWriter(), bytes: 0 };
  /** Of the next decision, if this node misses none. */
  #next: Place = this.#newer.opens;
  /** From this entry on everything is here, beginning with the decision `next`. */
  #whole = { number: 0, next: this.#next };
  readonly #waiting = new Set<() => void>();
  #closed = false;

  push(event: NodeEvent): void {
    if (event.type === 'decision') this.#decided(event.decision, event.applied);
    else {
      if (event.type === 'sealed') this.#sealed(event.end);
      if (event.type === 'epoch') this.#expect({ epoch: event.epoch, index: 1 });
      this.#makeRoom(ENTRY_BYTES).entries.push(event);
    }
    this.#wake();
  }

  /**
   * Decisions from one on, or from now on, and other events from now on. `present`: of the node's next decision; `ordered`: whether its
   * mechanism has one order of all decisions, without which none can be found again.
   */
  read(from: Place | null, present: Place, ordered: boolean): JournalReader {
    // A snapshot took the place of decisions, and none came since.
    if (ordered && isBefore(this.#next, present)) {
      this.#expect(present);
      this.#wake();
    }
    const past = this.end;
    if (from === null || !ordered)
      return new JournalReader(this, { number: past, past, next: present, missed: from !== null });
    const { number, next } = this.#whole;
    if (isBefore(from, next)) return new JournalReader(this, { number, past, next, missed: true });
    return new JournalReader(this, { number: this.#find(from, number), past, next: from, missed: false });
  }

  /** The oldest entry that is kept, and the decision that came next then. */
  get oldest(): Pick<Volume, 'first' | 'opens'> {
    return this.#older ?? this.#newer;
  }

  /** Number of the next entry. */
  get end(): number {
    return this.#newer.first + this.#newer.entries.length;
  }

  /** Undefined before the oldest and after the newest. */
  at(number: number): Watched | undefined {
    const volume = number < this.#newer.first ? this.#older : this.#newer;
    const entry = volume?.entries[number - volume.first];
    if (volume === null || typeof entry !== 'number') return entry as Other | undefined;
    const applied = entry >= 0;
    const reader = new BorderReader(volume.decisions.written().subarray(applied ? entry : -1 - entry), true);
    return { type: 'decision', decision: readDecision(reader), applied };
  }

  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
    this.#wake();
  }

  /** Calls once, with the next entry or at the end. */
  wait(wake: () => void): void {
    this.#waiting.add(wake);
  }

  leave(wake: () => void): void {
    this.#waiting.delete(wake);
  }

  /** The first entry after all decisions before `from`; from `low` on they are in order. */
  #find(from: Place, low: number): number {
    const isEarly = (number: number): boolean => {
      for (let at = number; at < this.end; at++) {
        const entry = this.at(at);
        if (entry?.type !== 'decision') continue;
        const { position } = entry.decision;
        return position.class === 'total-order' && isBefore(position, from);
      }
      return false;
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
    const { position, value, certificate } = decision;
    const isOrdered = position.class === 'total-order';
    if (isOrdered) this.#expect(position);
    const { entries, decisions } = this.#makeRoom(ENTRY_BYTES + value.length + certificate.length);
    entries.push(applied ? decisions.length : -1 - decisions.length);
    writeDecision(decisions, decision);
    if (isOrdered) this.#next = { epoch: position.epoch, index: position.index + 1 };
    else this.#whole = { number: this.end, next: { epoch: position.epoch + 1, index: 1 } };
  }

  #sealed({ position }: Pick<Sealed, 'position'>): void {
    if (position.class === 'total-order') this.#expect({ epoch: position.epoch, index: position.index + 1 });
    const begins = { epoch: position.epoch + 1, index: 1 };
    if (isBefore(this.#next, begins)) this.#next = begins;
  }

  /** The next decision is this one: where it should have been an earlier one, some were missed. */
  #expect({ epoch, index }: Place): void {
    if (!isBefore(this.#next, { epoch, index })) return;
    this.#next = { epoch, index };
    this.#makeRoom(ENTRY_BYTES).entries.push({ type: 'bearing', next: this.#next, missed: true });
    this.#whole = { number: this.end, next: this.#next };
  }

  /** Where the next entry goes. Half of everything is let go at once. */
  #makeRoom(bytes: number): Volume {
    if (this.#newer.bytes + bytes > LIMITS.journalBytes / 2) {
      const decisions = this.#older?.decisions ?? newWriter();
      decisions.reset();
      this.#older = this.#newer;
      this.#newer = { first: this.end, opens: this.#next, entries: [], decisions, bytes: 0 };
      const { first: number, opens: next } = this.#older;
      if (this.#whole.number < number) this.#whole = { number, next };
    }
    this.#newer.bytes += bytes;
    return this.#newer;
  }

  /** They go on after what runs now. */
  #wake(): void {
    if (this.#waiting.size === 0) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }
}

/** One reader. Ends with the node, or by `return`, also while it waits. */
export class JournalReader implements AsyncIterableIterator<Watched> {
  readonly #journal: Journal;
  /** Of the entry to be read next. */
  #number: number;
  /** Before this entry only decisions count. */
  readonly #past: number;
  /** Decisions before it were told by another node, or are known to be missed. */
  readonly #from: Place;
  #first: Bearing | null;
  #wake = (): void => {};
  #over = false;

  constructor(
    journal: Journal,
    { number, past, next, missed }: { readonly number: number; readonly past: number } & Omit<Bearing, 'type'>,
  ) {
    this.#journal = journal;
    this.#number = number;
    this.#past = past;
    this.#from = next;
    this.#first = { type: 'bearing', next, missed };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Watched>> {
    while (!this.#over) {
      const value = this.#read();
      if (value !== null) return { done: false, value };
      if (this.#journal.closed) break;
      await new Promise<void>((resolve) => this.#journal.wait((this.#wake = resolve)));
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<Watched>> {
    this.#over = true;
    this.#journal.leave(this.#wake);
    this.#wake();
    return { done: true, value: undefined };
  }

  /** Null at the end. */
  #read(): Watched | null {
    const first = this.#first;
    this.#first = null;
    if (first !== null) return first;
    const { first: oldest, opens } = this.#journal.oldest;
    if (this.#number < oldest) {
      this.#number = oldest;
      return { type: 'bearing', next: opens, missed: true };
    }
    for (let entry = this.#journal.at(this.#number); entry !== undefined; entry = this.#journal.at(this.#number)) {
      const isPast = this.#number++ < this.#past;
      if (entry.type === 'decision' ? !this.#wasTold(entry.decision) : !isPast) return entry;
    }
    return null;
  }

  #wasTold({ position }: Decision): boolean {
    return position.class === 'total-order' && isBefore(position, this.#from);
  }
}

function isBefore(one: Place, other: Place): boolean {
  return one.epoch < other.epoch || (one.epoch === other.epoch && one.index < other.index);
}
