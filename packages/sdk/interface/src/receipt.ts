/**
 * @file The format of a receipt: a statement by members with more than a third of the voting weight, made after they
 * have applied a request, that their cluster gave it a certain outcome. One signature covers many requests through a
 * Merkle tree. The leaves are salted, so a receipt discloses nothing about the other requests.
 *
 * A receipt is `MARK`, the leaf, its Merkle proof, the attestation of the root and, optionally, the request. Numbers,
 * lists and byte strings are encoded as in the ABI. Users store receipts, so a change needs a new `MARK`.
 */
import { AbiReader, AbiWriter } from './abi/bytes.ts';
import { rootFrom, type MerkleProof, type Sha256 } from './hash-tree.ts';

/** Certificates that prove only order never start with two zero bytes. */
const MARK = Uint8Array.of(0, 0, 1);
const LEAF_TAG = 0;
const HASH_BYTES = 32;
/** The most requests under one root. */
export const MAX_LEAVES = 1024;

/** What a cluster did with a request. */
export interface AppliedRequest {
  /** The session and sequence number under which the request was proposed. */
  readonly session: number;
  readonly sequence: number;
  /** The position of the decision that applied the request. A retry does not change it. */
  readonly epoch: number;
  readonly index: number;
  /** The SHA-256 of the encoded request. */
  readonly digest: Uint8Array;
  /** False if a comparison failed, or the store refused the request. */
  readonly tookEffect: boolean;
  readonly result: Uint8Array | null;
}

/** The members of a cluster from an epoch on, with their Ed25519 keys in hex and the weights of their votes. */
export interface MemberRecord {
  readonly cluster: string;
  readonly firstEpoch: number;
  readonly members: readonly { readonly id: string; readonly publicKey: string; readonly weight: number }[];
}

/** The signatures with which earlier members vouch for a later record, by public key in hex. */
export interface Endorsement {
  readonly record: MemberRecord;
  readonly signatures: ReadonlyMap<string, Uint8Array>;
}

/** One member's signatures on a statement. */
export interface MemberSignature {
  readonly member: string;
  readonly ed25519: Uint8Array;
  /** Empty unless a multi-signed receipt was requested. */
  readonly mlDsa: Uint8Array;
}

/** The signatures of an epoch's members on one statement, and the endorsements that lead to those members. */
export interface Attestation {
  readonly epoch: number;
  readonly record: MemberRecord;
  /** Oldest first. */
  readonly chain: readonly Endorsement[];
  readonly signatures: readonly MemberSignature[];
}

export interface Receipt {
  readonly applied: AppliedRequest;
  readonly salt: Uint8Array;
  readonly proof: MerkleProof;
  /** The encoded {@link Attestation} of the root, which is the same for all receipts of one tree. */
  readonly attestation: Uint8Array;
  /** The encoded request, or null if the verifier must supply it. */
  readonly request: Uint8Array | null;
}

const scratch = new AbiWriter(Number.MAX_SAFE_INTEGER);

function encode(write: (writer: AbiWriter) => void): Uint8Array {
  scratch.reset();
  write(scratch);
  return scratch.written().slice();
}

/** Returns what `read` returns, or null if the bytes are malformed or have a remainder. */
function decode<T>(bytes: Uint8Array, read: (reader: AbiReader) => T): T | null {
  try {
    const reader = new AbiReader(bytes, false);
    const value = read(reader);
    return reader.atEnd ? value : null;
  } catch {
    // The reader works on memory alone, so any error means that the bytes are malformed.
    return null;
  }
}

function writeOptional(writer: AbiWriter, bytes: Uint8Array | null): void {
  writer.flag(bytes !== null);
  if (bytes !== null) writer.bytes(bytes);
}

const readOptional = (reader: AbiReader): Uint8Array | null => (reader.flag() ? reader.bytes() : null);

function writeLeaf(writer: AbiWriter, applied: AppliedRequest, salt: Uint8Array): void {
  writer.bytes(salt);
  writer.uint(applied.session);
  writer.uint(applied.sequence);
  writer.uint(applied.epoch);
  writer.uint(applied.index);
  writer.bytes(applied.digest);
  writer.flag(applied.tookEffect);
  writeOptional(writer, applied.result);
}

export function leafOf(sha256: Sha256, applied: AppliedRequest, salt: Uint8Array): Uint8Array {
  scratch.reset();
  scratch.byte(LEAF_TAG);
  writeLeaf(scratch, applied, salt);
  return sha256(scratch.written());
}

/** Returns the root that a receipt's members must have signed, or null if its Merkle proof is invalid. */
export function rootOf(sha256: Sha256, { applied, salt, proof }: Receipt): Uint8Array | null {
  return rootFrom(sha256, leafOf(sha256, applied, salt), proof);
}

