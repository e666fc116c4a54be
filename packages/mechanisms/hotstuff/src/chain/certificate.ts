import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, sameBytes, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import {
  readSignatures,
  readSigners,
  sortSignatures,
  writeSignatures,
  type SignedBy,
} from '@hypersync/consensus-kit/replica';

/** A vote for a block in a round. It also attests that the voter has the block and all its ancestors. */
export interface Vote {
  readonly round: number;
  /** The block's ID. */
  readonly id: Uint8Array;
  /** Round of the block's QC. Signing it proves that the voter has seen that QC. */
  readonly parentRound: number;
  /**
   * Three-chain only: the lock that this vote sets, which is the round of the block's grandparent. The voter will vote
   * for no later block whose QC is from a lower round. Signing the lock makes a violation provable ("HotStuff-view" in
   * Sheng et al., CCS 2021). It is 0 in two-chain, where timeouts serve this purpose.
   */
  readonly lockRound: number;
}

/** A quorum certificate (QC): votes for one block from over 2/3 of the weight. The genesis QC has no votes. */
export interface QuorumCertificate extends Vote {
  readonly key: string;
  readonly signatures: readonly SignedBy[];
}

/** One member's signed timeout within a timeout certificate. `highRound` is the round of its highest QC. */
export interface TimeoutShare {
  readonly signer: NodeId;
  readonly highRound: number;
  readonly signature: Uint8Array;
}

/**
 * A timeout certificate (TC): over 2/3 of the weight timed out in a round, and none reported a QC above `highRound`.
 */
export interface TimeoutCertificate {
  readonly round: number;
  readonly shares: readonly TimeoutShare[];
  /** The maximum `highRound` of the shares. */
  readonly highRound: number;
}

/** What a member signs: a vote, a proposal or a timeout. */
export type Statement =
  | ({ readonly kind: 'vote' } & Vote)
  | { readonly kind: 'proposal'; readonly round: number; readonly id: Uint8Array }
  | { readonly kind: 'timeout'; readonly round: number; readonly highRound: number };

/** Maximum size of a signature, in bytes. It fits every supported scheme. */
export const MAX_SIGNATURE = 8192;
const VOTE_TAG = 0x56;
const PROPOSAL_TAG = 0x50;
const TIMEOUT_TAG = 0x54;

/** Returns the payload to sign. The authenticator adds the domain and the epoch. */
export function encodeStatement(statement: Statement): Uint8Array {
  const writer = new ByteWriter(48);
  if (statement.kind === 'timeout') {
    return writer.u8(TIMEOUT_TAG).varint(statement.round).varint(statement.highRound).finish();
  }
  if (statement.kind === 'proposal') {
    return writer.u8(PROPOSAL_TAG).varint(statement.round).raw(statement.id).finish();
  }
  writeVote(writer.u8(VOTE_TAG), statement);
  return writer.finish();
}

export function writeVote(writer: ByteWriter, { round, id, parentRound, lockRound }: Vote): void {
  writer.varint(round).varint(parentRound).varint(lockRound).raw(id);
}

/** Reads a vote. It fails the reader unless the lock precedes the parent and the parent precedes the block. */
export function readVote(reader: ByteReader): Vote {
  const [round, parentRound, lockRound] = [reader.varint(), reader.varint(), reader.varint()];
  if (parentRound > round || (parentRound === round && round > 0)) reader.fail();
  if (lockRound > parentRound || (lockRound === parentRound && parentRound > 0)) reader.fail();
  return { round, parentRound, lockRound, id: reader.raw(32) };
}

export function isSameVote(a: Vote, b: Vote): boolean {
  const isSamePlace = a.round === b.round && a.parentRound === b.parentRound && a.lockRound === b.lockRound;
  return isSamePlace && sameBytes(a.id, b.id);
}

/** Decodes a statement, or returns null if the payload is not one. */
export function decodeStatement(payload: Uint8Array): Statement | null {
  const reader = new ByteReader(payload);
  const tag = reader.u8();
  let statement: Statement | null = null;
  if (tag === VOTE_TAG) statement = { kind: 'vote', ...readVote(reader) };
  else if (tag === TIMEOUT_TAG) {
    statement = { kind: 'timeout', round: reader.varint(), highRound: reader.varint() };
  } else if (tag === PROPOSAL_TAG) statement = { kind: 'proposal', round: reader.varint(), id: reader.raw(32) };
  return reader.done() ? statement : null;
}

export function makeQc(vote: Vote, signatures: ReadonlyMap<NodeId, Uint8Array>): QuorumCertificate {
  return {
    round: vote.round,
    id: vote.id,
    parentRound: vote.parentRound,
    lockRound: vote.lockRound,
    key: hashKey(vote.id),
    signatures: sortSignatures(signatures),
  };
}

export function makeTc(round: number, shares: readonly TimeoutShare[]): TimeoutCertificate {
  const sorted = shares.toSorted((a, b) => (a.signer < b.signer ? -1 : 1));
  return { round, shares: sorted, highRound: Math.max(0, ...shares.map((share) => share.highRound)) };
}

/** Returns the signed votes to verify in a QC. */
export function qcStatements(qc: QuorumCertificate): Signed[] {
  const payload = encodeStatement({ kind: 'vote', ...qc });
  return qc.signatures.map(({ signer, signature }) => ({ signer, payload, signature }));
}

/** Returns the signed timeouts to verify in a TC. */
export function tcStatements({ round, shares }: TimeoutCertificate): Signed[] {
  return shares.map(({ signer, highRound, signature }) => ({
    signer,
    payload: encodeStatement({ kind: 'timeout', round, highRound }),
    signature,
  }));
}

export function writeQc(writer: ByteWriter, qc: QuorumCertificate, table: WeightTable): void {
  writeVote(writer, qc);
  writeSignatures(writer, qc.signatures, table);
}

/**
 * Reads a QC. Fails on unknown or repeated signers or insufficient weight, but does not verify signatures. A QC of
 * round 0 must have the `genesis` ID and no votes.
 */
export function readQc(reader: ByteReader, table: WeightTable, genesis: Uint8Array): QuorumCertificate {
  const vote = readVote(reader);
  const signatures = readSignatures(reader, table);
  if (vote.round === 0) {
    if (signatures.size > 0 || hashKey(vote.id) !== hashKey(genesis)) reader.fail();
  } else if (!table.hasByzantineQuorum(signatures.keys())) reader.fail();
  return makeQc(vote, signatures);
}

export function writeTc(writer: ByteWriter, { round, shares }: TimeoutCertificate, table: WeightTable): void {
  writer.varint(round).list(shares, (w, { signer, highRound, signature }) => {
    w.varint(table.ids.indexOf(signer)).varint(highRound).bytes(signature);
  });
}

/**
 * Reads a TC with the same signer checks as `readQc`. Also fails if a share's `highRound` is not below the TC's round.
 */
export function readTc(reader: ByteReader, table: WeightTable): TimeoutCertificate {
  const round = reader.varint();
  const shares: TimeoutShare[] = [];
  readSigners(reader, table, (signer) => {
    const highRound = reader.varint();
    if (highRound >= round) reader.fail();
    shares.push({ signer, highRound, signature: reader.bytes(MAX_SIGNATURE) });
  });
  if (!table.hasByzantineQuorum(shares.map(({ signer }) => signer))) reader.fail();
  return makeTc(round, reader.ok ? shares : []);
}
