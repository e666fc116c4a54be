/** @file A map of multi-value registers. The version vector shows what was deleted, so there are no tombstones. */
import { compareKeys, encodeUtf8, joinVectors, raised, type Vector } from '@hypersync/consensus-kit';
import type { KeyedValues } from '@hypersync/interface';

/** The size limit of the state. It is small because a member stores and sends the whole state each time. */
export const MAX_STATE_BYTES = 64 * 1024;
const VALUE_OVERHEAD = 16;

/** One write of a key. A write that was inherited from a sealed epoch has counter 0, which every vector includes. */
export type Write = { readonly writer: number; readonly counter: number; readonly values: readonly Uint8Array[] };

/** A member's copy of the map. It is immutable, so every change returns a new state. */
export type State = {
  /** How many changes of each writer the state includes. */
  readonly seen: Vector;
  /** The writes that nothing has replaced, ordered by writer. */
  readonly keys: ReadonlyMap<string, readonly Write[]>;
};

export function valuesOf({ keys }: State, key: string): readonly Uint8Array[] {
  return keys.get(key)?.flatMap(({ values }) => values) ?? [];
}

export function entriesOf(state: State): readonly KeyedValues[] {
  return [...state.keys.keys()].sort().map((key) => ({ key, values: valuesOf(state, key) }));
}

/** Returns the keys from `first` on, in the order of a scan. A large state keeps a `SortedKeys` instead. */
export function* keysFrom({ keys }: State, first: string): Generator<string> {
  yield* [...keys.keys()].filter((key) => compareKeys(key, first) >= 0).sort(compareKeys);
}

/** Returns the bytes that these entries count toward `MAX_STATE_BYTES`. */
export function sizeOf(entries: readonly KeyedValues[]): number {
  let bytes = 0;
  for (const { key, values } of entries)
    bytes += values.reduce((sum, value) => sum + value.length + VALUE_OVERHEAD, encodeUtf8(key).length);
  return bytes;
}

/** Returns the state after one change that replaces these keys. An entry without values deletes its key. */
export function withEntries(state: State, writer: number, entries: readonly KeyedValues[]): State {
  const counter = state.seen[writer]! + 1;
  const keys = new Map(state.keys);
  for (const { key, values } of entries) {
    if (values.length === 0) keys.delete(key);
    else keys.set(key, [{ writer, counter, values }]);
  }
  return { seen: raised(state.seen, writer, counter), keys };
}

/** Merges two states. A write survives unless the other state has seen it and no longer has it. */
export function merge(a: State, b: State): State {
  const keys = new Map<string, readonly Write[]>();
  for (const key of keysOfBoth(a, b)) {
    const kept = a.keys.get(key)?.filter((write) => isNewTo(b, write) || holds(b, key, write)) ?? [];
    const added = b.keys.get(key)?.filter((write) => isNewTo(a, write)) ?? [];
    const writes = [...kept, ...added].sort((x, y) => x.writer - y.writer);
    if (writes.length > 0) keys.set(key, writes);
  }
  return { seen: joinVectors(a.seen, b.seen), keys };
}

/** Returns the keys whose writes differ between two states. */
export function changedKeys(a: State, b: State): readonly string[] {
  const hasMore = (one: State, other: State, key: string): boolean =>
    one.keys.get(key)?.some((write) => !holds(other, key, write)) === true;
  return [...keysOfBoth(a, b)].filter((key) => hasMore(a, b, key) || hasMore(b, a, key));
}

function keysOfBoth(a: State, b: State): ReadonlySet<string> {
  return new Set([...a.keys.keys(), ...b.keys.keys()]);
}

function isNewTo({ seen }: State, { writer, counter }: Write): boolean {
  return counter > seen[writer]!;
}

function holds({ keys }: State, key: string, { writer, counter }: Write): boolean {
  return keys.get(key)?.some((write) => write.writer === writer && write.counter === counter) === true;
}
