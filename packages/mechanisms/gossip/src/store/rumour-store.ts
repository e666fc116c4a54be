import { invariant, raised, zeroVector, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import { messageCost, rumourBytes, writeRumour, type Rumour } from '../rumour.ts';
import type { Restored } from './image.ts';
import { MatrixClock } from './matrix-clock.ts';
import { Retention, type BacklogLimits } from './retention.ts';

/** How far above an origin's first gap rumours are accepted. Push-pull delivers later ones again. */
const WINDOW = 4_096;
/** Maximum bytes of out-of-order rumours across all origins. */
const BEYOND_BYTES = 16 * 1024 * 1024;

const NONE: readonly never[] = Object.freeze([]);

/** Maximum number of spans in a message. Rumours omitted from a digest are sent again. */
export const MAX_SPANS = 256;

/** The rumours of one origin with counters from `from` to `to`, inclusive. */
export interface Span {
  readonly origin: number;
  readonly from: number;
  readonly to: number;
}

/**
 * The rumours that this member holds, with which it can repair any other. An event is kept until `Retention` evicts it
 * or, if there are no limits, until it is stable (all members have it) and has left the read history.
 */
export class RumourStore {
  readonly #self: number;
  #retention: Retention;
  /** Per origin, the highest counter with no gap below it. */
  #frontier: Vector;
  #clock: MatrixClock;
  /** Stored rumours, by origin and counter. */
  #kept: Map<number, Rumour>[];
  /** Per origin, the highest pruned counter. */
  #pruned: number[];
  /** The pinned rumours in the order in which the frontier reached them. They stay here when they are pruned. */
  #pinned: Rumour[] = [];
  /** Per origin, the last counter in this epoch; infinite until the origin has frozen. */
  #limits: Vector;
  /** Per origin, the number of out-of-order rumours stored above the frontier. */
  #beyond: number[];
  #beyondBytes = 0;
  #ownBytes = 0;
  #bytes = 0;
  #count = 0;
  /** Whether more rumours may have become prunable. */
  #mayPrune = true;
  #delivered: Vector | null = null;

  constructor(self: number, members: number, history: number, limits: BacklogLimits | null = null) {
    const zero = zeroVector(members);
    this.#self = self;
    this.#retention = new Retention(members, history, limits);
    this.#frontier = zero;
    this.#clock = new MatrixClock(self, zero);
    this.#kept = zero.map(() => new Map<number, Rumour>());
    this.#pruned = [...zero];
    this.#limits = zero.map(() => Number.POSITIVE_INFINITY);
    this.#beyond = [...zero];
  }

  get frontier(): Vector {
    return this.#frontier;
  }

  get matrix(): readonly Vector[] {
    return this.#clock.rows;
  }

  /** Status counters: the rumours in this epoch, and the number and size of those stored. */
  get counters(): Readonly<Record<string, number>> {
    return { rumours: this.total, kept: this.#count, keptBytes: this.#bytes };
  }

  get count(): number {
    return this.#count;
  }

  get stable(): Vector {
    return this.#clock.stable;
  }

  /** The number of rumours up to the frontier. */
  get total(): number {
    return this.#frontier.reduce((sum, counter) => sum + counter, 0);
  }

  get pinned(): readonly Rumour[] {
    return this.#pinned;
  }

  get pruned(): Vector {
    return this.#pruned;
  }

  /** The last evicted counter of each origin, or null if nothing was evicted. */
  get evicted(): Vector | null {
    return this.#retention.isBounded && this.#pruned.some((counter) => counter > 0) ? [...this.#pruned] : null;
  }

  /** Number and size of the local rumours that some member may be missing. */
  get ownUnstable(): { readonly rumours: number; readonly bytes: number } {
    return { rumours: this.#frontier[this.#self]! - this.#clock.stable[this.#self]!, bytes: this.#ownBytes };
  }

  /** Returns a stored rumour, or null if it was never received or has been pruned. */
  find(origin: number, counter: number): Rumour | null {
    return this.#kept[origin]!.get(counter) ?? null;
  }

  /**
   * The stored rumours of any origin that have no signature. If the cluster signs, a peer's rumour arrives signed, so
   * these are local rumours, of this node's current or previous writer.
   */
  get unsigned(): readonly Rumour[] {
    return this.#kept
      .flatMap((_, origin) => [...this.after(origin, 0)])
      .filter(({ signature }) => signature === undefined);
  }

  /** Replaces a stored rumour with its signed version. Returns false if it has been pruned. */
  sign(rumour: Rumour): boolean {
    const kept = this.#kept[rumour.origin]!;
    const isKept = kept.has(rumour.counter);
    if (isKept) kept.set(rumour.counter, rumour);
    if (!rumour.isPinned) return isKept;
    const index = this.#pinned.findLastIndex(
      ({ origin, counter }) => origin === rumour.origin && counter === rumour.counter,
    );
    this.#pinned[index] = rumour;
    return true;
  }

  has(origin: number, counter: number): boolean {
    return counter <= this.#frontier[origin]! || this.#kept[origin]!.has(counter);
  }

  /** Whether the rumour is new and within the limits for out-of-order rumours. */
  accepts(rumour: Rumour): boolean {
    const { origin, counter } = rumour;
    if (this.has(origin, counter) || counter > this.#limits[origin]!) return false;
    const next = this.#frontier[origin]! + 1;
    return counter === next || (counter < next + WINDOW && this.#beyondBytes + rumourBytes(rumour) <= BEYOND_BYTES);
  }

  add(rumour: Rumour): void {
    const { origin, counter } = rumour;
    const isNew = counter > this.#frontier[origin]! && this.find(origin, counter) === null;
    invariant(isNew, 'a rumour is stored once', { origin, counter });
    this.#keep(rumour);
    if (rumour.counter === this.#frontier[rumour.origin]! + 1) this.#advance(rumour.origin);
  }

  /** Sets the last counter of each origin for this epoch. Later rumours are ignored, even if already stored. */
  limit(limits: Vector): void {
    this.#limits = limits;
    for (const origin of limits.keys()) if (this.#beyond[origin]! > 0) this.#advance(origin);
  }

  #advance(origin: number): void {
    const kept = this.#kept[origin]!;
    let reached = this.#frontier[origin]!;
    while (reached < this.#limits[origin]!) {
      const next = kept.get(reached + 1);
      if (next === undefined) break;
      reached++;
      this.#beyond[origin]!--;
      this.#beyondBytes -= rumourBytes(next);
      this.#append(next);
    }
    this.#frontier = raised(this.#frontier, origin, reached);
    this.#clock.advance(this.#frontier);
    this.#mayPrune = true;
  }

  #keep(rumour: Rumour): void {
    const { origin, counter } = rumour;
    const bytes = rumourBytes(rumour);
    this.#kept[origin]!.set(counter, rumour);
    this.#count++;
    this.#bytes += bytes;
    if (origin === this.#self) this.#ownBytes += bytes;
    if (counter <= this.#frontier[origin]!) return;
    this.#beyond[origin]!++;
    this.#beyondBytes += bytes;
  }

  #append(rumour: Rumour): void {
    if (rumour.isPinned) this.#pinned.push(rumour);
    else this.#retention.append(rumour, this.#kept);
  }

  #drop(rumour: Rumour): void {
    const { origin, counter } = rumour;
    const bytes = rumourBytes(rumour);
    this.#kept[origin]!.delete(counter);
    this.#count--;
    this.#bytes -= bytes;
    if (origin === this.#self) this.#ownBytes -= bytes;
    if (counter <= this.#frontier[origin]!) return;
    this.#beyond[origin]!--;
    this.#beyondBytes -= bytes;
  }

  /** Returns the evicted events that a member with frontier `theirs` needs next, as one span per origin. */
  gapsAfter(theirs: Vector): readonly Span[] {
    if (!this.#retention.isBounded) return NONE;
    return theirs.flatMap((last, origin) => {
      if (last >= this.#pruned[origin]!) return [];
      const [next] = this.after(origin, last);
      return next === undefined || next.counter === last + 1 ? [] : { origin, from: last + 1, to: next.counter - 1 };
    });
  }

  /** Returns the local events that one more of this size may evict. The span may be empty. */
  displacedBy(bytes: number): Span {
    const origin = this.#self;
    const from = this.#retention.evicted(origin) + 1;
    return { origin, from, to: this.#retention.evictedAfter(origin, bytes, this.#kept) };
  }

  /**
   * Returns the last local counter that one of the peers is known to have. A member without peers has nobody to keep
   * its events for.
   */
  sharedWith(peers: readonly number[]): number {
    if (peers.length === 0) return Number.POSITIVE_INFINITY;
    return peers.reduce((last, peer) => Math.max(last, this.matrix[peer]![this.#self]!), 0);
  }

  canSkip({ origin, from, to }: Span): boolean {
    const next = this.#frontier[origin]! + 1;
    return origin !== this.#self && from <= next && next <= to && to < this.#limits[origin]!;
  }

  /**
   * Moves the frontier past a gap, and drops the origin's rumours up to the end of the gap. Returns the rumours to
   * delete from disk: all that were dropped, except the pinned ones that the frontier had already reached.
   */
  skip({ origin, to }: Span): readonly Rumour[] {
    const reached = this.#frontier[origin]!;
    const older = [...this.#kept[origin]!.values()].filter(({ counter }) => counter <= to);
    for (const rumour of older) this.#drop(rumour);
    this.#pruned[origin] = to;
    this.#retention.restart(origin, to);
    this.#frontier = raised(this.#frontier, origin, to);
    this.#advance(origin);
    return older.filter(({ isPinned, counter }) => !isPinned || counter > reached);
  }

  /** Evicts what a peer that is not ahead has evicted, so that read histories agree even after `history` is raised. */
  followEvictions(theirs: Vector, evicted: Vector): void {
    for (const [origin, reached] of this.#frontier.entries()) {
      if (theirs[origin]! > reached || evicted[origin]! >= reached) continue;
      this.#retention.evictThrough(origin, evicted[origin]!, this.#kept);
    }
    this.#mayPrune = true;
  }

  /** Whether some rumour has arrived before an earlier one from the same origin. */
  get hasGaps(): boolean {
    return this.#beyondBytes > 0;
  }

  acknowledge(k: number, vector: Vector): void {
    if (this.#clock.acknowledge(k, vector)) this.#mayPrune = true;
  }

  /** Whether member `k` is known to have the same frontier as this member. */
  isUpToDate(k: number): boolean {
    return this.#clock.isUpToDate(k);
  }

  /** The out-of-order rumours, as at most `MAX_SPANS` spans for a digest. */
  get beyond(): readonly Span[] {
    const spans: Span[] = [];
    if (!this.hasGaps) return spans;
    for (const origin of this.#kept.keys()) {
      for (const { counter } of this.#above(origin, this.#frontier[origin]!)) {
        const last = spans.at(-1);
        if (last?.origin === origin && last.to === counter - 1) spans[spans.length - 1] = { ...last, to: counter };
        else spans.push({ origin, from: counter, to: counter });
        if (spans.length > MAX_SPANS) return spans.slice(0, MAX_SPANS);
      }
    }
    return spans;
  }

  /** Yields the stored rumours of an origin above `floor` and up to the frontier, in order. */
  *after(origin: number, floor: number): Generator<Rumour> {
    const pruned = this.#pruned[origin]!;
    // Up to the pruned counter, only pinned rumours remain.
    const isInRange = (old: Rumour): boolean => old.origin === origin && old.counter > floor && old.counter <= pruned;
    if (floor < pruned) yield* this.#pinned.filter(isInRange);
    for (let counter = Math.max(floor, pruned) + 1; counter <= this.#frontier[origin]!; counter++) {
      yield this.#kept[origin]!.get(counter)!;
    }
  }

  /** Like `after`, followed by the out-of-order rumours. */
  #above(origin: number, floor: number): readonly Rumour[] {
    const least = Math.max(floor, this.#frontier[origin]!);
    const stored = this.#beyond[origin] === 0 ? [] : [...this.#kept[origin]!.values()];
    const early = stored.filter(({ counter }) => counter > least).sort((a, b) => a.counter - b.counter);
    return [...this.after(origin, floor), ...early];
  }

  /** Returns the counters of a span that are missing and within the acceptance window. */
  lacking({ origin, from, to }: Span): readonly number[] {
    const frontier = this.#frontier[origin]!;
    const missing: number[] = [];
    for (let counter = Math.max(from, frontier + 1); counter <= Math.min(to, frontier + WINDOW); counter++) {
      if (!this.#kept[origin]!.has(counter)) missing.push(counter);
    }
    return missing;
  }

  /** Yields the stored rumours within `spans`. */
  *within(spans: readonly Span[]): Generator<Rumour> {
    for (const { origin, from, to } of spans) {
      const latest = Math.min(to, this.#frontier[origin]! + WINDOW);
      for (let counter = Math.max(from, this.#pruned[origin]! + 1); counter <= latest; counter++) {
        const rumour = this.#kept[origin]!.get(counter);
        if (rumour !== undefined) yield rumour;
      }
    }
  }

  /**
   * Returns the rumours missing at a member with frontier `theirs` and out-of-order spans `beyond`: as many as fit in
   * `maxBytes`, and at least one. Takes the origins in round-robin order, oldest rumour first, so that an unfillable
   * gap in one origin does not block the others.
   */
  missing(
    theirs: Vector,
    beyond: readonly Span[],
    maxBytes: number,
  ): { readonly rumours: readonly Rumour[]; readonly complete: boolean } {
    const lacks = (rumour: Rumour): boolean =>
      !beyond.some(
        ({ origin, from, to }) => origin === rumour.origin && from <= rumour.counter && rumour.counter <= to,
      );
    const queues: Rumour[][] = [];
    for (const origin of this.#kept.keys()) {
      if (theirs[origin]! >= this.#frontier[origin]! && this.#beyond[origin] === 0) continue;
      const rumours = this.#above(origin, theirs[origin]!);
      queues.push(rumours.filter(lacks));
    }
    const rumours: Rumour[] = [];
    let bytes = 0;
    for (let turn = 0; queues.some((queue) => queue.length > turn); turn++) {
      for (const queue of queues) {
        const rumour = queue[turn];
        if (rumour === undefined) continue;
        bytes += messageCost(rumour);
        if (bytes > maxBytes && rumours.length > 0) return { rumours, complete: false };
        rumours.push(rumour);
      }
    }
    return { rumours, complete: true };
  }

  /** Returns the rumours above `vector`, in counter order for each origin. */
  since(vector: Vector): readonly Rumour[] {
    return this.missing(vector, [], Number.POSITIVE_INFINITY).rumours;
  }

  /**
   * Removes and returns the delivered events that need no longer be kept. Local events stay until one of `peers` has
   * them.
   */
  prune(delivered: Vector, peers: readonly number[] = NONE): readonly Rumour[] {
    if (!this.#mayPrune && delivered === this.#delivered) return NONE;
    this.#mayPrune = false;
    this.#delivered = delivered;
    const retention = this.#retention;
    retention.enforce(this.#kept, (origin) =>
      origin === this.#self ? this.sharedWith(peers) : Number.POSITIVE_INFINITY,
    );
    const forgotten: Rumour[] = [];
    for (const [origin, kept] of this.#kept.entries()) {
      const released = retention.isBounded ? retention.evicted(origin) : this.stable[origin]!;
      const floor = Math.min(released, delivered[origin]!, retention.historyStart(origin));
      while (this.#pruned[origin]! < floor) {
        const counter = ++this.#pruned[origin]!;
        invariant(counter <= released, 'a rumour is kept until it is stable or evicted', { origin, counter });
        const rumour = kept.get(counter)!;
        this.#drop(rumour);
        if (!rumour.isPinned) forgotten.push(rumour);
      }
    }
    return forgotten;
  }

  /** Returns the read history of an origin, oldest first. Members with equal frontiers return the same rumours. */
  historyOf(origin: number): readonly Rumour[] {
    return [...this.after(origin, this.#retention.historyStart(origin))];
  }

  /**
   * Loads the durable state. The pruned counters are not stored: each is the highest counter up to the frontier that
   * has no rumour. Only pinned rumours may lie below it. Returns false if an event does, which means corruption.
   */
  restore({ frontier, rumours }: Pick<Restored, 'frontier' | 'rumours'>): boolean {
    this.#frontier = frontier;
    for (const rumour of rumours) this.#keep(rumour);
    for (const [origin, kept] of this.#kept.entries()) {
      const reached = frontier[origin]!;
      let counter = reached;
      while (counter > 0 && kept.has(counter)) counter--;
      this.#pruned[origin] = counter;
      this.#retention.restart(origin, counter);
      for (const rumour of [...kept.values()].sort((a, b) => a.counter - b.counter)) {
        if (rumour.counter <= counter && !rumour.isPinned) return false;
        if (rumour.counter <= reached) this.#append(rumour);
        if (rumour.counter <= counter) this.#drop(rumour);
      }
    }
    // Without eviction, every member has the pruned rumours.
    if (!this.#retention.isBounded) this.#clock = new MatrixClock(this.#self, [...this.#pruned]);
    this.#clock.advance(frontier);
    return true;
  }

  clone(): RumourStore {
    const copy = new RumourStore(this.#self, 0, 0);
    copy.#frontier = this.#frontier;
    copy.#clock = this.#clock.clone();
    copy.#kept = this.#kept.map((kept) => new Map(kept));
    copy.#pruned = [...this.#pruned];
    copy.#retention = this.#retention.clone();
    copy.#pinned = [...this.#pinned];
    copy.#limits = this.#limits;
    copy.#beyond = [...this.#beyond];
    copy.#beyondBytes = this.#beyondBytes;
    copy.#ownBytes = this.#ownBytes;
    copy.#bytes = this.#bytes;
    copy.#count = this.#count;
    copy.#mayPrune = this.#mayPrune;
    copy.#delivered = this.#delivered;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#frontier, this.matrix, this.#pruned, this.#limits]);
    for (const kept of this.#kept) state.map(kept, writeRumour);
    state.list(this.#pinned, writeRumour);
    this.#retention.writeTo(state);
  }
}
