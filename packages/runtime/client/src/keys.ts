/** @file Keys and entries as applications see them, and their conversion to and from the store's bytes. */
import { isUint8Array } from 'node:util/types';
import { checkOptions, kindOf, type OptionRules } from '@hypersync/base/options';
import { assertValidKey } from '@hypersync/network';
import { prefixRange, selectsEveryKey, type KeyEntry, type KeyRange, type Sibling } from '@hypersync/kv-model';
import { invalidArgument } from './arguments/complaints.ts';
import { bytesOf, isValue, textBytes, Value } from './value.ts';

/** A key: text, which is encoded as UTF-8, bytes, or the key of an entry. */
export type Key = string | Uint8Array | Value;

/** One key, all keys, those with a prefix, or those from `from` up to but excluding `to`, which defaults to the end. */
export type Keys =
  | Key
  | { readonly prefix: Key }
  | { readonly from: Key; readonly to?: Key | undefined }
  | { readonly all: true };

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

/** Throws like `keyBytes`, and HS-1008 if the key is longer than `maxBytes`. */
export function checkTextKey(key: string, maxBytes = Infinity): void {
  if (typeof key === 'string') return assertValidKey(key, maxBytes);
  const hint = 'A key is text; client.kv also takes a Uint8Array or a Value. To read a range, use kv.list.';
  throw invalidArgument(`The key cannot be ${kindOf(key)}.`, hint);
}

type Range = Exclude<Keys, Key>;

const isRange = (keys: Keys): keys is Range =>
  typeof keys === 'object' && keys !== null && ('prefix' in keys || 'from' in keys || 'all' in keys);

const ALL: OptionRules<Extract<Range, { all: true }>> = { all: [true] };
const PREFIX: OptionRules<Extract<Range, { prefix: Key }>> = { prefix: 'any' };
const BOUNDS: OptionRules<Extract<Range, { from: Key }>> = { from: 'any', to: 'any' };

/**
 * Like `rangeOf`, for a delete.
 * @throws HS-2406 for an empty prefix or an undefined end, which usually come from a variable that was not set,
 * and for a range that ends before its start.
 */
export function rangeToDelete(keys: Keys): KeyRange & { readonly all?: true } {
  const range = rangeOf(keys);
  if (!isRange(keys)) return range;
  if ('all' in keys) return { ...range, all: true };
  if (selectsEveryKey(range))
    throw invalidArgument(
      'The prefix or the start of the range is empty, so the delete would cover every key.',
      'Check the variable that holds it. To delete every key, pass { all: true }.',
    );
  if ('to' in keys && keys.to === undefined)
    throw invalidArgument(
      'The end of the range is undefined, so the delete would cover every key from its start on.',
      'Check the variable that holds it. For a range without an end, leave out "to".',
    );
  if ('from' in keys && keys.to !== undefined && Buffer.compare(keyBytes(keys.from), keyBytes(keys.to)) > 0)
    throw invalidArgument('The range ends before its start, so it selects no key.', 'Swap "from" and "to".');
  return range;
}

/** Converts a key, a prefix or a range to the bounds that the store takes. */
export function rangeOf(keys: Keys): KeyRange {
  if (!isRange(keys)) return { key: keyBytes(keys) };
  if ('all' in keys) {
    checkOptions('A range of all keys', keys, ALL);
    return prefixRange(new Uint8Array());
  }
  if ('prefix' in keys) {
    checkOptions('A range with a prefix', keys, PREFIX);
    return prefixRange(keyBytes(keys.prefix));
  }
  checkOptions('A range with bounds', keys, BOUNDS);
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
