import { isWithin, type Bounds } from './memtable.ts';
import type { Key } from '../model/record.ts';

/**
 * Ranges in which every key of the former key space has a record in the active key space. Scans during a merge can skip
 * these ranges. A range stays valid, because the former space does not change and no delete is forgotten during a
 * merge.
 */
export class ShadowedRanges {
  /** The former space that they belong to. */
  readonly space: number;
  /** Disjoint and in ascending order. */
  readonly #ranges: Bounds[] = [];

  constructor(space: number) {
    this.space = space;
  }

  add({ from, to }: Bounds): void {
    const ranges = this.#ranges;
    const first = this.#firstEndingAtOrAfter(from);
    const isReached = (range: Bounds | undefined): boolean => range !== undefined && (to === null || range.from <= to);
    let end = first;
    while (isReached(ranges[end])) end++;
    const lowest = end > first ? ranges[first]!.from : from;
    const highest = end > first ? ranges[end - 1]!.to : to;
    ranges.splice(first, end - first, {
      from: lowest < from ? lowest : from,
      to: highest === null || (to !== null && highest > to) ? highest : to,
    });
  }

  /** Yields the parts of the bounds that are outside all ranges, in order. Ranges may be added meanwhile. */
  *gaps(bounds: Bounds): Generator<Bounds> {
    const { to } = bounds;
    for (let start: Key | null = bounds.from; start !== null && isWithin(bounds, start);) {
      const range: Bounds | undefined = this.#ranges[this.#firstEndingAtOrAfter(`${start}\0`)];
      if (range === undefined || (to !== null && range.from >= to)) return yield { from: start, to };
      if (start < range.from) yield { from: start, to: range.from };
      start = range.to;
    }
  }

  #firstEndingAtOrAfter(key: Key): number {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { to } = this.#ranges[middle]!;
      if (to !== null && to < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
