import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { readSignatures, sortSignatures, writeSignatures, type SignedBy } from '@hypersync/consensus-kit/replica';

/**
 * `notarize` votes for a block. `dummy` votes to skip the height after a timeout. `finalize` states that the voter saw
 * the block notarized and will never vote for the dummy block at its height.
 */
export type VoteKind = 'notarize' | 'dummy' | 'finalize';

/** A vote at one height, without its voter and signature. */
export interface Vote {
  readonly kind: VoteKind;
  readonly height: number;
  /** The block's hash; empty for a dummy vote. */
  readonly hash: Uint8Array;
}

/** One vote signed by over 2/3 of the weight: a notarization or a finalization. */
export interface Certificate extends Vote {
  readonly key: string;
  readonly signatures: readonly SignedBy[];
}

const KINDS: readonly VoteKind[] = ['notarize', 'dummy', 'finalize'];
const VOTE_TAG = 0x56;
const PROPOSAL_TAG = 0x4c;
/** Maximum size of a signature, in bytes. It fits every supported scheme. */
export const MAX_SIGNATURE = 8192;
/** The hash in a vote for the dummy block. */
export const NO_HASH = new Uint8Array(0);

export function writeVote(writer: ByteWriter, vote: Vote): void {
  writer.u8(KINDS.indexOf(vote.kind)).varint(vote.height);
  if (vote.kind !== 'dummy') writer.raw(vote.hash);
}

/** Reads a vote. An unknown kind or a height of 0 fails the reader. */
export function readVote(reader: ByteReader): Vote {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  const height = reader.varint();
  if (height < 1) reader.fail();
  return { kind: kind ?? 'dummy', height, hash: kind === 'dummy' ? NO_HASH : reader.raw(32) };
}

/** Returns the payload that a voter signs. The authenticator adds the domain and the epoch. */
export function voteStatement(vote: Vote): Uint8Array {
  const writer = new ByteWriter(48).u8(VOTE_TAG);
  writeVote(writer, vote);
  return writer.finish();
}

/** Returns the payload that a leader signs to propose a block. */
export function proposalStatement(height: number, hash: Uint8Array): Uint8Array {
  return new ByteWriter(48).u8(PROPOSAL_TAG).varint(height).raw(hash).finish();
}

/** Decodes a vote or proposal statement, or returns null if the payload is neither. */
export function readStatement(
  payload: Uint8Array,
): (Vote & { readonly proposal: false }) | { readonly proposal: true; height: number; hash: Uint8Array } | null {
  const reader = new ByteReader(payload);
  const tag = reader.u8();
  if (tag === VOTE_TAG) {
    const vote = readVote(reader);
    return reader.done() ? { ...vote, proposal: false } : null;
  }
  if (tag !== PROPOSAL_TAG) return null;
  const statement = { proposal: true as const, height: reader.varint(), hash: reader.raw(32) };
  return reader.done() ? statement : null;
}

/** Builds a certificate from a quorum's signatures. */
export function makeCertificate(vote: Vote, signatures: ReadonlyMap<NodeId, Uint8Array>): Certificate {
  return {
    kind: vote.kind,
    height: vote.height,
    hash: vote.hash,
    key: hashKey(vote.hash),
    signatures: sortSignatures(signatures),
  };
}

/** Returns the signed statements to verify in a certificate. */
export function certificateStatements(certificate: Certificate): Signed[] {
  const payload = voteStatement(certificate);
  return certificate.signatures.map(({ signer, signature }) => ({ signer, payload, signature }));
}

export function writeCertificate(writer: ByteWriter, certificate: Certificate, table: WeightTable): void {
  writeVote(writer, certificate);
  writeSignatures(writer, certificate.signatures, table);
}

/** Reads a certificate. Fails on unknown or repeated signers or insufficient weight, but does not verify signatures. */
export function readCertificate(reader: ByteReader, table: WeightTable): Certificate {
  const vote = readVote(reader);
  const signatures = readSignatures(reader, table);
  if (!table.hasByzantineQuorum(signatures.keys())) reader.fail();
  return makeCertificate(vote, signatures);
}
