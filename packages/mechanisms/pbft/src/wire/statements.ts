import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { readSignatures, sortSignatures, writeSignatures, type SignedBy } from '@hypersync/consensus-kit/replica';

/** The signed content of a message. The signature also covers the domain and the epoch. */
export type Statement =
  | {
      readonly t: 'PRE-PREPARE' | 'PREPARE' | 'COMMIT';
      readonly view: number;
      readonly number: number;
      readonly digest: Uint8Array;
    }
  | { readonly t: 'CHECKPOINT'; readonly number: number; readonly digest: Uint8Array }
  /**
   * The signer moves to `view`, its stable checkpoint is `number`, and `prepared` is its complete set P. P is signed
   * explicitly so that omitting a committed request is provable. `digest` covers the rest of the message.
   */
  | {
      readonly t: 'VIEW-CHANGE';
      readonly view: number;
      readonly number: number;
      readonly digest: Uint8Array;
      readonly prepared: readonly Claim[];
    }
  | { readonly t: 'NEW-VIEW'; readonly view: number; readonly digest: Uint8Array };

/** An entry of P or Q: the sender prepared or pre-prepared `digest` at `number`, most recently in `view`. */
export interface Claim {
  readonly number: number;
  readonly view: number;
  readonly digest: Uint8Array;
  readonly key: string;
}

/** The largest allowed `watermarkWindow`. */
const MAX_CLAIMS = 8192;

/** The three phases of the normal case. */
export type Phase = 'PRE-PREPARE' | 'PREPARE' | 'COMMIT';

const TAGS = ['PRE-PREPARE', 'PREPARE', 'COMMIT', 'CHECKPOINT', 'VIEW-CHANGE', 'NEW-VIEW'] as const;
/** Maximum size of a signature, in bytes. It fits every supported scheme. */
export const MAX_SIGNATURE = 8192;
/** Stands for a signature that does not exist or that this replica does not keep. */
export const NO_SIGNATURE = new Uint8Array(0);
/** Maximum size in bytes of any statement except VIEW-CHANGE: a tag, two integers and a digest. */
export const MAX_STATEMENT = 64;
/** Maximum size of an encoded claim. */
export const CLAIM_BYTES = 48;

export function encodeStatement(statement: Statement): Uint8Array {
  const writer = new ByteWriter(MAX_STATEMENT).u8(TAGS.indexOf(statement.t) + 1);
  if (statement.t !== 'CHECKPOINT') writer.varint(statement.view);
  if ('number' in statement) writer.varint(statement.number);
  writer.raw(statement.digest);
  if (statement.t === 'VIEW-CHANGE') writer.list(statement.prepared, writeClaim);
  return writer.finish();
}

export function writeClaim(writer: ByteWriter, { number, view, digest }: Claim): void {
  writer.varint(number).varint(view).raw(digest);
}

export function readClaim(reader: ByteReader): Claim {
  const [number, view, digest] = [reader.varint(), reader.varint(), reader.raw(32)];
  return { number, view, digest, key: hashKey(digest) };
}

/** Decodes a statement, or returns null if the payload is not one. */
export function readStatement(payload: Uint8Array): Statement | null {
  const reader = new ByteReader(payload);
  const t = TAGS[reader.u8() - 1];
  if (t === undefined) return null;
  const statement = readBody(reader, t);
  return reader.done() ? statement : null;
}

function readBody(reader: ByteReader, t: (typeof TAGS)[number]): Statement {
  if (t === 'CHECKPOINT') return { t, number: reader.varint(), digest: reader.raw(32) };
  const view = reader.varint();
  if (t === 'NEW-VIEW') return { t, view, digest: reader.raw(32) };
  const place = { view, number: reader.varint(), digest: reader.raw(32) };
  if (t === 'VIEW-CHANGE') return { t, ...place, prepared: reader.list(MAX_CLAIMS, readClaim) };
  return { t, ...place };
}

/** A statement signed by members with over 2/3 of the weight. */
export interface Certificate<S extends Statement = Statement> {
  readonly statement: S;
  readonly key: string;
  readonly signatures: readonly SignedBy[];
}

/** The statement of a commit certificate. */
export type Commit = Extract<Statement, { t: Phase }>;

export type Checkpoint = Extract<Statement, { t: 'CHECKPOINT' }>;
/** Proof that a checkpoint is stable. Checkpoint 0 is the initial state and needs no signatures. */
export type StableCheckpoint = Certificate<Checkpoint>;

/** Builds a certificate from a quorum's signatures. */
export function makeCertificate<S extends Statement>(
  statement: S,
  signatures: ReadonlyMap<NodeId, Uint8Array>,
): Certificate<S> {
  return {
    statement,
    key: hashKey(statement.digest),
    signatures: sortSignatures(signatures),
  };
}

/** Returns the signed statements to verify in a certificate. */
export function certificateStatements({ statement, signatures }: Certificate): Signed[] {
  const payload = encodeStatement(statement);
  return signatures.map(({ signer, signature }) => ({ signer, payload, signature }));
}

export function writeCertificate(writer: ByteWriter, certificate: Certificate, table: WeightTable): void {
  writer.bytes(encodeStatement(certificate.statement));
  writeSignatures(writer, certificate.signatures, table);
}

/**
 * Reads a certificate. Fails on unknown or repeated signers or insufficient weight, but does not verify signatures.
 * Checkpoint 0 is accepted without signers.
 */
export function readCertificate<T extends Statement['t']>(
  reader: ByteReader,
  t: T,
  table: WeightTable,
): Certificate<Extract<Statement, { t: T }>> {
  const statement = readStatement(reader.bytes(MAX_STATEMENT));
  const signatures = readSignatures(reader, table);
  const isGenesis = statement?.t === 'CHECKPOINT' && statement.number === 0 && signatures.size === 0;
  if (statement?.t !== t || !(isGenesis || table.hasByzantineQuorum(signatures.keys()))) reader.fail();
  // The caller discards the result of a failed reader, so any statement of the right type will do.
  const placeholder = { t, view: 0, number: 0, digest: new Uint8Array(32) } as Statement;
  return makeCertificate((reader.ok ? statement! : placeholder) as Extract<Statement, { t: T }>, signatures);
}
