import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, type Signed, type WeightTable } from '@hypersync/consensus-kit';

/** The paper's PREVOTE and PRECOMMIT. */
export type VoteType = 'prevote' | 'precommit';

/** A prevote or precommit, without its voter and signature. */
export interface Vote {
  readonly type: VoteType;
  readonly height: number;
  readonly round: number;
  /** The paper's id(v): the hash of the block header, or empty for nil. */
  readonly id: Uint8Array;
  /**
   * In a prevote, the proposal's validRound (POLRound). Including it lets two signed messages prove amnesia (Sheng et
   * al., "BFT Protocol Forensics", 2021). It is -1 if there is none, and in precommits and nil votes.
   */
  readonly polRound: number;
}

/** The paper's PROPOSAL without the value. */
export interface ProposalHead {
  readonly height: number;
  readonly round: number;
  readonly id: Uint8Array;
  readonly polRound: number;
}

/**
 * Identical votes from over 2/3 of the weight: a proof of lock (POL) if they are prevotes, or a commit if they are
 * precommits. Prevotes must also agree on `polRound`, which ensures that a correct signer has seen the POL they cite.
 */
export interface Certificate extends Vote {
  /** The block ID as a hex string; empty for nil. */
  readonly key: string;
  /** The signatures, in member list order. */
  readonly votes: readonly { readonly signer: NodeId; readonly signature: Uint8Array }[];
}

/** A decoded signed payload. */
export type Statement =
  | { readonly kind: 'vote'; readonly vote: Vote }
  | { readonly kind: 'proposal'; readonly head: ProposalHead };

const VOTE_TAG = 0x76;
const PROPOSAL_TAG = 0x70;
const TYPES: readonly VoteType[] = ['prevote', 'precommit'];
/** Maximum size of a signature, in bytes. It fits every supported scheme. */
export const MAX_SIGNATURE = 8192;
/** Maximum size of a signed payload, in bytes. */
export const MAX_STATEMENT = 96;
/** The block ID in a vote for no value, which the paper calls nil. */
export const NIL = new Uint8Array(0);
export const NIL_KEY = '';
/** The paper's round -1: there is no lock, valid value or proof of lock. It compares below every real round. */
export const NO_ROUND = -1;
/** Upper bound on rounds. The timeouts keep a cluster below it for more than a century. */
export const MAX_ROUND = 2 ** 32;

/** Writes a vote. Here and in a proposal, `polRound` is written plus one, so that `NO_ROUND` fits in a varint. */
export function writeVote(writer: ByteWriter, { type, height, round, id, polRound }: Vote): void {
  writer.u8(TYPES.indexOf(type)).varint(height).varint(round).bytes(id);
  if (type === 'prevote') writer.varint(polRound + 1);
}

export function readVote(reader: ByteReader): Vote {
  const type = TYPES[reader.u8()];
  if (type === undefined) reader.fail();
  const { height, round } = readPlace(reader);
  const id = readId(reader);
  const polRound = type === 'prevote' ? reader.varint(round) - 1 : NO_ROUND;
  if (id.length === 0 && polRound !== NO_ROUND) reader.fail();
  return { type: type ?? 'prevote', height, round, id, polRound };
}

function readPlace(reader: ByteReader): { height: number; round: number } {
  const place = { height: reader.varint(), round: reader.varint(MAX_ROUND) };
  if (place.height < 1) reader.fail();
  return place;
}

/** Reads a block ID, which is empty for nil. */
function readId(reader: ByteReader): Uint8Array {
  const id = reader.bytes(32);
  if (id.length !== 0 && id.length !== 32) reader.fail();
  return id;
}

/** Returns the payload that a voter signs. The authenticator adds the domain and the epoch. */
export function voteStatement(vote: Vote): Uint8Array {
  const writer = new ByteWriter(64).u8(VOTE_TAG);
  writeVote(writer, vote);
  return writer.finish();
}

export function writeHead(writer: ByteWriter, { height, round, id, polRound }: ProposalHead): void {
  writer
    .varint(height)
    .varint(round)
    .varint(polRound + 1)
    .raw(id);
}

export function readHead(reader: ByteReader): ProposalHead {
  const { height, round } = readPlace(reader);
  const polRound = reader.varint(round) - 1;
  return { height, round, polRound, id: reader.raw(32) };
}

/** Returns the payload that a proposer signs. */
export function proposalStatement(head: ProposalHead): Uint8Array {
  const writer = new ByteWriter(64).u8(PROPOSAL_TAG);
  writeHead(writer, head);
  return writer.finish();
}

/** Decodes a vote or proposal statement, or returns null if the payload is neither. */
export function readStatement(payload: Uint8Array): Statement | null {
  const reader = new ByteReader(payload);
  const tag = reader.u8();
  if (tag === VOTE_TAG) {
    const vote = readVote(reader);
    return reader.done() ? { kind: 'vote', vote } : null;
  }
  if (tag !== PROPOSAL_TAG) return null;
  const head = readHead(reader);
  return reader.done() ? { kind: 'proposal', head } : null;
}

/** Returns a block ID as a map key. */
export function keyOf(id: Uint8Array): string {
  return id.length === 0 ? NIL_KEY : hashKey(id);
}

/** Returns the key under which a vote is tallied. */
export function choiceOf({ type, id, polRound }: Vote): string {
  if (id.length === 0) return NIL_KEY;
  return type === 'prevote' ? `${hashKey(id)}/${polRound}` : hashKey(id);
}

/** Builds a certificate from a quorum's signatures. */
export function makeCertificate(vote: Vote, signatures: ReadonlyMap<NodeId, Uint8Array>): Certificate {
  const { type, height, round, id, polRound } = vote;
  const sorted = [...signatures].sort(([a], [b]) => (a < b ? -1 : 1));
  const votes = sorted.map(([signer, signature]) => ({ signer, signature }));
  return { type, height, round, id, polRound, key: keyOf(id), votes };
}

/** Returns the signed statements to verify in a certificate. */
export function certificateStatements(certificate: Certificate): Signed[] {
  const payload = voteStatement(certificate);
  return certificate.votes.map(({ signer, signature }) => ({ signer, payload, signature }));
}

export function signersOf({ votes }: Certificate): NodeId[] {
  return votes.map(({ signer }) => signer);
}

/** Writes a certificate. Signers are encoded as strictly ascending member indexes, so none can count twice. */
export function writeCertificate(writer: ByteWriter, certificate: Certificate, table: WeightTable): void {
  writeVote(writer, certificate);
  writer.list(certificate.votes, (w, { signer, signature }) => {
    w.varint(table.ids.indexOf(signer)).bytes(signature);
  });
}

/**
 * Reads a certificate. Fails on unknown or repeated signers. Signatures and weight, which depends on the height, are
 * not checked.
 */
export function readCertificate(reader: ByteReader, table: WeightTable): Certificate {
  const vote = readVote(reader);
  let last = -1;
  const votes = reader.list(table.size, (r) => {
    const place = r.varint(table.size - 1);
    if (place <= last) r.fail();
    last = place;
    return { signer: table.ids[place] ?? '', signature: r.bytes(MAX_SIGNATURE) };
  });
  return { ...vote, key: keyOf(vote.id), votes };
}
