import type { Range } from './chunking.ts';

/** The ranges of a message that its fragments leave out. The offsets that are passed in must not decrease. */
export class Omissions {
  readonly #ranges: readonly Range[];
  #next = 0;

  /** @param ranges In ascending order. */
  constructor(ranges: readonly Range[]) {
    this.#ranges = ranges;
  }

  /** Where the next omitted range begins, after the offset that `skip` returned last. */
  get nextStart(): number {
    return this.#ranges[this.#next]?.start ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the first offset from `offset` on that is not omitted. */
  skip(offset: number): number {
    let at = offset;
    while (this.nextStart <= at) {
      at = Math.max(at, this.#ranges[this.#next]!.end);
      this.#next++;
    }
    return at;
  }
}
