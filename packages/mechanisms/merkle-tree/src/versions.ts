/**
 * @file Concurrent versions of a key. The latest is the key's row. Each other one is kept in a shadow row until a write
 * that has seen it replaces it. If it were dropped, the state would depend on whether it arrived before or after the
 * winner's tombstone was erased.
 */
import { ByteReader, ByteWriter, KEY_BYTES } from '@hypersync/consensus-kit';
import { compareVersions, RESERVED, shadowKey, VALUE_BYTES, type Row } from './row.ts';
import { find, type Tree } from './search-tree.ts';

/** Whether two rows stand for the same write, even if one of them is a shadow row. */
export function isSameWrite(a: Row | null | undefined, b: Row): boolean {
  return a?.author === b.author && a.sequence === b.sequence;
}

/** Orders the versions of a key so that the winner comes first. */
export function latestFirst(a: Row, b: Row): number {
  return compareVersions(b, a) || b.sequence - a.sequence;
}

/** Wraps a version that has lost in a shadow row. */
export function shadowOf(version: Row): Row {
  const writer = new ByteWriter().string(version.key).bool(version.kind === 'tombstone');
  return { ...version, key: shadowKey(version), kind: 'shadow', value: writer.bytes(version.value).finish() };
}

/** Returns the write that a row stands for, or null if it is a malformed shadow row. */
export function versionIn(row: Row): Row | null {
  if (row.kind !== 'shadow') return row;
  const reader = new ByteReader(row.value);
  const key = reader.string(KEY_BYTES);
  const kind = reader.bool() ? 'tombstone' : 'value';
  const value = reader.part(kind === 'value' ? VALUE_BYTES : 0);
  return reader.done() && key.isWellFormed() && !key.startsWith(RESERVED) ? { ...row, key, kind, value } : null;
}

/** Returns `version` in the form in which the tree holds it, or null if the tree does not. */
export function storedForm(tree: Tree, version: Row): Row | null {
  if (isSameWrite(find(tree, version.key), version)) return version;
  return find(tree, shadowKey(version)) === undefined ? null : shadowOf(version);
}
