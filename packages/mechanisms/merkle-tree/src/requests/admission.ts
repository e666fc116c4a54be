import { validateKey, type Rejection } from '@hypersync/consensus-kit';
import type { KeyedSet } from '../keyed-set.ts';
import { MAX_COUNTER, quotaBytes, RESERVED, VALUE_BYTES } from '../row.ts';

/** The new value of each key in one request. Null deletes the key. */
export type Writes = ReadonlyMap<string, Uint8Array | null>;

/** The write that reaches the size limit is accepted, so a full state and its backup exceed it by up to one row. */
const OVERSHOOT = VALUE_BYTES + 1024;

/** Returns the reason to reject a client's key, or null if the key is valid. */
export function keyRejection(key: string): Rejection | null {
  return key.startsWith(RESERVED) ? 'invalid' : validateKey(key);
}

/**
 * Returns the reason to reject writes, or null if they are acceptable.
 * @param maxBytes The size limit of the set.
 */
export function rejectionOf(writes: Writes, set: KeyedSet, maxBytes: number): Rejection | null {
  let growth = 0;
  for (const [key, value] of writes) {
    const badKey = keyRejection(key);
    if (badKey !== null) return badKey;
    const current = set.find(key);
    if (!set.isCausal && current?.counter === MAX_COUNTER) return 'superseded'; // the key's versions are exhausted
    if (value !== null && value.length > VALUE_BYTES) return 'too-large';
    if (value !== null || !set.isCausal) growth += quotaBytes(key, value?.length ?? 0);
    growth -= set.bytesOf(current);
  }
  return growth <= 0 || (set.bytes <= maxBytes && set.bytes + growth <= maxBytes + OVERSHOOT) ? null : 'full';
}
