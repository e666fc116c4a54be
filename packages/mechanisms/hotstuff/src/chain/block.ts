import type { Epoch, Member, NodeId } from '@hypersync/interface';
import {
  ByteWriter,
  hashKey,
  hashList,
  readSignedBatch,
  sha256,
  writeSignedBatch,
  type SignedBatch,
  type SignedBatchLimits,
  type ByteReader,
  type WeightTable,
} from '@hypersync/consensus-kit';
import { makeQc, readQc, writeQc, type QuorumCertificate } from './certificate.ts';

/**
 * A round's block. It extends the block that its QC certifies (the paper's `justify`). It lists its payload by bundle
 * ID, because bundles are broadcast separately as soon as they are created.
 */
export interface Block {
  readonly round: number;
  /** Number of ancestors, including the genesis block. */
  readonly height: number;
  readonly author: NodeId;
  /** The QC of the parent. */
  readonly qc: QuorumCertificate;
  readonly bundleIds: readonly Uint8Array[];
  /** `bundleIds` as hex strings. */
  readonly bundleKeys: readonly string[];
  /** Proofs of misbehavior, each a pair of signed statements. Once they are committed, the culprits no longer lead. */
  readonly evidence: readonly Uint8Array[];
  /** The bytes that `id` covers. They include the QC's round and block but not its signatures, which can vary. */
  readonly header: Uint8Array;
  readonly id: Uint8Array;
  readonly key: string;
}

/** A block with its bundles, in the order of `bundleIds`. */
export interface FullBlock {
  readonly block: Block;
  readonly bundles: readonly SignedBatch[];
}

/** Identifies the last block of a chain. */
export interface Tip {
  readonly round: number;
  readonly height: number;
  readonly id: Uint8Array;
  readonly key: string;
}

/** The context needed to decode blocks. */
export interface Shape {
  readonly table: WeightTable;
  readonly genesis: Tip;
  readonly limits: SignedBatchLimits;
}

const PAYLOAD_TAG = 0x50;
const EVIDENCE_TAG = 0x45;
/** Maximum number of proofs in a block, and maximum size of one, which fits two signatures of any supported scheme. */
export const MAX_EVIDENCE = 4;
const MAX_EVIDENCE_BYTES = 17 * 1024;
/** Maximum number of bundles in a block. Each holds up to `MAX_OPERATIONS` operations. */
export const MAX_BUNDLES = 1024;

/** The fields from which a block's header and ID are computed. */
export interface BlockParts {
  readonly round: number;
  readonly height: number;
  readonly author: NodeId;
  readonly qc: QuorumCertificate;
  readonly bundleIds: readonly Uint8Array[];
  readonly evidence: readonly Uint8Array[];
}

/** Builds a block, and computes its header and ID. */
export function makeBlock(parts: BlockParts): Block {
  const { round, height, author, qc, bundleIds, evidence } = parts;
  const header = new ByteWriter(160).varint(round).varint(height).string(author).varint(qc.round).raw(qc.id);
  header.raw(hashList(PAYLOAD_TAG, bundleIds)).raw(hashList(EVIDENCE_TAG, evidence.map(sha256)));
  const bytes = header.finish();
  const id = sha256(bytes);
  const bundleKeys = bundleIds.map(hashKey);
  return { round, height, author, qc, bundleIds, bundleKeys, evidence, header: bytes, id, key: hashKey(id) };
}

/** Decodes the header fields that commit proofs need, or returns null if the header is malformed. */
export function readHeader(reader: ByteReader): {
  readonly round: number;
  readonly parentKey: string;
  readonly covers: (bundleIds: readonly Uint8Array[]) => boolean;
} | null {
  const round = reader.varint();
  reader.varint(); // height
  reader.string(64); // author
  reader.varint(); // round of the parent
  const parentKey = hashKey(reader.raw(32));
  const payload = hashKey(reader.raw(32));
  reader.raw(32); // evidence
  if (!reader.done()) return null;
  return { round, parentKey, covers: (ids) => hashKey(hashList(PAYLOAD_TAG, ids)) === payload };
}

/** Returns the genesis block, which binds the chain to this epoch, member list and commit rule. */
export function genesisTip(epoch: Epoch, members: readonly Member[], chainLength: number): Tip {
  const writer = new ByteWriter(256).string('hotstuff-genesis').varint(epoch).varint(chainLength);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  const id = sha256(writer.finish());
  return { round: 0, height: 0, id, key: hashKey(id) };
}

/** Returns the domain-separation string for signatures on this chain. */
export const domainOf = (genesis: Tip): string => `hotstuff/1/${genesis.key.slice(0, 32)}`;

/** Returns the QC of the genesis block, which has no votes. */
export function genesisQc(genesis: Tip): QuorumCertificate {
  return makeQc({ round: 0, id: genesis.id, parentRound: 0, lockRound: 0 }, new Map());
}

export function tipOf({ round, height, id, key }: Block): Tip {
  return { round, height, id, key };
}

export function payloadBytes(bundles: readonly SignedBatch[]): number {
  return bundles.reduce((sum, bundle) => sum + bundle.size, 0);
}

export function writeBlock(writer: ByteWriter, block: Block, table: WeightTable): void {
  writer.varint(block.round).varint(block.height).varint(table.ids.indexOf(block.author));
  writeQc(writer, block.qc, table);
  writer.list(block.bundleIds, (w, id) => void w.raw(id)).list(block.evidence, (w, proof) => void w.bytes(proof));
}

/** Reads a block. Its ID is recomputed instead of being read from the wire. Signatures are not verified here. */
export function readBlock(reader: ByteReader, { table, genesis }: Shape): Block {
  const [round, height, place] = [reader.varint(), reader.varint(), reader.varint()];
  const qc = readQc(reader, table, genesis.id);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const evidence = reader.list(MAX_EVIDENCE, (r) => r.bytes(MAX_EVIDENCE_BYTES));
  const author = table.ids[place];
  if (author === undefined || round <= qc.round || height < 1) reader.fail();
  const parts = { round, height, author: author ?? '', qc, bundleIds, evidence };
  const block = makeBlock(reader.ok ? parts : { ...parts, qc: genesisQc(genesis), bundleIds: [] });
  if (new Set(block.bundleKeys).size < bundleIds.length) reader.fail();
  return block;
}

export function writeFullBlock(writer: ByteWriter, { block, bundles }: FullBlock, table: WeightTable): void {
  writeBlock(writer, block, table);
  writer.list(bundles, writeSignedBatch);
}

/** Reads a block and its bundles. Fails unless the bundles are those that the block lists. */
export function readFullBlock(reader: ByteReader, shape: Shape): FullBlock {
  const block = readBlock(reader, shape);
  const bundles = reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, shape.limits));
  const named = block.bundleKeys;
  if (bundles.length !== named.length || bundles.some(({ key }, i) => key !== named[i])) reader.fail();
  return { block, bundles };
}
