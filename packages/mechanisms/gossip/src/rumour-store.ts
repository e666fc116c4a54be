import {
  covers,
  equalVectors,
  invariant,
  joinVectors,
  raised,
  zeroVector,
  type StateWriter,
  type Vector,
} from '@hypersync/consensus-kit';
import type { RejectReason } from '@hypersync/interface';
import type { GossipConfig } from './config.ts';
import type { Restored } from './image.ts';
import { messageCost, rumourBytes, VALUE_BYTES, writeRumour, type Rumour } from './rumour.ts';
import { NO_TRANSFERRED_STATE, writeTransferredState, type TransferredState } from './transferred-state.ts';

/** How far above an origin's first gap rumours are accepted. Push-pull delivers later ones again. */
const WINDOW = 4_096;
/** Maximum bytes of out-of-order rumours across all origins. */
const BEYOND_BYTES = 16 * 1024 * 1024;
/** Maximum bytes of read history per origin. */
const HISTORY_BYTES = 262_144;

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
 * The rumours that this member holds. A rumour is kept until it is stable (all members have it), so that any member can
 * repair any other. The latest rumours of each origin are kept longer, for reads. This history depends only on the
 * frontier.
 */
export class RumourStore {
  readonly #self: number;
  readonly #history: number;
  /** Per origin, the highest counter with no gap below it. */
  #frontier: Vector;
  /**
   * Matrix clock: row k is the latest known durable frontier of member k. Equal rows share one array where possible.
   */
  #matrix: Vector[];
  /** The stable frontier: the minimum of each column of the matrix. */
  #stable: number[];
  /** Stored rumours, by origin and counter. */
  #kept: Map<number, Rumour>[];
  /** Per origin, the highest pruned counter. `#historyStart` holds the highest counter that has left the history. */
  #pruned: number[];
  #historyStart: number[];
  /** Per origin, the size of the read history in bytes. */
  #recentBytes: number[];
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
  #transferred = NO_TRANSFERRED_STATE;

  constructor(self: number, members: number, history: number) {
    const zero = zeroVector(members);
    this.#self = self;
    this.#history = history;
    this.#frontier = zero;
    this.#matrix = zero.map(() => zero);
    this.#stable = [...zero];
    this.#kept = zero.map(() => new Map<number, Rumour>());
    this.#pruned = [...zero];
    this.#historyStart = [...zero];
    this.#recentBytes = [...zero];
    this.#limits = zero.map(() => Number.POSITIVE_INFINITY);
    this.#beyond = [...zero];
  }

  get frontier(): Vector {
    return this.#frontier;
  }

  get matrix(): readonly Vector[] {
    return this.#matrix;
  }

