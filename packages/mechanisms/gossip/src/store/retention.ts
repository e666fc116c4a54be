import type { StateWriter } from '@hypersync/consensus-kit';
import type { GossipConfig } from '../config.ts';
import { rumourBytes, type Rumour } from '../rumour.ts';

/** Maximum bytes of read history per origin. */
export const HISTORY_BYTES = 262_144;
/** Maximum memory for the events of all origins, unless their read histories alone need more. */
const TOTAL_BYTES = 32 * 1024 * 1024;
/** The memory that an event needs in addition to its encoded size. */
const OVERHEAD_BYTES = 256;

/** The settings that limit the retained events of each origin. */
export type BacklogLimits = Pick<GossipConfig, 'maxUnstableRumours' | 'maxUnstableBytes'>;

/** The events of one origin above the counter `start`, up to the frontier. Pinned rumours do not count. */
interface Suffix {
  readonly start: number;
  readonly count: number;
  readonly bytes: number;
}

type Kept = readonly ReadonlyMap<number, Rumour>[];

const EMPTY: Suffix = { start: 0, count: 0, bytes: 0 };

/** Tracks which events of each origin are in the read history, and which are retained for peers and subscribers. */
export class Retention {
  readonly #historyLength: number;
  readonly #limits: BacklogLimits | null;
  #history: Suffix[];
  #retained: Suffix[];

  /** @param limits Null if nothing is evicted, because events are kept until they are stable. */
  constructor(origins: number, historyLength: number, limits: BacklogLimits | null) {
    this.#historyLength = historyLength;
    this.#limits = limits;
    this.#history = Array.from({ length: origins }, () => EMPTY);
    this.#retained = [...this.#history];
  }

  get isBounded(): boolean {
    return this.#limits !== null;
  }

  /** The highest counter that has left the read history. */
  historyStart(origin: number): number {
    return this.#history[origin]!.start;
  }

  /** The highest counter that is no longer retained. */
  evicted(origin: number): number {
    return this.#retained[origin]!.start;
  }

  /** Forgets the events of an origin. The next one follows the counter `start`. */
  restart(origin: number, start: number): void {
    this.#history[origin] = { ...EMPTY, start };
    this.#retained[origin] = { ...EMPTY, start };
  }

  /** Adds the next event of its origin. */
  append(event: Rumour, kept: Kept): void {
    const { origin } = event;
    // With eviction, the byte limit never removes the newest event from the read history.
    const minCount = this.isBounded ? 1 : 0;
    let history = extended(this.#history[origin]!, event);
    while (history.count > this.#historyLength || (history.bytes > HISTORY_BYTES && history.count > minCount)) {
      history = shortened(history, kept[origin]!);
    }
    this.#history[origin] = history;
    this.#retained[origin] = extended(this.#retained[origin]!, event);
  }

  /**
   * Evicts the oldest events beyond the limits: first those of each origin, then those of the largest origins.
   * @param lastSpare Returns the last counter of an origin that another member has too. Later events stay.
   */
  enforce(kept: Kept, lastSpare: (origin: number) => number): void {
    if (this.#limits === null) return;
    const { maxUnstableRumours, maxUnstableBytes } = this.#limits;
    const isOver = ({ count, bytes }: Suffix): boolean => count > maxUnstableRumours || bytes > maxUnstableBytes;
    const canEvict = (origin: number): boolean => this.#canEvict(origin) && this.evicted(origin) < lastSpare(origin);
    let total = 0;
    for (const origin of kept.keys()) {
      while (isOver(this.#retained[origin]!) && canEvict(origin)) this.#evictOldest(origin, kept);
      total += this.#memoryOf(origin);
    }

    while (total > TOTAL_BYTES) {
      const origins = [...kept.keys()].filter(canEvict);
      if (origins.length === 0) return;
      const largest = origins.reduce((a, b) => (this.#memoryOf(b) > this.#memoryOf(a) ? b : a));
      total -= this.#memoryOf(largest);
      this.#evictOldest(largest, kept);
      total += this.#memoryOf(largest);
    }
  }

  /** Returns the highest counter of an origin that one more event of this size may evict. */
  evictedAfter(origin: number, bytes: number, kept: Kept): number {
    const before = this.#retained[origin]!;
    if (this.#limits === null) return before.start;
    const { maxUnstableRumours, maxUnstableBytes } = this.#limits;
    const others = this.#retained.filter((_, k) => k !== origin).map(memoryOf);
    // The total limit trims only the largest origin.
    const room = Math.max(TOTAL_BYTES - others.reduce((sum, memory) => sum + memory, 0), ...others);
    const maxCount = Math.max(maxUnstableRumours, this.#historyLength);
    let after = { ...before, count: before.count + 1, bytes: before.bytes + bytes };
    while (after.count > 1 && (after.count > maxCount || after.bytes > maxUnstableBytes || memoryOf(after) > room)) {
      after = shortened(after, kept[origin]!);
    }
    return after.start;
  }

  /** Evicts the events of an origin up to a counter, even from the read history. */
  evictThrough(origin: number, counter: number, kept: Kept): void {
    while (this.evicted(origin) < counter) this.#evictOldest(origin, kept);
    if (this.historyStart(origin) < counter) this.#history[origin] = this.#retained[origin]!;
  }

  /**
   * Whether the oldest retained event has left the read history and is not the only one. The newest event always stays,
   * because a peer skips a gap only up to a rumour that it receives.
   */
  #canEvict(origin: number): boolean {
    const { start, count } = this.#retained[origin]!;
    return count > 1 && start < this.historyStart(origin);
  }

  #evictOldest(origin: number, kept: Kept): void {
    this.#retained[origin] = shortened(this.#retained[origin]!, kept[origin]!);
  }

  #memoryOf(origin: number): number {
    return memoryOf(this.#retained[origin]!);
  }

  clone(): Retention {
    const copy = new Retention(0, this.#historyLength, this.#limits);
    copy.#history = [...this.#history];
    copy.#retained = [...this.#retained];
    return copy;
  }

  writeTo(state: StateWriter): void {
    if (this.isBounded) state.data(this.#retained.map(({ start }) => start));
  }
}

function memoryOf({ count, bytes }: Suffix): number {
  return bytes + count * OVERHEAD_BYTES;
}

function extended({ start, count, bytes }: Suffix, event: Rumour): Suffix {
  return { start, count: count + 1, bytes: bytes + rumourBytes(event) };
}

function shortened({ start, count, bytes }: Suffix, kept: ReadonlyMap<number, Rumour>): Suffix {
  const oldest = kept.get(start + 1)!;
  if (oldest.isPinned) return { start: start + 1, count, bytes };
  return { start: start + 1, count: count - 1, bytes: bytes - rumourBytes(oldest) };
}
