/**
 * @file The keys that the product keeps for itself. A request reaches them only with a key or range that lies entirely
 * among them. Any other range skips them, as if they did not exist.
 */
import { prefixRange, type KeyRange } from './model.ts';

/** Personal data is stored below this prefix. */
export const RESERVED_PREFIX = 'hypersync/personal/';

const START = new TextEncoder().encode(RESERVED_PREFIX);
const END = prefixRange(START).end!;

/** The range of the keys below {@link RESERVED_PREFIX}. */
export const RESERVED_KEYS = { key: START, end: END } as const satisfies KeyRange;

/** The reserved keys that hold personal values. They continue with a key ID in hex. */
export const PERSONAL_VALUES: KeyRange = { key: START, end: new TextEncoder().encode(`${RESERVED_PREFIX}g`) };

/** Each backup of the data keys is on record below this prefix. A restore keeps them. */
export const KEY_BACKUP_PREFIX = `${RESERVED_PREFIX}key-backups/`;

export const KEY_BACKUP_RECORDS: KeyRange = prefixRange(new TextEncoder().encode(KEY_BACKUP_PREFIX));

/** Whether a key, or the whole of a range, is reserved. */
export function isReserved(keys: KeyRange | string): boolean {
  if (typeof keys === 'string') return keys.startsWith(RESERVED_PREFIX);
  const { key, end } = keys;
  for (let i = 0; i < START.length; i++) if (key[i] !== START[i]) return false;
  return end === undefined || (end.length > 0 && Buffer.compare(end, END) <= 0);
}

/** Returns the one or two parts of a range that remain if it skips reserved keys, or null if it skips none. */
export function aroundReserved(range: KeyRange): readonly KeyRange[] | null {
  const { key, end } = range;
  if (end === undefined || isReserved(range)) return null;
  if (Buffer.compare(key, END) >= 0 || (end.length > 0 && Buffer.compare(end, START) <= 0)) return null;
  const parts: KeyRange[] = [];
  if (Buffer.compare(key, START) < 0) parts.push({ key, end: START });
  if (end.length === 0 || Buffer.compare(end, END) > 0) parts.push({ key: END, end });
  return parts;
}
