import { crc32 } from 'node:zlib';

/** At least this many decisions are kept, which is several seconds under full load. */
const KEPT = 2 ** 18;

/**
 * Running sums of the checksums of an epoch's recent commands and their results. The digest of a range is a difference
 * of two sums, so members can compare any range that both have applied, whichever checkpoint each has started from.
 */
export class ResultDigests {
  /** The index of the decision before the first that is kept. */
  #base: number;
  #sums = [0];

  constructor(applied: number) {
    this.#base = applied;
  }

  /** The lowest `from` of a range that has a digest. */
  get base(): number {
    return this.#base;
  }

  /** Adds the next decision. A decision that did not reach the state machine has no `result`. */
  add(value: Uint8Array, result?: Uint8Array | null): void {
    const sums = this.#sums;
    const ofCommand = result === undefined ? 0 : crc32(value, (this.#base + sums.length) >>> 0);
    sums.push((sums[sums.length - 1]! + (result == null ? ofCommand : ~crc32(result, ofCommand))) | 0);
    if (sums.length < 2 * KEPT) return;
    this.#sums = sums.slice(KEPT);
    this.#base += KEPT;
  }

  /** Returns the digest of the decisions after `from` and up to `to`, or null unless all of them are kept. */
  of(from: number, to: number): number | null {
    const [before, after] = [this.#sums[from - this.#base], this.#sums[to - this.#base]];
    return before === undefined || after === undefined ? null : (after - before) >>> 0;
  }
}
