/** @file Keys and entries as applications see them, and their conversion to and from the store's bytes. */
import { assertValidKey } from '@hypersync/network';
import { prefixRange, type KeyEntry, type KeyRange, type Sibling } from '@hypersync/kv-model';
import { textBytes, Value } from './value.ts';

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

/** @throws HS-2019 for text that is not valid Unicode. */
export function keyBytes(key: Key): Uint8Array {
  if (typeof key !== 'string') return key instanceof Value ? key.bytes : key;
  assertValidKey(key, Number.MAX_SAFE_INTEGER);
  return textBytes(key);
}

export function rangeOf(keys: Keys): KeyRange {
  if (typeof keys === 'string' || keys instanceof Uint8Array || keys instanceof Value) return { key: keyBytes(keys) };
  if ('prefix' in keys) return prefixRange(keyBytes(keys.prefix));
  const key = keyBytes(keys.from);
  if (keys.to === undefined) return { key, end: new Uint8Array() };
  const end = keyBytes(keys.to);
  // No key is below an empty `to`, but the store would take an empty end for no bound at all.
  return end.length > 0 ? { key, end } : { key: Uint8Array.of(0), end: Uint8Array.of(0) };
}

export function entryOf({ siblings, ...fields }: KeyEntry): Entry {
  const entry = { ...fields, key: new Value(fields.key), value: new Value(fields.value) };
  return siblings === undefined ? entry : { ...entry, siblings: siblings.map(typedValueOf) };
}

export function typedValueOf(sibling: Sibling): TypedValue {
  return { ...sibling, value: new Value(sibling.value) };
}
