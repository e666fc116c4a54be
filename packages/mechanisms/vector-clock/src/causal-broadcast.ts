import {
  invariant,
  type StateWriter,
  type Vector,
  covers,
  joinVectors,
  meetVectors,
  raised,
  zeroVector,
} from '@hypersync/consensus-kit';
import { batchCost, eventBytes, eventVector, writeEvent, type CausalEvent } from './event.ts';

export interface BroadcastLimits {
  readonly maxPendingEvents: number;
  /** Maximum bytes in the causal buffer, across all authors. */
  readonly maxPendingBytes: number;
  /** If true, an event is sent only after its author has signed it. */
  readonly signs: boolean;
}

interface BacklogLimits {
  readonly maxUnstableEvents: number;
  readonly maxUnstableBytes: number;
}

/** The events between these vectors are no longer retained. */
interface Pruned {
  readonly before: Vector;
  readonly after: Vector;
}

/**
 * Causal broadcast (Birman, Schiper, Stephenson 1991, section 5.1) with gap repair. An event is buffered until it is
 * its author's next and all its causes have been delivered. A delivered event is kept until it is causally stable (the
 * column minimum of the matrix clock, Wuu and Bernstein 1984), so that any member can repair any other, even after the
 * author has crashed. With backlog limits it may be dropped earlier, and a member that lacks it needs a snapshot.
 */
export class CausalBroadcast {
  readonly #self: number;
  readonly #limits: BroadcastLimits;
  readonly #active: readonly number[];
  #delivered: Vector;
  /** Matrix clock: row k is the latest known durable vector of member k. Row `self` equals `#delivered`. */
  #matrix: Vector[];
  /** The events that are no longer retained. */
  #stable: Vector;
  /** Per author, the delivered events from #stable + 1 on. */
  #unstable: CausalEvent[][];
  /** The causal buffer: events that wait for their causes, by author and counter. */
  #pending: Map<number, CausalEvent>[];
  #pendingCount = 0;
  #pendingBytes = 0;
  #unstableBytes: number[];
  #dropped = 0;
  /** Whether the matrix has changed since the last `prune`. Together with `#applied`, this skips needless passes. */
  #matrixChanged = false;
  #applied: Vector | null = null;

  /** @param active The writers that acknowledge events. */
  constructor(
    self: number,
    members: number,
    limits: BroadcastLimits,
    active: readonly number[] = [...zeroVector(members).keys()],
  ) {
    this.#active = active;
    this.#unstableBytes = [...zeroVector(members)];
    this.#self = self;
    this.#limits = limits;
    this.#delivered = zeroVector(members);
    this.#matrix = Array.from({ length: members }, () => zeroVector(members));
    this.#stable = zeroVector(members);
    this.#unstable = Array.from({ length: members }, () => []);
    this.#pending = Array.from({ length: members }, () => new Map());
  }

  /** Loads the durable state. `events` are the delivered but unstable events, in counter order per author. */
  restore(delivered: Vector, stable: Vector, events: readonly CausalEvent[]): void {
    this.#delivered = delivered;
    this.#stable = stable;
    this.#matrix[this.#self] = delivered;
    for (const event of events) this.#keep(event);
  }

  get delivered(): Vector {
    return this.#delivered;
  }

  get stable(): Vector {
    return this.#stable;
  }

  /** Returns the retained events above `vector`, in causal order. */
  since(vector: Vector): readonly CausalEvent[] {
    return this.#after(vector, Number.POSITIVE_INFINITY, { onlySigned: false }).events;
  }

