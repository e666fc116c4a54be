/**
 * @file The format of a checkpoint. Its descriptor names a head blob by hash, and the head names all other blobs by
 * hash. A node that trusts a descriptor can therefore verify each blob separately, from any source.
 */
import { AbiReader, AbiWriter } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { BlobRef } from './blob-store.ts';

/** The largest blob that a node accepts from a peer. */
export const MAX_BLOB_BYTES = 64 * 1024 * 1024;

/**
 * The descriptor of the application state after the decision at a position. It is all that a mechanism sees of a
 * snapshot. All members take checkpoints at the same positions, with the same result.
 */
export interface Checkpoint extends LogPosition {
  readonly head: BlobRef;
}

/** The content of a checkpoint's head blob. */
export interface Head {
  /** The encoded deduplication table. */
  readonly dedup: Uint8Array;
  /** The part of the machine's state that is not in `blobs`. */
  readonly meta: Uint8Array;
  readonly blobs: readonly BlobRef[];
}

/** Encodes the descriptor of a checkpoint. */
export function encodeCheckpoint({ epoch, index, head }: Checkpoint): Uint8Array {
  const writer = new AbiWriter(128, 128);
  writer.uint(epoch);
  writer.uint(index);
  writeRef(writer, head);
  return writer.written().slice();
}

/**
 * Decodes the descriptor of a checkpoint.
 * @throws RangeError if it is malformed.
 */
export function decodeCheckpoint(bytes: Uint8Array): Checkpoint {
  const reader = new AbiReader(bytes, false);
  const checkpoint = { epoch: reader.uint(), index: reader.uint(), head: readRef(reader) };
  reader.end();
  return checkpoint;
}

/** Whether two descriptors name the same position and content. */
export function isSameCheckpoint(a: Checkpoint | null, b: Checkpoint): boolean {
  return a?.epoch === b.epoch && a.index === b.index && a.head.hash === b.head.hash;
}

/** Encodes the content of a head blob. */
export function encodeHead({ dedup, meta, blobs }: Head): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, dedup.length + meta.length + 40 * blobs.length + 64);
  writer.bytes(dedup);
  writer.bytes(meta);
  writer.list(blobs, (ref) => writeRef(writer, ref));
  return writer.written();
}

/** Decodes a head blob whose hash has been verified. */
export function decodeHead(bytes: Uint8Array): Head {
  const reader = new AbiReader(bytes, false);
  const head = { dedup: reader.bytes(), meta: reader.bytes(), blobs: reader.list(() => readRef(reader)) };
  reader.end();
  return head;
}

function writeRef(writer: AbiWriter, { hash, size }: BlobRef): void {
  writer.bytes(Buffer.from(hash, 'hex'));
  writer.uint(size);
}

function readRef(reader: AbiReader): BlobRef {
  const hash = Buffer.from(reader.bytes()).toString('hex');
  const size = reader.uint();
  if (hash.length !== 64 || size === 0 || size > MAX_BLOB_BYTES) throw new RangeError('invalid reference to a blob');
  return { hash, size };
}
