import { KEY_BYTES } from '@hypersync/consensus-kit';

export interface Keyed {
  readonly key: string;
}

/** Groups smaller than this use a comparison sort. */
const FEW = 16;
const MANY = 4096;
/**
 * Maximum number of code units scanned for a common prefix per pass. Without a limit, adversarial keys could force
 * every pass to read all keys to the end.
 */
const LOOK_AHEAD = 8;

/** Sorts rows by the UTF-16 code units of their keys. Returns the same array if it is already sorted. */
export function inOrder<R extends Keyed>(rows: readonly R[]): readonly R[] {
  if (rows.every((row, i) => i === 0 || rows[i - 1]!.key < row.key)) return rows;
  const sorted: R[] = [];
  radixSort(rows, 0, sorted);
  return sorted;
}

/**
 * MSD radix sort of keys that are equal before index `from`. A comparison sort of strings scattered over the heap would
 * take longer than hashing them.
 */
function radixSort<R extends Keyed>(rows: readonly R[], from: number, sorted: R[]): void {
  const at = rows.length < FEW || from > KEY_BYTES ? null : endOfCommon(rows, from);
  if (at === null) {
    for (const row of rows.toSorted((a, b) => (a.key < b.key ? -1 : 1))) sorted.push(row);
    return;
  }
  // Large inputs are memory-bound, so they take three code units per pass. Small ones would split into singletons.
  const units = rows.length < MANY ? 1 : 3;
  const groups = Map.groupBy(rows, ({ key }) => digitOf(key, at, units));
  for (const digit of Float64Array.from(groups.keys()).sort()) radixSort(groups.get(digit)!, at + units, sorted);
}

/** Packs `units` code units into one order-preserving number. A key sorts before its extensions. */
function digitOf(key: string, from: number, units: number): number {
  let digit = 0;
  for (let at = from; at < from + units; at++)
    digit = digit * 0x1_0001 + (at < key.length ? key.charCodeAt(at) + 1 : 0);
  return digit;
}

/** Returns an index before which all keys are equal. */
function endOfCommon(rows: readonly Keyed[], from: number): number {
  const first = rows[0]!.key;
  let end = Math.min(first.length, from + LOOK_AHEAD);
  for (let i = 1; i < rows.length && end > from; i++) {
    let at = from;
    while (at < end && rows[i]!.key.charCodeAt(at) === first.charCodeAt(at)) at++;
    end = at;
  }
  return Math.max(from, end);
}
