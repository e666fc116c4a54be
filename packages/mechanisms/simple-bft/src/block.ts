import type { Epoch, Member } from '@hypersync/interface';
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

/**
 * A block (Chan and Pass 2023, section 2). The paper's chain contains a dummy block for every skipped height. Here a
 * block refers to its parent by height and hash, and every height in between must have a notarized dummy block.
 */
export interface Block {
  readonly height: number;
  readonly parentHeight: number;
  readonly parentHash: Uint8Array;
  readonly bundles: readonly SignedBatch[];
  /** The bytes that `hash` covers. They commit to the bundles by ID. */
  readonly header: Uint8Array;
  readonly hash: Uint8Array;
  readonly key: string;
  readonly size: number;
}

/** The height and hash of the last block of a chain. */
export interface Tip {
  readonly height: number;
  readonly hash: Uint8Array;
  readonly key: string;
}

const PAYLOAD_TAG = 0x50;
/** Maximum number of bundles in a block. Each holds up to `MAX_OPERATIONS` operations. */
export const MAX_BUNDLES = 1024;
/** The bytes reserved for a block's header in a size limit. */
export const HEADER_BYTES = 128;

/** Builds a block on `parent`, and computes its header and hash. */
export function makeBlock(
  height: number,
  parent: Pick<Tip, 'height' | 'hash'>,
  bundles: readonly SignedBatch[],
): Block {
  const payload = hashList(
    PAYLOAD_TAG,
    bundles.map(({ id }) => id),
  );
  const header = new ByteWriter(80).varint(height).varint(parent.height).raw(parent.hash).raw(payload).finish();
  const hash = sha256(header);
  return {
    height,
    parentHeight: parent.height,
    parentHash: parent.hash,
    bundles,
    header,
    hash,
    key: hashKey(hash),
    size: bundles.reduce((sum, bundle) => sum + bundle.size, header.length),
  };
}

/** Decodes a block header, or returns null if it is malformed. */
export function readHeader(bytes: Uint8Array): {
  readonly height: number;
  readonly parentKey: string;
  readonly covers: (bundleIds: readonly Uint8Array[]) => boolean;
} | null {
  const reader = new ByteReader(bytes);
  const height = reader.varint();
  reader.varint();
  const parentKey = hashKey(reader.raw(32));
  const payload = hashKey(reader.raw(32));
  if (!reader.done()) return null;
  return { height, parentKey, covers: (ids) => hashKey(hashList(PAYLOAD_TAG, ids)) === payload };
}

/** Returns the genesis block, which binds the chain to this epoch and member list. */
export function genesisTip(epoch: Epoch, members: readonly Member[]): Tip {
  const writer = new ByteWriter(256).string('simplex-genesis').varint(epoch);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  const hash = sha256(writer.finish());
  return { height: 0, hash, key: hashKey(hash) };
}

/** Returns the domain-separation string for signatures on this chain. */
export const domainOf = (genesis: Tip): string => `simplex/1/${genesis.key.slice(0, 32)}`;

export function tipOf(block: Block): Tip {
  return { height: block.height, hash: block.hash, key: block.key };
}

export function writeBlock(writer: ByteWriter, block: Block): void {
  writer.varint(block.height).varint(block.parentHeight).raw(block.parentHash).list(block.bundles, writeSignedBatch);
}

/** Reads a block within `limits`. Its hash is recomputed instead of being read from the wire. */
export function readBlock(reader: ByteReader, limits: SignedBatchLimits): Block {
  const height = reader.varint();
  const parentHeight = reader.varint();
  const hash = reader.raw(32);
  const bundles = reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits));
  if (parentHeight >= height) reader.fail();
  return makeBlock(height, { height: parentHeight, hash: reader.ok ? hash : new Uint8Array(32) }, bundles);
}
