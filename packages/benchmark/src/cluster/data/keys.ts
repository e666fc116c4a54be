/** @file The keys that the load generator uses. */

/** Maps consecutive numbers to distinct, evenly spread numbers below 2^32. */
const spread = (i: number): number => Math.imul(i, 2_654_435_761) >>> 0;

/** Spreads consecutive numbers over the key space, so that neither system can just append. */
export const keyAt = (i: number): string => `key-${spread(i).toString(16)}`;

export const MAX_KEY_BYTES = 'key-ffffffff'.length;

/** Yields the first `count` keys, for one range of the key space after another, in random order within each. */
export function* keysByRange(count: number, ranges: number): Generator<string> {
  const width = 2 ** 32 / ranges;
  for (let range = 0; range < ranges; range++)
    for (let i = 0; i < count; i++) if (Math.floor(spread(i) / width) === range) yield keyAt(i);
}
