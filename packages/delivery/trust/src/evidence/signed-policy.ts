/** @file Verifies `evidence.json`, whose ML-DSA signatures do not depend on any classical key. */
import { createPublicKey, verify } from 'node:crypto';
import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import {
  anchorStatement,
  EVIDENCE_TARGET,
  parseEvidencePolicy,
  parseSignedEvidence,
  policyStatement,
  type EvidencePolicy,
} from '@hypersync/manifest';
import { withTrustError } from '../trust-error.ts';

/** A policy whose chain of anchor keys is intact. The caller must check that the chain contains a trusted key. */
export interface ChainedPolicy {
  readonly policy: EvidencePolicy;
  /** The fingerprints of the anchor keys, oldest first. The last key signed the policy. */
  readonly chain: readonly string[];
}

/** Returns the SHA-512 of an SPKI that is given in base64. */
export function fingerprintOf(key: string): string {
  return sha512Hex(Buffer.from(key, 'base64'));
}

/**
 * Verifies that each anchor key is endorsed by the previous one, and that the last one signed the policy.
 * @throws HS-1210 for a malformed document, or HS-1221 for an invalid signature.
 */
export function openSignedPolicy(bytes: Uint8Array): ChainedPolicy {
  const signed = parsed(parseSignedEvidence, bytes);
  let signer: string | null = null;
  for (const [index, { key, endorsement }] of signed.anchors.entries()) {
    if (signer !== null && !isSignedBy(signer, anchorStatement(index, key), endorsement))
      throw untrustedEvidence(`has an anchor key, at index ${index}, that the previous key has not endorsed`);
    signer = key;
  }
  const policy = Buffer.from(signed.policy, 'base64');
  if (signer === null || !isSignedBy(signer, policyStatement(policy), signed.signature))
    throw untrustedEvidence('is not signed by its last anchor key');
  return { policy: parsed(parseEvidencePolicy, policy), chain: signed.anchors.map(({ key }) => fingerprintOf(key)) };
}

/** Creates HS-1221. `problem` completes a sentence whose subject is `evidence.json`. */
export function untrustedEvidence(problem: string): HyperSyncError {
  return new HyperSyncError(codes.untrustedEvidencePolicy, `${EVIDENCE_TARGET} ${problem}.`);
}

function parsed<T>(parse: (bytes: Uint8Array, source: string) => T, bytes: Uint8Array): T {
  return withTrustError(codes.malformedMetadata, EVIDENCE_TARGET, () => parse(bytes, EVIDENCE_TARGET));
}

function isSignedBy(spki: string, message: Uint8Array, signature: string | null): boolean {
  return withTrustError(codes.untrustedEvidencePolicy, `An anchor key in ${EVIDENCE_TARGET}`, () => {
    const key = createPublicKey({ key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' });
    if (String(key.asymmetricKeyType) !== 'ml-dsa-87')
      throw untrustedEvidence('has an anchor key that is not ML-DSA-87');
    return signature !== null && verify(null, message, key, Buffer.from(signature, 'base64'));
  });
}
