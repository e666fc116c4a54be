import { KEY_BYTES } from '@hypersync/consensus-kit';

export interface Keyed {
  readonly key: string;
}

/** Fewer than these are compared. */
const FEW = 16;
const MANY = 4096;
/** Units that are searched for a difference at once: without a bound, keys can be chosen so that each pass reads all of them to the end. */
const LOOK_AHEAD = 8;

/** In order of their keys' UTF-16 units; the same array where they are so already. */
export function inOrder<R extends Keyed>(rows: readonly R[]): readonly R[] {
  if (rows.every((row, i) => i === 0 || rows[i - 1]!.key < row.key)) return rows;
  const sorted: R[] = [];
  radixSort(rows, 0, sorted);
  return sorted;
}

/** Most significant unit first: comparing texts that lie all over the heap takes longer than hashing them. The keys agree before `from`. */
function radixSort<R extends Keyed>(rows: readonly R[], from: number, sorted: R[]): void {
  const at = rows.length < FEW || from > KEY_BYTES ? null : endOfCommon(rows, from);
  if (at === null) {
    for (const row of rows.toSorted((a, b) => (a.key < b.key ? -1 : 1))) sorted.push(row);
    return;
  }
  // Each pass over many rows waits for memory; few of them would each get a group to itself.
  const units = rows.length < MANY ? 1 : 3;
  const groups = Map.groupBy(rows, ({ key }) => digitOf(key, at, units));
  for (const digit of Float64Array.from(groups.keys()).sort()) radixSort(groups.get(digit)!, at + units, sorted);
}

/** So many units as one number, in their order. A key that has ended comes before all that go on. */
function digitOf(key: string, from: number, units: number): number {
  let digit = 0;
  for (let at = from; at < from + units; at++)
    digit = digit * 0x1_0001 + (at < key.length ? key.charCodeAt(at) + 1 : 0);
  return digit;
}

/** Up to here, at least, all keys agree. */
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
