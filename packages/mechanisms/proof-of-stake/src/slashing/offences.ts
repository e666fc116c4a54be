import type { NodeId } from '@hypersync/interface';
import { sameBytes, type ByteReader, type ByteWriter, type Signed } from '@hypersync/consensus-kit';
import * as governance from '@hypersync/governance';
import { MAX_SIGNATURE, readStatement, type AttestationData } from '../chain/attestation.ts';

/** The slashable offenses. The first two are the slashing conditions of Casper FFG (Buterin and Griffith, 2017). */
export type Offence = 'double-vote' | 'surround-vote' | 'double-proposal';

export type { Evidence, SignedStatement } from '@hypersync/governance';

/** Maximum size of a signed statement, in bytes. */
export const MAX_PAYLOAD = 256;
const MAX_EVIDENCE_BYTES = 2 * (MAX_PAYLOAD + MAX_SIGNATURE) + 128;

/** Returns the offense committed by signing both payloads, or null if an honest validator may sign both. */
export function offenceOf(first: Uint8Array, second: Uint8Array): Offence | null {
  const a = readStatement(first);
  const b = readStatement(second);
  if (a === null || b === null || sameBytes(first, second)) return null;
  if (a.t === 'proposal' || b.t === 'proposal') {
    return a.t === 'proposal' && b.t === 'proposal' && a.slot === b.slot ? 'double-proposal' : null;
  }
  if (a.data.target.epoch === b.data.target.epoch) return 'double-vote';
  return surrounds(a.data, b.data) || surrounds(b.data, a.data) ? 'surround-vote' : null;
}

/** Returns whether the source-to-target span of `outer` strictly contains that of `inner`. */
export function surrounds(outer: AttestationData, inner: AttestationData): boolean {
  return outer.source.epoch < inner.source.epoch && inner.target.epoch < outer.target.epoch;
}

/** Returns evidence from two statements, or null if an honest validator may sign both. */
export function makeEvidence(
  culprit: NodeId,
  first: governance.SignedStatement,
  second: governance.SignedStatement,
): governance.Evidence | null {
  return governance.makeEvidence(offenceOf, culprit, first, second);
}

export function writeEvidence(writer: ByteWriter, evidence: governance.Evidence): void {
  writer.bytes(governance.encodeEvidence(evidence));
}

/** Reads evidence. Fails unless its statements conflict. Signatures are not verified here. */
export function readEvidence(reader: ByteReader): governance.Evidence | null {
  const evidence = decodeEvidence(reader.bytes(MAX_EVIDENCE_BYTES));
  if (evidence === null) reader.fail();
  return evidence;
}

/** Decodes evidence, or returns null if it proves nothing. Signatures are not verified here. */
export function decodeEvidence(proof: Uint8Array): governance.Evidence | null {
  return governance.decodeEvidence(proof, offenceOf, MAX_PAYLOAD);
}

/** Returns the two signed statements to verify for a proof of misbehavior. */
export function evidenceSigned(evidence: governance.Evidence): readonly Signed[] {
  return governance.signedStatements(evidence);
}
