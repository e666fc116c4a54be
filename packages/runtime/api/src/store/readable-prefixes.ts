import { isUtf8 } from 'node:buffer';
import { isReserved, prefixRange, type KeyRange } from '@hypersync/kv-model';

/** Each range can cost a read, so only this many are examined. */
const MAX_READABLE_PREFIXES = 32;

/**
 * Returns a prefix for each range that a client may read, such that the range covers all keys with that prefix. If the
 * range is no prefix itself, as when a deny rule cuts one in two, it is the shortest such prefix of its first key.
 */
export async function readablePrefixes(
  ranges: readonly KeyRange[],
  firstKeyOf: (range: KeyRange) => Promise<Uint8Array | undefined>,
): Promise<string[]> {
  const prefixes: string[] = [];
  for (const range of ranges.filter((one) => !isReserved(one)).slice(0, MAX_READABLE_PREFIXES)) {
    const isPrefix = Buffer.compare(prefixRange(range.key).end!, range.end!) === 0;
    const key = isPrefix ? range.key : await firstKeyOf(range);
    const prefix = key === undefined ? undefined : shortestPrefixWithin(range, key);
    if (prefix !== undefined) prefixes.push(prefix);
  }
  return prefixes;
}

function shortestPrefixWithin(range: KeyRange, key: Uint8Array): string | undefined {
  for (let length = 0; length <= key.length; length++) {
    const prefix = key.subarray(0, length);
    if (covers(range, prefixRange(prefix)) && isUtf8(prefix)) return Buffer.from(prefix).toString();
  }
  return undefined;
}

function covers(outer: KeyRange, inner: KeyRange): boolean {
  if (Buffer.compare(outer.key, inner.key) > 0) return false;
  return outer.end!.length === 0 || (inner.end!.length > 0 && Buffer.compare(inner.end!, outer.end!) <= 0);
}
