/** @file Verifies what members have signed, starting from a record of members that the verifier trusts. */
import { createPublicKey, hash, verify } from 'node:crypto';
import {
  endorsementOf,
  exceedsOneThird,
  type Attestation,
  type Endorsement,
  type MemberRecord,
} from '@hypersync/interface/receipt';

export const sha256 = (bytes: Uint8Array): Uint8Array => hash('sha256', bytes, 'buffer');

/** Whether a signature is valid for an Ed25519 key in hex. A member without a key signs nothing. */
export function isSignedBy(publicKey: string, message: Uint8Array, signature: Uint8Array): boolean {
  if (!/^[0-9a-f]{64}$/.test(publicKey)) return false;
  const x = Buffer.from(publicKey, 'hex').toString('base64url');
  return verify(null, message, createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' }), signature);
}

/** Whether members of `trusted` with more than a third of its weight have signed an endorsement. */
function isEndorsedBy(trusted: MemberRecord, { record, signatures }: Endorsement): boolean {
  const statement = endorsementOf(record);
  return exceedsOneThird(trusted.members, ({ publicKey }) => {
    const signature = signatures.get(publicKey);
    return signature !== undefined && isSignedBy(publicKey, statement, signature);
  });
}

/**
 * Whether an honest member has signed a statement, as long as no record on the way has a third of faulty weight. The
 * verifier follows the endorsements from `trusted`, and then counts the signatures by the last record that it accepts.
 * An honest signer also vouches for the attestation's own record, which is part of the statement.
 *
 * @param lastTrustedEpoch The last epoch for which `trusted` is known to hold. No endorsement can replace it there.
 */
export function isAttested(
  trusted: MemberRecord,
  lastTrustedEpoch: number,
  attestation: Attestation,
  statement: Uint8Array,
): boolean {
  const { epoch, record, chain } = attestation;
  if (record.cluster !== trusted.cluster || epoch < trusted.firstEpoch) return false;
  let accepted = trusted;
  for (const link of chain) {
    const { cluster, firstEpoch } = link.record;
    const isLater = firstEpoch > Math.max(accepted.firstEpoch, lastTrustedEpoch) && firstEpoch <= epoch;
    if (isLater && cluster === trusted.cluster && isEndorsedBy(accepted, link)) accepted = link.record;
  }
  const signers = signersOf(accepted.members, attestation, statement);
  return exceedsOneThird(accepted.members, ({ id }) => signers.has(id));
}

/** Returns those of `members` whose valid Ed25519 signature on a statement is in an attestation. */
export function signersOf(
  members: MemberRecord['members'],
  { signatures }: Attestation,
  statement: Uint8Array,
): ReadonlySet<string> {
  const hasSigned = ({ id, publicKey }: MemberRecord['members'][number]): boolean => {
    const signature = signatures.find(({ member }) => member === id);
    return signature !== undefined && isSignedBy(publicKey, statement, signature.ed25519);
  };
  return new Set(members.filter(hasSigned).map(({ id }) => id));
}
