import { bytesEqual, codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import { requireConditionalWrites } from '../open-store.ts';
import type { ListedObject, ObjectStore } from '../store.ts';
import { HEAD_KEY, headBytes, indexBytes, isTreePath, keyOf, sequenceIn } from './format.ts';
import type { ObjectRef, TreeIndex } from './format.ts';
import { inParallel } from './parallel.ts';
import { findVersion, isDamage, readObject, readVersion, type TreeVersion } from './read.ts';

/** A file to upload. It is read only when its turn comes, so that a large tree need not fit in memory. */
export interface FileSource {
  readonly path: string;
  read(): Uint8Array | Promise<Uint8Array>;
}

/** The files that one commit writes, and the paths that it removes. */
export interface TreeChange {
  readonly write: readonly FileSource[];
  readonly remove?: readonly string[];
  /** Called before each write to the bucket. Tests use it to inject crashes. */
  readonly onStep?: ((step: string) => void) | undefined;
}

/**
 * Applies a change to the version `base`, completely or not at all. It uploads the files and the new index, which
 * nothing references yet, and then replaces the head by compare-and-swap. A rerun skips the objects that it finds.
 * @throws HS-1824 if `base` is no longer current.
 */
export async function commitChange(store: ObjectStore, base: TreeVersion, change: TreeChange): Promise<void> {
  const sequence = base.index.sequence + 1;
  const files = new Map(base.files);
  for (const path of change.remove ?? []) files.delete(path);
  const present = new Map((await store.list(`objects/${sequence}/`)).map(({ key, size }) => [key, size]));
  await inParallel(change.write, async (file) => {
    const { bytes, ref } = await load(file, sequence);
    files.set(file.path, ref);
    if (present.get(keyOf(ref)) === ref.size) return;
    change.onStep?.(`upload ${file.path}`);
    await store.put(keyOf(ref), bytes);
  });
  await swapHead(store, base.etag, sequence, files, change.onStep);
}

/**
 * Stores a whole tree, and returns its index. Existing objects are kept only if their content is intact, so this also
 * repairs a damaged tree.
 * @param options.replace Whether the bucket may already hold a different tree.
 * @throws HS-1826 if it does and `replace` is false, or HS-1824 if another writer commits first.
 */
export async function storeTree(
  store: ObjectStore,
  sources: readonly FileSource[],
  options: { readonly replace: boolean; readonly onStep?: TreeChange['onStep'] },
): Promise<TreeIndex> {
  await requireConditionalWrites(store);
  const head = await store.get(HEAD_KEY, LIMITS.storedHeadBytes);
  const base = head === null ? null : await findVersion(store).catch(fallbackIf(isDamage, null));
  if (head !== null && !options.replace && !(base !== null && (await hasSameFiles(base.files, sources))))
    throw new HyperSyncError(codes.storedTreeExists, `${store.location} already holds a different tree.`);
  const present = new Set((await store.list('objects/')).map(({ key }) => key));
  // A damaged head has no sequence number. Pruning stays safe with any number above those in use.
  const last = head === null ? 0 : (base?.index.sequence ?? highestSequence(present));
  const files = new Map<string, ObjectRef>();
  await inParallel(sources, async (file) => {
    const { bytes, ref } = await load(file, last + 1);
    const before = base?.files.get(file.path);
    const kept = before?.sha512 === ref.sha512 ? before : ref;
    const isIntact =
      present.has(keyOf(kept)) && (await readObject(store, kept, file.path).catch(fallbackIf(isDamage, null))) !== null;
    files.set(file.path, isIntact ? kept : ref);
    if (isIntact) return;
    options.onStep?.(`upload ${file.path}`);
    await store.put(keyOf(ref), bytes);
  });
  await swapHead(store, base?.etag ?? head?.etag ?? null, last + 1, files, options.onStep);
  return files;
}

/**
 * Lists the objects that no present or future version can reference. This needs neither a lock nor a clock: a later
 * commit references only objects of the current version and objects with a higher sequence number.
 */
export async function findGarbage(store: ObjectStore): Promise<readonly ListedObject[]> {
  const { index, files } = await readVersion(store);
  const referenced = new Set([index, ...files.values()].map(keyOf));
  const objects = await store.list('objects/');
  return objects.filter(({ key }) => (sequenceIn(key) ?? Infinity) <= index.sequence && !referenced.has(key));
}

/** Creates HS-1824, for a commit that lost the race for the head. */
export function conflict(store: ObjectStore): HyperSyncError {
  return new HyperSyncError(codes.storedTreeConflict, `Another writer changed ${store.location} first.`);
}

async function swapHead(
  store: ObjectStore,
  etag: string | null,
  sequence: number,
  files: TreeIndex,
  onStep: TreeChange['onStep'],
): Promise<void> {
  const { bytes, ref } = await load({ path: 'index', read: () => indexBytes(files) }, sequence);
  onStep?.('upload the index');
  await store.put(keyOf(ref), bytes);
  onStep?.('swap the head');
  const head = headBytes(ref);
  if (await store.put(HEAD_KEY, head, etag === null ? { absent: true } : { etag })) return;
  // The write may have succeeded in an attempt whose response was lost.
  const found = await store.get(HEAD_KEY, LIMITS.storedHeadBytes);
  if (found === null || !bytesEqual(found.bytes, head)) throw conflict(store);
}

/** Reads a file, and refuses one that readers of the index would reject. */
async function load(file: FileSource, sequence: number): Promise<{ bytes: Uint8Array; ref: ObjectRef }> {
  if (!isTreePath(file.path)) {
    throw new HyperSyncError(codes.treeInconsistent, `${JSON.stringify(file.path)} is not a file of a tree.`, {
      hint: 'Remove the file from the tree, and run the command again.',
    });
  }
  const bytes = await file.read();
  if (bytes.length > LIMITS.storedFileBytes)
    throw new HyperSyncError(codes.limitExceeded, `${file.path} has more than ${LIMITS.storedFileBytes} bytes.`);
  return { bytes, ref: { sequence, sha512: sha512Hex(bytes), size: bytes.length } };
}

async function hasSameFiles(files: TreeIndex, sources: readonly FileSource[]): Promise<boolean> {
  for (const file of sources) if (files.get(file.path)?.sha512 !== sha512Hex(await file.read())) return false;
  return files.size === sources.length;
}

function highestSequence(keys: ReadonlySet<string>): number {
  return keys.values().reduce((highest, key) => Math.max(highest, sequenceIn(key) ?? 0), 0);
}
