/**
 * @file The layout of a registry tree in an object store.
 *
 *     head.json                     the only mutable object; it names the current index
 *     objects/<sequence>/<sha512>   the content of one file, or an index that maps every path to such an object
 *
 * `sequence` is the number of the commit for which the object was uploaded.
 */
import { canonicalJsonBytes, codes, HyperSyncError, isSha512Hex, LIMITS, parseJson } from '@hypersync/base';
import { count } from '@hypersync/base/shape';

/** The key of the object that names the current index. */
export const HEAD_KEY = 'head.json';

/** Identifies an immutable object. */
export type ObjectRef = { readonly sequence: number; readonly sha512: string; readonly size: number };

/** The objects of a tree's files, by path. */
export type TreeIndex = ReadonlyMap<string, ObjectRef>;

/** Returns the key under which an object is stored. */
export function keyOf({ sequence, sha512 }: ObjectRef): string {
  return `objects/${sequence}/${sha512}`;
}

/** Returns the sequence number in an object's key, or null if the key does not belong to a tree. */
export function sequenceIn(key: string): number | null {
  const [, sequence] = /^objects\/(\d{1,15})\/[0-9a-f]{128}$/.exec(key) ?? [];
  return sequence === undefined ? null : Number(sequence);
}

/** Whether a path stays below the directory that it is joined to, on every platform. */
export function isTreePath(path: string): boolean {
  return path.length <= 1024 && path.split('/').every((part) => /^[\w@+.-]+$/.test(part) && !/^\.\.?$/.test(part));
}

/** Serializes a head that points to `index`. */
export function headBytes(index: ObjectRef): Uint8Array {
  return canonicalJsonBytes({ schemaVersion: 1, kind: 'tree-head', index });
}

/** Serializes an index. */
export function indexBytes(files: TreeIndex): Uint8Array {
  return canonicalJsonBytes({ schemaVersion: 1, kind: 'tree-index', files: Object.fromEntries(files) });
}

/** Parses a head, and returns the reference to its index. Throws HS-1823 if the head is malformed. */
export function parseHead(bytes: Uint8Array, source: string): ObjectRef {
  return parseRef(parseDocument(bytes, 'tree-head', source)['index'], source);
}

/** Parses an index. Throws HS-1823 if it is malformed or lists a path outside the tree. */
export function parseIndex(bytes: Uint8Array, source: string): TreeIndex {
  const { files } = parseDocument(bytes, 'tree-index', source);
  if (typeof files !== 'object' || files === null) throw damaged(source, 'lists no files');
  const entries = Object.entries(files).map(([path, ref]) => [path, parseRef(ref, source)] as const);
  if (!entries.every(([path]) => isTreePath(path))) throw damaged(source, 'lists a path outside the tree');
  return new Map(entries);
}

function parseDocument(bytes: Uint8Array, kind: string, source: string): Readonly<Record<string, unknown>> {
  let document: Readonly<Record<string, unknown>> | null;
  try {
    document = parseJson(bytes, { maxBytes: LIMITS.storedFileBytes, maxDepth: 4, source }) as typeof document;
  } catch {
    throw damaged(source, 'is not valid JSON');
  }
  if (document?.['kind'] === kind && document['schemaVersion'] === 1) return document;
  throw damaged(source, `is not a ${kind} of schema version 1`);
}

function parseRef(value: unknown, source: string): ObjectRef {
  const { sequence, sha512, size } = (value ?? {}) as Partial<ObjectRef>;
  if (count(sequence) && isSha512Hex(sha512) && count(size) && size <= LIMITS.storedFileBytes)
    return { sequence, sha512, size };
  throw damaged(source, 'has a malformed reference to an object');
}

/** Creates HS-1823. `problem` completes a sentence whose subject is `source`. */
export function damaged(source: string, problem: string): HyperSyncError {
  return new HyperSyncError(codes.bucketTreeDamaged, `${source} ${problem}.`);
}
