import { LIMITS } from '@hypersync/base';
import { MAX_KEY_BYTES } from './keys.ts';

export const VALUE_BYTES = 1024;
/** What the store's quota counts for each key, besides the key and its value. */
const KEY_OVERHEAD = 16;
const MIB = 2 ** 20;

/** A large state, and the limits that follow from its size. */
export interface StateSize {
  readonly keys: number;
  /** The size of the values. */
  readonly mebibytes: number;
  readonly quotaBytes: number;
  /** A member that has not answered after this long is reported as not having caught up. */
  readonly catchUpLimitMs: number;
}

/** Returns a state with this many MiB of values, or with as many as the largest quota holds. */
export function stateSize(mebibytes: number): StateSize {
  const quotaBytes = Math.min(Math.max(4096, 2 * mebibytes) * MIB, LIMITS.quotaBytes);
  const fittingKeys = quotaBytes / (MAX_KEY_BYTES + VALUE_BYTES + KEY_OVERHEAD);
  const fitting = Math.min(mebibytes, Math.floor((fittingKeys * VALUE_BYTES) / MIB));
  const catchUpLimitMs = 300_000 * Math.max(1, mebibytes / 2048);
  return { keys: (fitting * MIB) / VALUE_BYTES, mebibytes: fitting, quotaBytes, catchUpLimitMs };
}
