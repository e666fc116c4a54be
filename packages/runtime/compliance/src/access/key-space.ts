/**
 * @file Represents keys as "points": strings with one character per byte. Points compare like the bytes, and an ASCII
 * key is its own point, so it needs no conversion.
 */
import { prefixRange, type KeyRange } from '@hypersync/kv-model';

/** The keys from `start` up to but excluding `end`. */
export interface Span {
  readonly start: string;
  readonly end: string;
}

/** Greater than every key. */
const UNBOUNDED = '\u0100';
const NOT_ASCII = /[\u0080-\uffff]/;

/** The span of the whole key space. */
export const EVERY_KEY: Span = { start: '', end: UNBOUNDED };

/** Converts a key to a point. */
export function pointOf(key: Uint8Array | string): string {
  if (typeof key === 'string') return NOT_ASCII.test(key) ? Buffer.from(key).toString('latin1') : key;
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** Converts the end of a range to a point. An empty end means that the range has no upper bound. */
export function endOf(end: Uint8Array): string {
  return end.length === 0 ? UNBOUNDED : pointOf(end);
}

/** Returns the span of the keys that start with a prefix. */
export function spanOfPrefix(prefix: string): Span {
  return { start: pointOf(prefix), end: endOf(prefixRange(Buffer.from(prefix)).end!) };
}

/** Returns the sorted starts of the segments into which spans cut the key space. No span covers part of a segment. */
export function segmentStarts(spans: readonly Span[]): readonly string[] {
  const bounds = new Set(['', ...spans.flatMap(({ start, end }) => [start, end])]);
  bounds.delete(UNBOUNDED);
  return [...bounds].sort();
}

/** Returns the index of the segment that contains a key. */
export function segmentOf(starts: readonly string[], key: string): number {
  let [low, high] = [0, starts.length - 1];
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    if (starts[middle]! <= key) low = middle;
    else high = middle - 1;
  }
  return low;
}

const SHOWN_BYTES = 128;

/** Describes keys for the audit log. Long keys are shortened. */
export function describeKeys(keys: KeyRange | string): { readonly key: string; readonly end?: string } {
  const show = (key: Uint8Array | string): string => Buffer.from(key).toString('utf8', 0, SHOWN_BYTES);
  if (typeof keys === 'string') return { key: show(keys) };
  return { key: show(keys.key), ...(keys.end !== undefined && { end: show(keys.end) }) };
}
