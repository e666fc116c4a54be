import { covers, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { DotRange } from './dots.ts';

interface Batch {
  readonly ranges: readonly DotRange[];
  /** The vector that all members must reach before the batch moves on. */
  readonly until: Vector;
}

/**
 * Decides when sequence tombstones are causally stable (Baquero, Almeida, Shoker 2014), in two phases:
 * 1. Wait until all members have seen the deletion. No new insertion can refer to the element after that.
 * 2. Wait until all members have everything that any member had at that point, including all such insertions.
 */
export class TombstoneTracker {
  /** Batches in phase 1; `#known` holds those in phase 2. Vectors only increase, so each list completes in order. */
  #fresh: Batch[] = [];
  #known: Batch[] = [];

  /** Records elements that were deleted in a state with this vector. */
  track(ranges: readonly DotRange[], vector: Vector): void {
    if (ranges.length > 0) this.#fresh.push({ ranges, until: vector });
  }

  /**
   * Removes and returns the tombstones that can be collected.
   * @param known The vector that all members are known to have reached.
   * @param heard The join of all members' known vectors.
   */
  takeStable(known: Vector, heard: Vector): readonly DotRange[] {
    for (const { ranges } of takeCovered(this.#fresh, known)) this.#known.push({ ranges, until: heard });
    return takeCovered(this.#known, known).flatMap(({ ranges }) => ranges);
  }

  /** Number of waiting batches. */
  get waiting(): number {
    return this.#fresh.length + this.#known.length;
  }

  clone(): TombstoneTracker {
    const copy = new TombstoneTracker();
    copy.#fresh = [...this.#fresh];
    copy.#known = [...this.#known];
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const batches of [this.#fresh, this.#known]) {
      state.list(batches, (writer, { ranges, until }) => {
        writer.data([until, ranges.map(({ author, counter, length }) => [author, counter, length])]);
      });
    }
  }
}

/** Removes and returns the leading batches whose vectors `known` covers. */
function takeCovered(batches: Batch[], known: Vector): Batch[] {
  if (batches.length === 0 || !covers(known, batches[0]!.until)) return [];
  const rest = batches.findIndex(({ until }) => !covers(known, until));
  return batches.splice(0, rest < 0 ? batches.length : rest);
}
