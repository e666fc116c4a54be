import {
  ByteReader,
  ByteWriter,
  hashKey,
  hashList,
  readSignedBatch,
  sha256,
  writeSignedBatch,
  type SignedBatch,
  type SignedBatchLimits,
} from '@hypersync/consensus-kit';

/** The requests ordered at one sequence number. Each request is a signed bundle of client operations. May be empty. */
export interface Batch {
  readonly bundles: readonly SignedBatch[];
  /** Hash of the request IDs, which are themselves content hashes. */
  readonly digest: Uint8Array;
  readonly key: string;
  readonly size: number;
}

const BATCH_TAG = 0x50;
/** Maximum number of requests in a batch. */
export const MAX_REQUESTS = 1024;

/** Digest of the null request, which executes as a no-op (OSDI 1999, section 4.4). */
export const NULL_DIGEST = new Uint8Array(32);
export const NULL_KEY = hashKey(NULL_DIGEST);
export const NULL_BATCH: Batch = { bundles: [], digest: NULL_DIGEST, key: NULL_KEY, size: 0 };

/** Returns the digest of a batch with these request IDs. */
export function digestOfIds(ids: readonly Uint8Array[]): Uint8Array {
  return ids.length === 0 ? NULL_DIGEST : hashList(BATCH_TAG, ids);
}

/** Builds a batch. Without requests, it is the null request. */
export function makeBatch(bundles: readonly SignedBatch[]): Batch {
  if (bundles.length === 0) return NULL_BATCH;
  const digest = digestOfIds(bundles.map(({ id }) => id));
  return { bundles, digest, key: hashKey(digest), size: bundles.reduce((sum, { size }) => sum + size, 0) };
}

export function writeBatch(writer: ByteWriter, batch: Batch): void {
  writer.list(batch.bundles, writeSignedBatch);
}

/** Reads a batch of at most `maxBytes`. The digest is recomputed instead of being read from the wire. */
export function readBatch(reader: ByteReader, limits: SignedBatchLimits, maxBytes: number): Batch {
  let remaining = maxBytes;
  const bundles = reader.list(MAX_REQUESTS, (r) => {
    const bundle = readSignedBatch(r, limits);
    remaining -= bundle.size;
    if (remaining < 0) r.fail();
    return bundle;
  });
  return makeBatch(bundles);
}

/** Extends the log's hash chain by one batch. Checkpoints certify this chain. */
export function extendChain(chain: Uint8Array, digest: Uint8Array): Uint8Array {
  return sha256(new ByteWriter(64).raw(chain).raw(digest).finish());
}
