import { readFileSync } from 'node:fs';
import { ByteReader, type DecisionClaim } from '@hypersync/consensus-kit';
import type { Decision, Member } from '@hypersync/interface';
import { EPOCH, verifyAs } from './signed-cluster.ts';

/** A certificate that an earlier release issued in a `SignedCluster`, with the settings of that cluster. */
export interface IssuedCertificate {
  readonly name: string;
  readonly claim: DecisionClaim;
  readonly config: Readonly<Record<string, unknown>>;
}

/** Reads a fixture of certificates. It has each value as text and each certificate in base64. */
export function readIssuedCertificates(file: URL): IssuedCertificate[] {
  type Stored = Omit<IssuedCertificate, 'claim'> & { members: Member[]; value: string; certificate: string };
  const stored = JSON.parse(readFileSync(file, 'utf8')) as Stored[];
  return stored.map(({ name, config, members, ...text }) => {
    const [value, certificate] = [new TextEncoder().encode(text.value), Uint8Array.fromBase64(text.certificate)];
    return { name, config, claim: { epoch: EPOCH, members, value, certificate, verify: verifyAs } };
  });
}

/** Extracts the mechanism-specific proof from a decision's certificate. */
export function proofIn({ certificate }: Pick<Decision, 'certificate'>): Uint8Array {
  return new ByteReader(certificate).bytes(certificate.length);
}

/**
 * Tests a certificate verifier. It must accept the real decision and reject tampered claims.
 * @returns One message per wrong verdict; empty if the verifier is correct.
 */
export async function flawsOf(
  isDecided: (claim: DecisionClaim) => Promise<boolean>,
  { certificate, value }: Pick<Decision, 'certificate' | 'value'>,
  members: readonly Member[],
): Promise<string[]> {
  const claim = { epoch: EPOCH, members, value, certificate, verify: verifyAs };
  const flaws = (await isDecided(claim)) ? [] : ['The verifier rejects the real decision.'];
  const others: [string, Partial<DecisionClaim>][] = [
    ['a different value', { value: Uint8Array.of(...value, 0) }],
    ['a different epoch', { epoch: EPOCH + 1 }],
    ['different members', { members: members.map((member, i) => (i === 0 ? { ...member, id: 'outsider' } : member)) }],
    ['different weights', { members: members.map(({ id }, i) => ({ id, weight: i === 0 ? 2 : 3 })) }],
    ['invalid signatures', { verify: () => false }],
    ['a truncated certificate', { certificate: certificate.subarray(0, certificate.length / 2) }],
    ['a trailing byte in the certificate', { certificate: Uint8Array.of(...certificate, 0) }],
  ];
  for (let at = 0; at < certificate.length; at += 5) {
    const changed = certificate.slice();
    changed[at]! ^= 1;
    others.push([`byte ${at} of the certificate changed`, { certificate: changed }]);
  }
  for (const [what, change] of others)
    if (await isDecided({ ...claim, ...change })) flaws.push(`The verifier accepts a claim with ${what}.`);
  return flaws;
}
