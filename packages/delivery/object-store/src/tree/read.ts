import { codes, HyperSyncError, isHyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import type { ObjectStore } from '../store.ts';
import { damaged, HEAD_KEY, keyOf, parseHead, parseIndex, type ObjectRef, type TreeIndex } from './format.ts';

/** One commit of a tree. */
export interface TreeVersion {
  /** The ETag of the head, which is the condition of the next commit. */
  readonly etag: string;
  /** The object that holds `files`. Its sequence number is that of the commit. */
  readonly index: ObjectRef;
  readonly files: TreeIndex;
  /** Whether the bucket keeps deleted objects as older versions. */
  readonly isVersioned?: boolean;
}

/**
 * Reads the current version of a tree, or returns null if the bucket holds no tree.
 * @param known A version that the caller has read before. If it is still current, it is returned after one request.
 * @throws HS-1823 if the head or the index is damaged.
 */
export async function findVersion(store: ObjectStore, known?: TreeVersion): Promise<TreeVersion | null> {
  let failed: { readonly etag: string; readonly error: unknown } | undefined;
  for (;;) {
    const head = await store.get(HEAD_KEY, LIMITS.storedHeadBytes);
    if (head === null) return null;
    const { etag } = head;
    const index = parseHead(head.bytes, `${store.location}/${HEAD_KEY}`);
    // The index is compared too, because all versions have the same empty ETag if a proxy drops that header.
    if (etag === known?.etag && index.sha512 === known.index.sha512) return known;
    if (etag === failed?.etag) throw failed.error;
    try {
      const files = parseIndex(await readObject(store, index, 'the index'), `The index of ${store.location}`);
      return { etag, index, files, isVersioned: head.isVersioned === true };
    } catch (error) {
      // The index may have been replaced and pruned since the head was read.
      if (!isDamage(error)) throw error;
      failed = { etag, error };
    }
  }
}

/**
 * Like {@link findVersion}, for a tree that must exist.
 * @throws HS-1825 if it does not.
 */
export async function readVersion(store: ObjectStore, known?: TreeVersion): Promise<TreeVersion> {
  const version = await findVersion(store, known);
  if (version === null) throw new HyperSyncError(codes.storedTreeMissing, `${store.location} holds no registry tree.`);
  return version;
}

/**
 * Downloads an object and checks its digest.
 * @throws HS-1823 if it is missing or does not match.
 */
export async function readObject(store: ObjectStore, ref: ObjectRef, name: string): Promise<Uint8Array> {
  const source = `The object of ${name} in ${store.location}`;
  const object = await store.get(keyOf(ref), ref.size).catch((thrown: unknown) => {
    throw isHyperSyncError(thrown) && thrown.code === codes.limitExceeded ? damaged(source, 'is too large') : thrown;
  });
  if (object === null) throw damaged(source, 'is missing');
  if (sha512Hex(object.bytes) !== ref.sha512) throw damaged(source, 'does not match its SHA-512');
  return object.bytes;
}

/** Whether an error reports a missing or changed object, as opposed to a failed request. */
export function isDamage(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && thrown.code === codes.bucketTreeDamaged;
}
