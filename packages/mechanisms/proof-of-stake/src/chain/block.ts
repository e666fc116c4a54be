import type { Epoch, Member, NodeId } from '@hypersync/interface';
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
  type WeightTable,
} from '@hypersync/consensus-kit';
import { MAX_SIGNATURE, readAttestation, writeAttestation, type Attestation } from './attestation.ts';
import { readEvidence, writeEvidence, type Evidence } from '../slashing/offences.ts';
import { MAX_REQUESTS, readRequest, writeRequest, type Request } from './registry.ts';

/** What the decoders need to know: the members, the size limits, and whether a status announces the staking epoch. */
export interface Shape {
  readonly table: WeightTable;
  readonly limits: SignedBatchLimits;
  readonly hasEpochInStatus?: boolean;
}

/** The block of one slot. */
export interface Block {
  readonly slot: number;
  readonly proposer: NodeId;
  readonly parentRoot: Uint8Array;
  readonly bundles: readonly SignedBatch[];
  readonly attestations: readonly Attestation[];
  readonly evidence: readonly Evidence[];
  /** Exit and activation requests. */
  readonly requests: readonly Request[];
  /** The bytes that `root` covers. They commit to the bundles, attestations, evidence and requests by hash. */
  readonly header: Uint8Array;
  readonly root: Uint8Array;
  readonly key: string;
  readonly parentKey: string;
  readonly size: number;
}

export interface SignedBlock {
  readonly block: Block;
  readonly signature: Uint8Array;
}

type Body = Pick<Block, 'slot' | 'proposer' | 'parentRoot' | 'bundles' | 'attestations' | 'evidence' | 'requests'>;

const PAYLOAD_TAG = 0x50;
/** Maximum number of bundles in a block. Each holds up to `MAX_OPERATIONS` operations. */
export const MAX_BUNDLES = 1024;
/** Maximum number of proofs of misbehavior in a block. */
export const MAX_EVIDENCE = 16;

/** Returns the maximum number of attestations in a block: two staking epochs' worth. */
export function maxAttestations(table: WeightTable): number {
  return 2 * table.size;
}

/** Builds a block, and computes its header and root. */
export function makeBlock(body: Body, table: WeightTable): Block {
  const votes = new ByteWriter(256);
  votes.list(body.attestations, (w, attestation) => writeAttestation(w, attestation, table));
  votes.list(body.evidence, writeEvidence);
  votes.list(body.requests, writeRequest);
  const votesBytes = votes.finish();
  const payload = hashList(
    PAYLOAD_TAG,
    body.bundles.map(({ id }) => id),
  );
  const header = new ByteWriter(160)
    .varint(body.slot)
    .string(body.proposer)
    .raw(body.parentRoot)
    .raw(payload)
    .raw(sha256(votesBytes))
    .finish();
  const root = sha256(header);
  return {
    ...body,
    header,
    root,
    key: hashKey(root),
    parentKey: hashKey(body.parentRoot),
    size: body.bundles.reduce((sum, bundle) => sum + bundle.size, header.length + votesBytes.length),
  };
}

/** Decodes a block header, or returns null if it is malformed. */
export function readHeader(bytes: Uint8Array): {
  readonly slot: number;
  readonly parentKey: string;
  readonly covers: (bundleIds: readonly Uint8Array[]) => boolean;
} | null {
  const reader = new ByteReader(bytes);
  const slot = reader.varint();
  reader.string(64);
  const parentKey = hashKey(reader.raw(32));
  const payload = hashKey(reader.raw(32));
  reader.raw(32);
  if (!reader.done()) return null;
  return { slot, parentKey, covers: (ids) => hashKey(hashList(PAYLOAD_TAG, ids)) === payload };
}

/** Returns the genesis root, which binds the chain to the cluster's epoch, members and stakes. */
export function genesisRoot(epoch: Epoch, members: readonly Member[]): Uint8Array {
  const writer = new ByteWriter(256).string('gasper-genesis').varint(epoch);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  return sha256(writer.finish());
}

/** Returns the domain-separation string for signatures on this chain. */
export const domainOf = (root: Uint8Array): string => `gasper/1/${hashKey(root).slice(0, 32)}`;

export function writeSignedBlock(writer: ByteWriter, { block, signature }: SignedBlock, table: WeightTable): void {
  writer.varint(block.slot).string(block.proposer).raw(block.parentRoot).list(block.bundles, writeSignedBatch);
  writer.list(block.attestations, (w, attestation) => writeAttestation(w, attestation, table));
  writer.list(block.evidence, writeEvidence).list(block.requests, writeRequest).bytes(signature);
}

/**
 * Reads a block within `limits`. Its hashes are recomputed instead of being read from the wire. Signatures are not
 * verified here.
 */
export function readSignedBlock(reader: ByteReader, { table, limits }: Shape): SignedBlock {
  const slot = reader.varint();
  const proposer = reader.string(64);
  const parent = reader.raw(32);
  const bundles = reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits));
  const attestations = reader.list(maxAttestations(table), (r) => readAttestation(r, table));
  const evidence = reader.list(MAX_EVIDENCE, (r) => readEvidence(r)).filter((item) => item !== null);
  const requests = reader.list(MAX_REQUESTS, (r) => readRequest(r, table));
  const signature = reader.bytes(MAX_SIGNATURE);
  if (!table.has(proposer)) reader.fail();
  const parentRoot = reader.ok ? parent : new Uint8Array(32);
  const attested = reader.ok ? attestations : [];
  return {
    block: makeBlock({ slot, proposer, parentRoot, bundles, attestations: attested, evidence, requests }, table),
    signature,
  };
}