  /** Local events that have no signature yet. They may be those of this node's previous writer. */
  get unsigned(): readonly CausalEvent[] {
    if (!this.#limits.signs) return [];
    return this.#unstable.flat().filter(({ signature }) => signature.length === 0);
  }

  /** Replaces a retained event with its signed version. Returns false if it has been pruned. */
  sign(event: CausalEvent): boolean {
    const log = this.#unstable[event.author]!;
    const at = event.counter - this.#stable[event.author]! - 1;
    if (log[at] === undefined) return false;
    this.#unstableBytes[event.author]! += eventBytes(event) - eventBytes(log[at]);
    log[at] = event;
    return true;
  }

  /** Returns a retained or buffered event, or null if it was never received or has been pruned. */
  find(author: number, counter: number): CausalEvent | null {
    const delivered = this.#unstable[author]![counter - this.#stable[author]! - 1];
    return delivered ?? this.#pending[author]!.get(counter) ?? null;
  }

  get matrix(): readonly Vector[] {
    return this.#matrix;
  }

  get pendingCount(): number {
    return this.#pendingCount;
  }

  /** Status counters. `dropped` counts events that did not fit in the causal buffer; repair resends them. */
  get counters(): Readonly<Record<string, number>> {
    return {
      delivered: this.#delivered.reduce((sum, counter) => sum + counter, 0),
      stable: this.#stable.reduce((sum, counter) => sum + counter, 0),
      unstable: this.#unstable.reduce((sum, log) => sum + log.length, 0),
      pending: this.#pendingCount,
      dropped: this.#dropped,
    };
  }

  /** Number and size of the local events that some member may be missing. */
  get ownUnstable(): { readonly events: number; readonly bytes: number } {
    return { events: this.#unstable[this.#self]!.length, bytes: this.#unstableBytes[this.#self]! };
  }

  /**
   * Accepts an event and returns all events that became deliverable, in causal order. The event's vector counts as its
   * author's acknowledgement, even if the event is a duplicate. A duplicate has no other effect.
   */
  receive(event: CausalEvent): readonly CausalEvent[] {
    this.acknowledge(event.author, eventVector(event));
    if (event.counter <= this.#delivered[event.author]! || this.#pending[event.author]!.has(event.counter)) return [];
    if (!this.#isNext(event)) {
      this.#hold(event);
      return [];
    }
    this.#advance(event);
    return this.#pendingCount === 0 ? [event] : [event, ...this.drain()];
  }

  /** Counts the events in a snapshot as delivered. Call `drain` afterwards. */
  skipTo(vector: Vector): Pruned {
    const floor = vector.map((counter, i) => (counter > this.#delivered[i]! ? counter : this.#stable[i]!));
    this.#delivered = joinVectors(this.#delivered, vector);
    this.#matrix[this.#self] = this.#delivered;
    this.#matrixChanged = true;
    const held = this.#pending.flatMap((events) => [...events.values()]);
    this.dropPending();
    for (const event of held) if (event.counter > this.#delivered[event.author]!) this.#hold(event);
    return this.#discard(floor);
  }

  /** Delivers the buffered events whose causes have been delivered, and returns them in causal order. */
  drain(): readonly CausalEvent[] {
    const ready: CausalEvent[] = [];
    for (let next = this.#takeNext(); next !== null; next = this.#takeNext()) {
      this.#advance(next);
      ready.push(next);
    }
    return ready;
  }

  /** The delivery condition: the event is its author's next, and all its causes have been delivered. */
  #isNext(event: CausalEvent): boolean {
    return event.counter === this.#delivered[event.author]! + 1 && covers(this.#delivered, event.past);
  }

  #takeNext(): CausalEvent | null {
    for (const [author, held] of this.#pending.entries()) {
      const event = held.get(this.#delivered[author]! + 1);
      if (event === undefined || !this.#isNext(event)) continue;
      held.delete(event.counter);
      this.#pendingCount--;
      this.#pendingBytes -= eventBytes(event);
      return event;
    }
    return null;
  }

  #advance(event: CausalEvent): void {
    const { author, counter, past } = event;
    const delivered = this.#delivered;
    invariant(counter === delivered[author]! + 1, 'events are delivered once and without gaps', {
      author,
      counter,
      delivered,
    });
    invariant(covers(delivered, past), 'an event is delivered after its causes', { past, delivered });
    this.#delivered = raised(this.#delivered, event.author, event.counter);
    this.#matrix[this.#self] = this.#delivered;
    this.#matrixChanged = true;
    this.#keep(event);
  }

  #keep(event: CausalEvent): void {
    this.#unstable[event.author]!.push(event);
    this.#unstableBytes[event.author]! += eventBytes(event);
  }

  #hold(event: CausalEvent): void {
    const bytes = eventBytes(event);
    if (
      this.#pendingCount >= this.#limits.maxPendingEvents ||
      this.#pendingBytes + bytes > this.#limits.maxPendingBytes
    ) {
      this.#dropped++;
      return;
    }
    this.#pending[event.author]!.set(event.counter, event);
    this.#pendingCount++;
    this.#pendingBytes += bytes;
  }

  /** Empties the causal buffer. */
  dropPending(): void {
    for (const held of this.#pending) held.clear();
    [this.#pendingCount, this.#pendingBytes] = [0, 0];
  }

  /** Records that member `k` has made `vector` durable. */
  acknowledge(k: number, vector: Vector): void {
    if (k === this.#self || covers(this.#matrix[k]!, vector)) return;
    this.#matrix[k] = joinVectors(this.#matrix[k]!, vector);
    this.#matrixChanged = true;
  }

  /**
   * Discards the events that all members have and that the application has received (`applied`). With `backlog`, also
   * discards the oldest applied events beyond its limits. Returns null if nothing changed.
   */
  prune(applied: Vector, backlog: BacklogLimits | null = null): Pruned | null {
    if (!this.#matrixChanged && applied === this.#applied) return null;
    this.#matrixChanged = false;
    this.#applied = applied;
    const everywhere = meetVectors(this.#active.map((k) => this.#matrix[k]!));
    const unwanted = joinVectors(everywhere, backlog === null ? this.#stable : this.#overflow(backlog));
    const after = this.#keepingUnsigned(meetVectors([unwanted, applied]));
    if (covers(this.#stable, after)) return null;
    invariant(covers(applied, after), 'only applied events are pruned', { applied, pruned: after });
    return this.#discard(joinVectors(this.#stable, after));
  }

  /**
   * Returns the events to drop so that each author stays within its share of the backlog. An author that exceeds its
   * share is cut to three quarters of it, so that this happens rarely.
   */
  #overflow({ maxUnstableEvents, maxUnstableBytes }: BacklogLimits): Vector {
    const authors = this.#unstable.filter((log) => log.length > 0).length;
    const load = (events: number, bytes: number): number =>
      authors * Math.max(events / maxUnstableEvents, bytes / maxUnstableBytes);
    return this.#unstable.map((log, author) => {
      let bytes = this.#unstableBytes[author]!;
      let dropped = 0;
      const target = load(log.length, bytes) > 1 ? 0.75 : 1;
      for (; load(log.length - dropped, bytes) > target; dropped++) bytes -= eventBytes(log[dropped]!);
      return this.#stable[author]! + dropped;
    });
  }

  /** Lowers `floor` below the local events that still need a signature, which a restart must request again. */
  #keepingUnsigned(floor: Vector): Vector {
    if (!this.#limits.signs) return floor;
    return floor.map((counter, author) => {
      const signed = this.#unstable[author]!.findLastIndex(({ signature }) => signature.length > 0) + 1;
      return Math.min(counter, this.#stable[author]! + signed);
    });
  }

  #discard(after: Vector): Pruned {
    const before = this.#stable;
    invariant(covers(after, before), 'the stable vector never falls', { from: before, to: after });
    for (const [author, log] of this.#unstable.entries()) {
      for (const event of log.splice(0, after[author]! - before[author]!)) {
        this.#unstableBytes[author]! -= eventBytes(event);
      }
    }
    this.#stable = after;
    return { before, after };
  }

  /** Returns the events above `vector` that fit in `maxBytes`, in causal order. `complete` is false if more remain. */
  missing(vector: Vector, maxBytes: number): { readonly events: readonly CausalEvent[]; readonly complete: boolean } {
    return this.#after(vector, maxBytes, { onlySigned: this.#limits.signs });
  }

  #after(
    vector: Vector,
    maxBytes: number,
    { onlySigned }: { readonly onlySigned: boolean },
  ): ReturnType<CausalBroadcast['missing']> {
    const events: CausalEvent[] = [];
    let reached = joinVectors(vector, this.#stable);
    let bytes = 0;
    for (;;) {
      const next = this.#nextAfter(reached, onlySigned);
      if (next === null) return { events, complete: true };
      bytes += batchCost(next);
      if (bytes > maxBytes && events.length > 0) return { events, complete: false };
      events.push(next);
      reached = raised(reached, next.author, next.counter);
    }
  }

  /** Returns an event above `reached` whose causes are all within `reached`, or null if there is none to send. */
  #nextAfter(reached: Vector, onlySigned: boolean): CausalEvent | null {
    for (const [author, log] of this.#unstable.entries()) {
      const event = log[reached[author]! - this.#stable[author]!];
      if (event === undefined || (onlySigned && event.signature.length === 0)) continue;
      if (covers(reached, event.past)) return event;
    }
    return null;
  }

  clone(): CausalBroadcast {
    const copy = new CausalBroadcast(this.#self, this.#delivered.length, this.#limits, this.#active);
    copy.#delivered = this.#delivered;
    copy.#matrix = [...this.#matrix];
    copy.#stable = this.#stable;
    copy.#unstable = this.#unstable.map((log) => [...log]);
    copy.#pending = this.#pending.map((held) => new Map(held));
    copy.#pendingCount = this.#pendingCount;
    copy.#pendingBytes = this.#pendingBytes;
    copy.#unstableBytes = [...this.#unstableBytes];
    copy.#dropped = this.#dropped;
    copy.#matrixChanged = this.#matrixChanged;
    copy.#applied = this.#applied;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#delivered, this.#matrix, this.#stable, this.#dropped]);
    for (const log of this.#unstable) state.list(log, writeEvent);
    for (const held of this.#pending) state.map(held, writeEvent);
  }
}
