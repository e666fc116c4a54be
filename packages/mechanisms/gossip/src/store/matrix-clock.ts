import { covers, equalVectors, invariant, joinVectors, type Vector } from '@hypersync/consensus-kit';

/** The latest known durable frontier of each writer. Equal rows share one array where possible. */
export class MatrixClock {
  readonly #self: number;
  #rows: Vector[];
  readonly #stable: number[];

  /** @param stable What every member is known to have. */
  constructor(self: number, stable: Vector) {
    this.#self = self;
    this.#rows = stable.map(() => stable);
    this.#stable = [...stable];
  }

  get rows(): readonly Vector[] {
    return this.#rows;
  }

  /** The minimum of each column. */
  get stable(): Vector {
    return this.#stable;
  }

  /** Raises a peer's row. Returns whether the stable frontier has grown. */
  acknowledge(k: number, vector: Vector): boolean {
    const row = this.#rows[k]!;
    if (k === this.#self || row === vector || covers(row, vector)) return false;
    // With 1,000 members, separate rows would hold a million counters.
    const own = this.#rows[this.#self]!;
    const joined = covers(vector, row) ? vector : joinVectors(row, vector);
    return this.#setRow(k, equalVectors(joined, own) ? own : joined);
  }

  advance(frontier: Vector): void {
    this.#setRow(this.#self, frontier);
  }

  /** Replaces a row. A column's minimum is recomputed only if the old row held it. */
  #setRow(k: number, vector: Vector): boolean {
    const before = this.#rows[k]!;
    this.#rows[k] = vector;
    let hasGrown = false;
    for (let origin = 0; origin < vector.length; origin++) {
      const least = this.#stable[origin]!;
      if (before[origin] !== least || vector[origin] === least) continue;
      let grown = Number.POSITIVE_INFINITY;
      for (let i = 0; i < this.#rows.length && grown > least; i++) grown = Math.min(grown, this.#rows[i]![origin]!);
      if (grown === least) continue;
      invariant(grown > least, 'the stable frontier never falls', { origin, from: least, to: grown });
      this.#stable[origin] = grown;
      hasGrown = true;
    }
    return hasGrown;
  }

  isUpToDate(k: number): boolean {
    const own = this.#rows[this.#self]!;
    const row = this.#rows[k]!;
    if (row !== own && !equalVectors(row, own)) return false;
    this.#rows[k] = own;
    return true;
  }

  clone(): MatrixClock {
    const copy = new MatrixClock(this.#self, this.#stable);
    copy.#rows = [...this.#rows];
    return copy;
  }
}
