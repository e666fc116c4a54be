import { covers, equalVectors, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import { splitAt, type DotRange } from '../dots.ts';

interface Batch {
  readonly ranges: readonly DotRange[];
  /** The vector that all members must reach before the batch moves on. */
  readonly until: Vector;
}

/** What a replica knows about the members that are present. */
export interface Stability {
  /** The vector that all of them have reached. */
  readonly known: Vector;
  /** The join of their vectors. */
  readonly heard: Vector;
  /** An upper bound of what the absent members had received by then. It is zero if there are none. */
  readonly exposed: Vector;
}

/**
 * Decides when sequence tombstones are causally stable (Baquero, Almeida, Shoker 2014), in two phases:
 * 1. Wait until all members have seen the deletion. No new insertion can refer to the element after that.
 * 2. Wait until all members have everything that any member had at that point, including all such insertions.
 *
 * Neither phase waits for an absent member that cannot have the element. A member that sends it the element's dot later
 * also sends the deletion and those insertions.
 */
export class TombstoneTracker {
  /** The batches in phase 1, and those in phase 2. Vectors only increase, so each list completes in order. */
  #fresh: Batch[] = [];
  #seenByAll: Batch[] = [];
  /** Tombstones that an absent member may still see as elements. */
  #pinned: DotRange[] = [];
  #exposed: Vector = [];
  /** A vector that covers all tracked deletions. */
  #latest: Vector = [];

  /** Records elements that were deleted in a state with this vector. */
  track(ranges: readonly DotRange[], vector: Vector): void {
    if (ranges.length === 0) return;
    this.#fresh.push({ ranges, until: vector });
    this.#latest = vector;
  }

  /** Removes and returns the tombstones that can be collected. */
  takeStable({ known, heard, exposed }: Stability): readonly DotRange[] {
    if (!equalVectors(exposed, this.#exposed)) this.#restart(exposed);
    const seen = this.#pinExposed(takeCovered(this.#fresh, known));
    if (seen.length > 0) this.#seenByAll.push({ ranges: seen, until: heard });
    return this.#pinExposed(takeCovered(this.#seenByAll, known));
  }

  /** Returns all tombstones to phase 1. Phase 2 may be waiting for dots that only a member that has left holds. */
  #restart(exposed: Vector): void {
    this.track([...this.#pinned, ...this.#seenByAll.flatMap(({ ranges }) => ranges)], this.#latest);
    this.#pinned = [];
    this.#seenByAll = [];
    this.#exposed = exposed;
  }

  /** Pins the exposed dots of the batches, and returns the others. */
  #pinExposed(batches: readonly Batch[]): DotRange[] {
    const { covered, beyond } = splitAt(
      batches.flatMap(({ ranges }) => ranges),
      this.#exposed,
    );
    for (const range of covered) this.#pinned.push(range);
    return beyond;
  }

  /** Number of waiting batches and pinned ranges. */
  get waiting(): number {
    return this.#fresh.length + this.#seenByAll.length + this.#pinned.length;
  }

  clone(): TombstoneTracker {
    const copy = new TombstoneTracker();
    copy.#fresh = [...this.#fresh];
    copy.#seenByAll = [...this.#seenByAll];
    copy.#pinned = [...this.#pinned];
    copy.#exposed = this.#exposed;
    copy.#latest = this.#latest;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#exposed);
    for (const batches of [this.#fresh, this.#seenByAll, [{ ranges: this.#pinned, until: this.#latest }]]) {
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