export function encodeReceipt({ applied, salt, proof, attestation, request }: Receipt): Uint8Array {
  return encode((writer) => {
    writer.raw(MARK);
    writeLeaf(writer, applied, salt);
    writer.uint(proof.place);
    writer.uint(proof.count);
    writer.list(proof.path, (hash) => writer.bytes(hash));
    writer.bytes(attestation);
    writeOptional(writer, request);
  });
}

/** Returns null unless the bytes are a well-formed receipt. The result's byte strings are views of them. */
export function decodeReceipt(bytes: Uint8Array): Receipt | null {
  if (MARK.some((byte, i) => bytes[i] !== byte)) return null;
  const receipt = decode(bytes.subarray(MARK.length), (reader) => ({
    salt: reader.bytes(),
    applied: {
      session: reader.uint(),
      sequence: reader.uint(),
      epoch: reader.uint(),
      index: reader.uint(),
      digest: reader.bytes(),
      tookEffect: reader.flag(),
      result: readOptional(reader),
    },
    proof: { place: reader.uint(), count: reader.uint(), path: reader.list(() => reader.bytes()) },
    attestation: reader.bytes(),
    request: readOptional(reader),
  }));
  if (receipt === null || receipt.proof.count > MAX_LEAVES) return null;
  return receipt.proof.path.every(({ length }) => length === HASH_BYTES) ? receipt : null;
}

function writeRecord(writer: AbiWriter, { cluster, firstEpoch, members }: MemberRecord): void {
  writer.text(cluster);
  writer.uint(firstEpoch);
  writer.list(members, ({ id, publicKey, weight }) => {
    writer.text(id);
    writer.text(publicKey);
    writer.uint(weight);
  });
}

function readRecord(reader: AbiReader): MemberRecord {
  return {
    cluster: reader.text(),
    firstEpoch: reader.uint(),
    members: reader.list(() => ({ id: reader.text(), publicKey: reader.text(), weight: reader.uint() })),
  };
}

function writeChain(writer: AbiWriter, chain: readonly Endorsement[]): void {
  writer.list(chain, ({ record, signatures }) => {
    writeRecord(writer, record);
    writer.list([...signatures], ([publicKey, signature]) => {
      writer.text(publicKey);
      writer.bytes(signature);
    });
  });
}

function readChain(reader: AbiReader): Endorsement[] {
  return reader.list(() => ({
    record: readRecord(reader),
    signatures: new Map(reader.list(() => [reader.text(), reader.bytes()] as const)),
  }));
}

export const encodeChain = (chain: readonly Endorsement[]): Uint8Array => encode((writer) => writeChain(writer, chain));

/** Returns null if the bytes are malformed. */
export const decodeChain = (bytes: Uint8Array): Endorsement[] | null => decode(bytes, readChain);

export function encodeAttestation({ epoch, record, chain, signatures }: Attestation): Uint8Array {
  return encode((writer) => {
    writer.uint(epoch);
    writeRecord(writer, record);
    writeChain(writer, chain);
    writer.list(signatures, ({ member, ed25519, mlDsa }) => {
      writer.text(member);
      writer.bytes(ed25519);
      writer.bytes(mlDsa);
    });
  });
}

/** Returns null if the bytes are malformed. */
export function decodeAttestation(bytes: Uint8Array): Attestation | null {
  return decode(bytes, (reader) => ({
    epoch: reader.uint(),
    record: readRecord(reader),
    chain: readChain(reader),
    signatures: reader.list(() => ({ member: reader.text(), ed25519: reader.bytes(), mlDsa: reader.bytes() })),
  }));
}

/** What members sign: the root of receipts, their verdicts on a client's claims, or a record of members alone. */
export type StatementKind = 'receipt' | 'verdicts' | 'endorsement';

/** Returns the bytes that a member signs in an epoch. */
export function statementOf(
  kind: StatementKind,
  { epoch, record }: Pick<Attestation, 'epoch' | 'record'>,
  content: Uint8Array,
): Uint8Array {
  return encode((writer) => {
    writer.text(`hypersync ${kind} 1`);
    writer.uint(epoch);
    writeRecord(writer, record);
    writer.bytes(content);
  });
}

/** Returns the bytes that an earlier member signs to vouch for a record. */
export function endorsementOf(record: MemberRecord): Uint8Array {
  return statementOf('endorsement', { epoch: record.firstEpoch, record }, new Uint8Array());
}

/** Whether the members that meet a condition have more than a third of the weight, so that one of them is honest. */
export function exceedsOneThird<Member extends { readonly weight: number }>(
  members: readonly Member[],
  meets: (member: Member) => boolean,
): boolean {
  return members.reduce((margin, member) => margin + (meets(member) ? 2 : -1) * member.weight, 0) > 0;
}
