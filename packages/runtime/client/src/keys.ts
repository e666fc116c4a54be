/** @file Keys and entries as applications see them, and their conversion to and from the store's bytes. */
import { isUint8Array } from 'node:util/types';
import { assertValidKey } from '@hypersync/network';
import { prefixRange, type KeyEntry, type KeyRange, type Sibling } from '@hypersync/kv-model';
import { invalidArgument, kindOf, quoted, warn, warnOnce } from './arguments/complaints.ts';
import { bytesOf, isValue, textBytes, Value } from './value.ts';

/** A key: text, which is encoded as UTF-8, bytes, or the key of an entry. */
export type Key = string | Uint8Array | Value;

/** One key, the keys with a prefix, or the keys from `from` up to but excluding `to`, which defaults to the end. */
export type Keys = Key | { readonly prefix: Key } | { readonly from: Key; readonly to?: Key | undefined };

/** A value in a mechanism without total order. */
export interface TypedValue {
  /** The mechanism's data type, such as `pn-counter`. The value is then text or JSON. Absent for plain bytes. */
  readonly type?: string;
  readonly value: Value;
}

/** A key with its value, as of some revision. */
export interface Entry extends Omit<KeyEntry, 'key' | 'value' | 'siblings'> {
  readonly key: Value;
  readonly value: Value;
  /** The other values, if concurrent writes have left several. */
  readonly siblings?: readonly TypedValue[];
}

/**
 * Encodes a key.
 * @throws HS-2019 for text that is not valid Unicode, HS-2406 for anything that is not a key.
 */
export function keyBytes(key: Key): Uint8Array {
  if (isValue(key) || isUint8Array(key)) return bytesOf(key);
  checkTextKey(key);
  return textBytes(key);
}

/** @internal Throws like `keyBytes`, and HS-1008 if the key is longer than `maxBytes`. */
export function checkTextKey(key: string, maxBytes = Infinity): void {
  if (typeof key === 'string') return assertValidKey(key, maxBytes);
  const hint = 'A key is text; client.kv also takes a Uint8Array or a Value. To read a range, use kv.list.';
  throw invalidArgument(`The key cannot be ${kindOf(key)}.`, hint);
}

type Range = Exclude<Keys, Key>;

const isRange = (keys: Keys): keys is Range =>
  typeof keys === 'object' && keys !== null && ('prefix' in keys || 'from' in keys);

const RANGE_FORMS = 'A range is { prefix } or { from, to }.';

/** Returns a message about a field that the range would ignore, or null if it has none. */
function describeStrayField(range: Range): string | null {
  const known = 'prefix' in range ? ['prefix'] : ['from', 'to'];
  const stray = Object.entries(range).find(([name, value]) => !known.includes(name) && value !== undefined);
  return stray === undefined ? null : `A range with ${known[0]} has no field ${quoted(stray[0])}.`;
}

/**
 * @internal Like `rangeOf`, for a delete. It warns of an empty prefix, which is often a variable that was not set.
 * @throws HS-2406 for an unknown field, which may be meant to narrow the range.
 */
export function rangeToDelete(keys: Keys): KeyRange {
  const stray = isRange(keys) ? describeStrayField(keys) : null;
  if (stray !== null) throw invalidArgument(stray, RANGE_FORMS);
  const range = rangeOf(keys);
  if (isRange(keys) && 'prefix' in keys && range.key.length === 0)
    warn("The prefix is empty, so the delete covers every key. If you mean that, pass { from: '' }.");
  return range;
}

/** Converts a key, a prefix or a range to the bounds that the store takes. */
export function rangeOf(keys: Keys): KeyRange {
  if (!isRange(keys)) return { key: keyBytes(keys) };
  const stray = describeStrayField(keys);
  if (stray !== null) warnOnce(`${stray} It is ignored. ${RANGE_FORMS}`);
  if ('prefix' in keys) return prefixRange(keyBytes(keys.prefix));
  const key = keyBytes(keys.from);
  if (keys.to === undefined) return { key, end: new Uint8Array() };
  const end = keyBytes(keys.to);
  // No key is below an empty `to`, but the store would take an empty end for no bound at all.
  return end.length > 0 ? { key, end } : { key: Uint8Array.of(0), end: Uint8Array.of(0) };
}

/** Wraps the bytes of an entry in `Value` objects. */
export function entryOf({ siblings, ...fields }: KeyEntry): Entry {
  const entry = { ...fields, key: new Value(fields.key), value: new Value(fields.value) };
  return siblings === undefined ? entry : { ...entry, siblings: siblings.map(typedValueOf) };
}

export function typedValueOf(sibling: Sibling): TypedValue {
  return { ...sibling, value: new Value(sibling.value) };
}
