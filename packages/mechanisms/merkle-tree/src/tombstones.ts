import {
  type StateWriter,
  type Vector,
  covers,
  equalVectors,
  joinVectors,
  meetVectors,
} from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';
import type { Row } from './row.ts';

/** The tombstones that a causal set keeps for an absent member. */
export const MAX_TOMBSTONES = 16_384;
/** The tombstones erased in one step, and the pause before the next. */
const BATCH = 256;
const PAUSE: Micros = 5_000;
/** The most tombstones erased in one step when there are too many to wait for the other members. */
const MAX_FORCED_BATCH = 8 * BATCH;

/** A collection in progress: the stable vector at its start, and all writes that a member had then. */
interface Stage {
  readonly horizon: Vector;
  readonly barrier: Vector;
}

/**
 * Decides when tombstones can be garbage-collected. Stability alone is not enough, because an older write may still be
 * in flight and would resurrect the key. Collection therefore has two phases:
 * 1. Wait until all members have the tombstones up to `horizon`. All their later writes have later versions. `barrier`
 *    counts their earlier writes.
 * 2. Wait until all members have `barrier` too. No older write can arrive after that.
 *
 * The collection is replicated as a collect row, so that the set still depends only on its vector. The member with the
 * lowest index writes it, and the others take over after longer delays. A causal set erases each tombstone with a write
 * of its own instead, and the oldest ones without waiting if there are too many.
 */
export class TombstoneCollector {
  readonly #delay: Micros;
  #stage: Stage | null = null;
  #due: Micros | null = null;
  /** A stable vector that covers no tombstone. While a member is away, it saves a search in every step. */
  #barren: Vector | null = null;

  /** @param delay How long to wait before collecting. It increases with the member's index. */
  constructor(delay: Micros) {
    this.#delay = delay;
  }

  /** Returns the horizon if this member should collect now. `matrix` has the vector of each member. */
  settle(now: Micros, set: KeyedSet, members: readonly string[], matrix: readonly Vector[]): Vector | null {
    if (set.tombstoneCount === 0) {
      this.#stage = null;
      this.#due = null;
      return null;
    }
    const stable = meetVectors(matrix);
    const isCollectable = (horizon: Vector): boolean => {
      for (const row of set.tombstones) if (row.sequence <= horizon[members.indexOf(row.author)]!) return true;
      return false;
    };
    if (this.#stage !== null && !isCollectable(this.#stage.horizon)) {
      this.#stage = null; // another member collected them
      this.#due = null;
    }
    if (this.#stage === null) {
      if (this.#barren !== null && equalVectors(this.#barren, stable)) return null;
      this.#barren = isCollectable(stable) ? null : stable;
      if (this.#barren !== null) return null;
      this.#stage = { horizon: stable, barrier: matrix.reduce(joinVectors) };
    }
    if (!covers(stable, this.#stage.barrier)) return null;
    this.#due ??= now + this.#delay;
    return now >= this.#due ? this.#stage.horizon : null;
  }

  /**
   * Returns the tombstones of a causal set that this member should erase now.
   * @param rank This member's place among the members. Later ones tolerate more, so that usually only one acts.
   */
  takeErasable(
    now: Micros,
    set: KeyedSet,
    members: readonly string[],
    matrix: readonly Vector[],
    rank: number,
  ): readonly Row[] {
    const horizon = this.settle(now, set, members, matrix);
    if (horizon !== null) this.#due = now + PAUSE;
    const excess = set.tombstoneCount - MAX_TOMBSTONES - rank * BATCH;
    if (excess > 0) return set.tombstones.take(Math.min(excess + BATCH, MAX_FORCED_BATCH)).toArray();
    if (horizon === null) return [];
    const stable = set.tombstones.filter(({ author, sequence }) => sequence <= horizon[members.indexOf(author)]!);
    return stable.take(BATCH).toArray();
  }

  get deadline(): Micros {
    return this.#due ?? Number.POSITIVE_INFINITY;
  }

  clone(): TombstoneCollector {
    const copy = new TombstoneCollector(this.#delay);
    copy.#stage = this.#stage;
    copy.#barren = this.#barren;
    copy.#due = this.#due;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#stage === null ? null : [this.#stage.horizon, this.#stage.barrier], this.#due, this.#barren]);
  }
}
