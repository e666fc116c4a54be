import { type StateWriter, type Vector, covers, meetVectors } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';

/** A collection in progress: the stable vector at its start, and each member's own write count at that time. */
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
 * lowest index writes it, and the others take over after longer delays.
 */
export class TombstoneCollector {
  readonly #delay: Micros;
  #stage: Stage | null = null;
  #due: Micros | null = null;

  /** @param delay How long to wait before collecting. It increases with the member's index. */
  constructor(delay: Micros) {
    this.#delay = delay;
  }

  /** Returns the horizon if this member should collect now. Row k of `matrix` is the vector of member k. */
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
      if (!isCollectable(stable)) return null;
      this.#stage = { horizon: stable, barrier: matrix.map((row, k) => row[k]!) };
    }
    if (!covers(stable, this.#stage.barrier)) return null;
    this.#due ??= now + this.#delay;
    return now >= this.#due ? this.#stage.horizon : null;
  }

  get deadline(): Micros {
    return this.#due ?? Number.POSITIVE_INFINITY;
  }

  clone(): TombstoneCollector {
    const copy = new TombstoneCollector(this.#delay);
    copy.#stage = this.#stage;
    copy.#due = this.#due;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#stage === null ? null : [this.#stage.horizon, this.#stage.barrier], this.#due]);
  }
}
