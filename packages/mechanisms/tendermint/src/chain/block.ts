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

/** A block header. The block's ID is its hash. */
export interface Header {
  readonly height: number;
  /** ID of the previous block, or the genesis ID at height 1. */
  readonly parent: Uint8Array;
  /** Microseconds since the Unix epoch if the proposer has a clock. It always exceeds the parent's time. */
  readonly time: number;
  /** Hash of this height's validator set. `nextValidatorsHash` is that of the next height. */
  readonly validatorsHash: Uint8Array;
  readonly nextValidatorsHash: Uint8Array;
  /** Hash of the bundle IDs. */
  readonly payloadHash: Uint8Array;
  /** Hash of the evidence list. */
  readonly evidenceHash: Uint8Array;
}

/**
 * A block that lists its bundles by ID only. Proposals carry this form, because origins broadcast their own bundles.
 */
export interface Outline {
  readonly header: Header;
  /** The paper's id(v). */
  readonly id: Uint8Array;
  readonly key: string;
  readonly bundleIds: readonly Uint8Array[];
  /** Encoded proofs of misbehavior. Once decided, they remove the offender from the next period's validator set. */
  readonly evidence: readonly Uint8Array[];
}

/** The value decided at a height. */
export interface Block extends Outline {
  readonly bundles: readonly SignedBatch[];
  /** Encoded size in bytes. */
  readonly size: number;
}

const PAYLOAD_TAG = 0x50;
const EVIDENCE_TAG = 0x45;
/** Maximum number of bundles in a block. Each holds up to `MAX_OPERATIONS` operations. */
export const MAX_BUNDLES = 1024;
/** Maximum number of proofs in a block. */
export const MAX_EVIDENCE = 16;
export const MAX_EVIDENCE_BYTES = 65_536;
/** Maximum size of an encoded header, in bytes. */
export const MAX_HEADER = 256;

type HeaderBase = Pick<Header, 'height' | 'parent' | 'time' | 'validatorsHash' | 'nextValidatorsHash'>;

/** Builds an outline, and computes its header and ID. */
export function makeOutline(
  base: HeaderBase,
  bundleIds: readonly Uint8Array[],
  evidence: readonly Uint8Array[],
): Outline {
  const header: Header = {
    ...base,
    payloadHash: payloadHash(bundleIds),
    evidenceHash: hashList(EVIDENCE_TAG, evidence.map(sha256)),
  };
  const id = sha256(encodeHeader(header));
  return { header, id, key: hashKey(id), bundleIds, evidence };
}

/** Builds a block, and computes its header and ID. */
export function makeBlock(base: HeaderBase, bundles: readonly SignedBatch[], evidence: readonly Uint8Array[]): Block {
  const ids = bundles.map(({ id }) => id);
  return withBundles(makeOutline(base, ids, evidence), bundles);
}

function withBundles(outline: Outline, bundles: readonly SignedBatch[]): Block {
  const size =
    bundles.reduce((sum, bundle) => sum + bundle.size, MAX_HEADER) +
    outline.evidence.reduce((sum, proof) => sum + proof.length + 4, 8);
  return { ...outline, bundles, size };
}

/** Builds the full block from an outline, or returns null if a bundle is missing. */
export function fillIn(outline: Outline, find: (key: string) => SignedBatch | undefined): Block | null {
  const bundles = outline.bundleIds.map((id) => find(hashKey(id)));
  return bundles.includes(undefined) ? null : withBundles(outline, bundles as SignedBatch[]);
}

/** Returns the hash with which a header commits to its bundles. */
export function payloadHash(bundleIds: readonly Uint8Array[]): Uint8Array {
  return hashList(PAYLOAD_TAG, bundleIds);
}

function writeHeaderBase(writer: ByteWriter, header: HeaderBase): void {
  const { height, parent, time, validatorsHash, nextValidatorsHash } = header;
  writer.varint(height).raw(parent).varint(time).raw(validatorsHash).raw(nextValidatorsHash);
}

function readHeaderBase(reader: ByteReader): HeaderBase {
  const height = reader.varint();
  if (height < 1) reader.fail();
  const parent = reader.raw(32);
  const time = reader.varint();
  return { height, parent, time, validatorsHash: reader.raw(32), nextValidatorsHash: reader.raw(32) };
}

export function encodeHeader(header: Header): Uint8Array {
  const writer = new ByteWriter(200);
  writeHeaderBase(writer, header);
  return writer.raw(header.payloadHash).raw(header.evidenceHash).finish();
}

/** Returns null unless the bytes are exactly one header. */
export function decodeHeader(bytes: Uint8Array): Header | null {
  const reader = new ByteReader(bytes);
  const header = { ...readHeaderBase(reader), payloadHash: reader.raw(32), evidenceHash: reader.raw(32) };
  return reader.done() ? header : null;
}

export function writeBlock(writer: ByteWriter, block: Block): void {
  writeHeaderBase(writer, block.header);
  writer.list(block.bundles, writeSignedBatch).list(block.evidence, (w, proof) => void w.bytes(proof));
}

export function writeOutline(writer: ByteWriter, { header, bundleIds, evidence }: Outline): void {
  writeHeaderBase(writer, header);
  writer.list(bundleIds, (w, id) => void w.raw(id)).list(evidence, (w, proof) => void w.bytes(proof));
}

/** Reads an outline. Its hashes are recomputed instead of being read from the wire. */
export function readOutline(reader: ByteReader): Outline {
  const base = readHeaderBase(reader);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const evidence = reader.list(MAX_EVIDENCE, (r) => r.bytes(MAX_EVIDENCE_BYTES));
  return reader.ok ? makeOutline(base, bundleIds, evidence) : NOTHING;
}

/** Reads a block within `limits`. Its hashes are recomputed instead of being read from the wire. */
export function readBlock(reader: ByteReader, limits: SignedBatchLimits): Block {
  const base = readHeaderBase(reader);
  const bundles = reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits));
  const evidence = reader.list(MAX_EVIDENCE, (r) => r.bytes(MAX_EVIDENCE_BYTES));
  return reader.ok ? makeBlock(base, bundles, evidence) : NOTHING;
}

/** Placeholders returned after a read failure, which callers discard. */
const BLANK = new Uint8Array(32);
const NOTHING = makeBlock(
  { height: 1, parent: BLANK, time: 0, validatorsHash: BLANK, nextValidatorsHash: BLANK },
  [],
  [],
);

/** Settings that must be equal on all nodes of a chain. The genesis ID commits to them. */
export interface ChainRules {
  /**
   * Number of heights between validator set changes. If evidence is decided at height h, the offender is removed at the
   * first height from h + 2 on that has the form `k * validatorPeriod + 1`.
   */
  readonly validatorPeriod: number;
}

/** Returns the parent ID of height 1, which binds the chain to this epoch, member list and rules. */
export function genesisId(epoch: Epoch, members: readonly Member[], rules: ChainRules): Uint8Array {
  const writer = new ByteWriter(256).string('tendermint-genesis').varint(epoch);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  writer.varint(rules.validatorPeriod);
  return sha256(writer.finish());
}

/** Returns the domain-separation string for signatures on this chain. */
export function domainOf(genesisKey: string): string {
  return `tendermint/1/${genesisKey.slice(0, 32)}`;
}
