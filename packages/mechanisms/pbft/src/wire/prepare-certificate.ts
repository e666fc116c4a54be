import type { ByteReader, ByteWriter, Signed, WeightTable } from '@hypersync/consensus-kit';
import { readSigners, type SignedBy } from '@hypersync/consensus-kit/replica';
import { encodeStatement, MAX_SIGNATURE, readClaim, writeClaim, type Claim } from './statements.ts';

/** One member's signed PRE-PREPARE or PREPARE. */
export interface PrepareVote extends SignedBy {
  readonly t: 'PRE-PREPARE' | 'PREPARE';
}

/**
 * The signed votes behind an entry of P. They need not be a quorum by themselves, because a member's Q entry in a
 * signed VIEW-CHANGE stands in for its vote.
 */
export interface PrepareCertificate {
  readonly claim: Claim;
  /** At most one for each member. */
  readonly votes: readonly PrepareVote[];
}

/** Returns a map key that equal claims share. */
export function claimId({ number, view, key }: Claim): string {
  return `${number}/${view}/${key}`;
}

/** Returns the signed statements to verify in a certificate. */
export function prepareStatements({ claim: { view, number, digest }, votes }: PrepareCertificate): Signed[] {
  return votes.map(({ t, signer, signature }) => ({
    signer,
    payload: encodeStatement({ t, view, number, digest }),
    signature,
  }));
}

export function writePrepareCertificate(
  writer: ByteWriter,
  { claim, votes }: PrepareCertificate,
  table: WeightTable,
): void {
  writeClaim(writer, claim);
  const sorted = votes.toSorted((a, b) => (a.signer < b.signer ? -1 : 1));
  writer.list(sorted, (w, { t, signer, signature }) => {
    w.varint(table.ids.indexOf(signer))
      .bool(t === 'PRE-PREPARE')
      .bytes(signature);
  });
}

/** Reads a certificate. Fails on unknown or repeated signers, but does not verify signatures. */
export function readPrepareCertificate(reader: ByteReader, table: WeightTable): PrepareCertificate {
  const claim = readClaim(reader);
  const votes: PrepareVote[] = [];
  readSigners(reader, table, (signer) => {
    votes.push({ signer, t: reader.bool() ? 'PRE-PREPARE' : 'PREPARE', signature: reader.bytes(MAX_SIGNATURE) });
  });
  return { claim, votes };
}