  /** Status counters: the rumours in this epoch, and the number and size of those stored. */
  get counters(): Readonly<Record<string, number>> {
    const rumours = this.#frontier.reduce((sum, counter) => sum + counter, 0);
    return { rumours, kept: this.#count, keptBytes: this.#bytes };
  }

  get count(): number {
    return this.#count;
  }

  get stable(): Vector {
    return this.#stable;
  }

  /** The state transferred from the previous epoch. */
  get past(): TransferredState {
    return this.#transferred;
  }

  /** Returns the reason to reject a value of `size` bytes, or null if it can be published. */
  refusal(size: number, limits: Pick<GossipConfig, 'maxUnstableRumours' | 'maxUnstableBytes'>): RejectReason | null {
    if (size > VALUE_BYTES) return 'too-large';
    const { rumours, bytes } = this.ownUnstable;
    const isFull = rumours >= limits.maxUnstableRumours || bytes + size > limits.maxUnstableBytes;
    return isFull ? 'overloaded' : null;
  }

  /** Number and size of the local rumours that some member may be missing. */
  get ownUnstable(): { readonly rumours: number; readonly bytes: number } {
    return { rumours: this.#frontier[this.#self]! - this.#stable[this.#self]!, bytes: this.#ownBytes };
  }

  /** Returns a stored rumour, or null if it was never received or has been pruned. */
  find(origin: number, counter: number): Rumour | null {
    return this.#kept[origin]!.get(counter) ?? null;
  }

  /** Local rumours that have no signature yet. */
  get unsigned(): readonly Rumour[] {
    return [...this.#kept[this.#self]!.values()].filter(({ signature }) => signature === undefined);
  }

  /** Replaces a stored rumour with its signed version. Returns false if it has been pruned. */
  sign(rumour: Rumour): boolean {
    const kept = this.#kept[rumour.origin]!;
    const isKept = kept.has(rumour.counter);
    if (isKept) kept.set(rumour.counter, rumour);
    return isKept;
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
      this.#recentBytes[origin]! += rumourBytes(next);
    }
    this.#frontier = raised(this.#frontier, origin, reached);
    this.#trimHistory(origin);
    this.#setRow(this.#self, this.#frontier);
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

  /** Trims the read history of an origin to its count and size limits. */
  #trimHistory(origin: number): void {
    const kept = this.#kept[origin]!;
    const frontier = this.#frontier[origin]!;
    while (frontier - this.#historyStart[origin]! > this.#history || this.#recentBytes[origin]! > HISTORY_BYTES) {
      this.#historyStart[origin]!++;
      this.#recentBytes[origin]! -= rumourBytes(kept.get(this.#historyStart[origin]!)!);
    }
    this.#mayPrune = true;
  }

  /** Whether some rumour has arrived before an earlier one from the same origin. */
  get hasGaps(): boolean {
    return this.#beyondBytes > 0;
  }

  acknowledge(k: number, vector: Vector): void {
    const row = this.#matrix[k]!;
    if (k === this.#self || row === vector || covers(row, vector)) return;
    // Share rows where possible. With 1,000 members, separate rows would hold a million counters.
    const joined = covers(vector, row) ? vector : joinVectors(row, vector);
    this.#setRow(k, equalVectors(joined, this.#frontier) ? this.#frontier : joined);
  }

  /** Replaces a row. A column's minimum is recomputed only if the old row held it. */
  #setRow(k: number, vector: Vector): void {
    const before = this.#matrix[k]!;
    this.#matrix[k] = vector;
    for (let origin = 0; origin < vector.length; origin++) {
      const least = this.#stable[origin]!;
      if (before[origin] !== least || vector[origin] === least) continue;
      let grown = Number.POSITIVE_INFINITY;
      for (let i = 0; i < this.#matrix.length && grown > least; i++) grown = Math.min(grown, this.#matrix[i]![origin]!);
      if (grown === least) continue;
      invariant(grown > least, 'the stable frontier never falls', { origin, from: least, to: grown });
      this.#stable[origin] = grown;
      this.#mayPrune = true;
    }
  }

  /** Whether member `k` is known to have the same frontier as this member. */
  isUpToDate(k: number): boolean {
    const row = this.#matrix[k]!;
    if (row === this.#frontier) return true;
    if (!equalVectors(row, this.#frontier)) return false;
    this.#matrix[k] = this.#frontier;
    return true;
  }

  /** The out-of-order rumours, as at most `MAX_SPANS` spans for a digest. */
  get beyond(): readonly Span[] {
    const spans: Span[] = [];
    if (!this.hasGaps) return spans;
    for (const origin of this.#kept.keys()) {
      for (const counter of this.#above(origin, this.#frontier[origin]!)) {
        const last = spans.at(-1);
        if (last?.origin === origin && last.to === counter - 1) spans[spans.length - 1] = { ...last, to: counter };
        else spans.push({ origin, from: counter, to: counter });
        if (spans.length > MAX_SPANS) return spans.slice(0, MAX_SPANS);
      }
    }
    return spans;
  }

  /** Returns the stored counters of an origin above `floor`, in ascending order. */
  #above(origin: number, floor: number): number[] {
    const counters: number[] = [];
    const frontier = this.#frontier[origin]!;
    for (let counter = Math.max(floor, this.#pruned[origin]!) + 1; counter <= frontier; counter++)
      counters.push(counter);
    if (this.#beyond[origin] === 0) return counters;
    const behind = [...this.#kept[origin]!.keys()].filter((counter) => counter > frontier && counter > floor);
    return [...counters, ...behind.sort((a, b) => a - b)];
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
    for (const [origin, kept] of this.#kept.entries()) {
      if (theirs[origin]! >= this.#frontier[origin]! && this.#beyond[origin] === 0) continue;
      const rumours = this.#above(origin, theirs[origin]!).map((counter) => kept.get(counter)!);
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

  /** Removes and returns the rumours that are stable, delivered and no longer in the read history. */
  prune(delivered: Vector): readonly Rumour[] {
    if (!this.#mayPrune && delivered === this.#delivered) return NONE;
    this.#mayPrune = false;
    this.#delivered = delivered;
    const forgotten: Rumour[] = [];
    for (const [origin, kept] of this.#kept.entries()) {
      const floor = Math.min(this.#stable[origin]!, delivered[origin]!, this.#historyStart[origin]!);
      while (this.#pruned[origin]! < floor) {
        const counter = ++this.#pruned[origin]!;
        invariant(counter <= this.#stable[origin]!, 'a rumour is kept until all members have it', { origin, counter });
        const rumour = kept.get(counter)!;
        kept.delete(counter);
        this.#count--;
        this.#bytes -= rumourBytes(rumour);
        if (origin === this.#self) this.#ownBytes -= rumourBytes(rumour);
        forgotten.push(rumour);
      }
    }
    return forgotten;
  }

  /** Returns the read history of an origin, oldest first. Members with equal frontiers return the same rumours. */
  historyOf(origin: number): readonly Rumour[] {
    const frontier = this.#frontier[origin]!;
    const kept = this.#kept[origin]!;
    const recent: Rumour[] = [];
    for (let counter = this.#historyStart[origin]! + 1; counter <= frontier; counter++) recent.push(kept.get(counter)!);
    return recent;
  }

  /** Loads the durable state. Returns false if a rumour is missing, which means that the state is corrupt. */
  restore({ frontier, rumours, past }: Pick<Restored, 'frontier' | 'rumours' | 'past'>): boolean {
    this.#transferred = past;
    this.#frontier = frontier;
    for (const rumour of rumours) this.#keep(rumour);
    for (const [origin, kept] of this.#kept.entries()) {
      const reached = frontier[origin]!;
      let counter = reached;
      while (counter > 0 && kept.has(counter)) counter--;
      this.#pruned[origin] = counter;
      this.#historyStart[origin] = counter;
      for (; counter < reached; counter++) this.#recentBytes[origin]! += rumourBytes(kept.get(counter + 1)!);
      this.#trimHistory(origin);
    }
    const everywhere = [...this.#pruned]; // only stable rumours are pruned
    [this.#matrix, this.#stable] = [this.#matrix.map(() => everywhere), [...everywhere]];
    this.#setRow(this.#self, frontier);
    return rumours.every(({ origin, counter }) => counter > this.#pruned[origin]!);
  }

  clone(): RumourStore {
    const copy = new RumourStore(this.#self, 0, this.#history);
    copy.#frontier = this.#frontier;
    copy.#matrix = [...this.#matrix];
    copy.#stable = [...this.#stable];
    copy.#kept = this.#kept.map((kept) => new Map(kept));
    copy.#pruned = [...this.#pruned];
    copy.#historyStart = [...this.#historyStart];
    copy.#recentBytes = [...this.#recentBytes];
    copy.#limits = this.#limits;
    copy.#beyond = [...this.#beyond];
    copy.#beyondBytes = this.#beyondBytes;
    copy.#ownBytes = this.#ownBytes;
    copy.#bytes = this.#bytes;
    copy.#count = this.#count;
    copy.#mayPrune = this.#mayPrune;
    copy.#delivered = this.#delivered;
    copy.#transferred = this.#transferred;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#frontier, this.#matrix, this.#pruned, this.#limits]);
    for (const kept of this.#kept) state.map(kept, writeRumour);
    writeTransferredState(state, this.#transferred);
  }
}
