import { codes, HyperSyncError } from '@hypersync/base';
import type { AdditionalDemand, EvidencePolicy } from '@hypersync/manifest';
import type { AdditionalRules } from '../additional-bundles.ts';
import { signerKey } from '../envelope.ts';
import type { SigstoreRoot } from '../sigstore/trusted-root.ts';
import { parseBundle, verifySigstoreBundle, type ExpectedSigner } from '../sigstore/verify-bundle.ts';
import { untrustedEvidence } from './signed-policy.ts';

/**
 * Creates the verifier of a tier's `witnessed` bundles. The signer must be the policy's keyless identity if the tier
 * demands it, and otherwise a key that may sign the package's main bundle.
 */
export function witnessedVerifier(
  root: SigstoreRoot,
  { timestamp, log, keyless }: AdditionalDemand,
  policy: EvidencePolicy,
): NonNullable<AdditionalRules['verifyWitnessed']> {
  const identity = keyless ? policy.keyless : null;
  if (keyless && identity === null) throw untrustedEvidence('demands keyless signatures but names no identity');
  return (bundle, rule, signers) => {
    const what = `The witnessed bundle of ${rule.package}`;
    const signer: ExpectedSigner =
      identity === null
        ? { mode: 'public-key', key: signerKey(keyHint(bundle, what), rule, signers, rule.package) }
        : { mode: 'keyless', ...identity };
    return { ...verifySigstoreBundle({ bundle, root, policy: { signer, timestamp, log }, what }), identity };
  };
}

function keyHint(bundle: Uint8Array, what: string): string {
  const { content } = parseBundle(bundle, what).verificationMaterial;
  if (content.$case === 'publicKey') return content.publicKey.hint;
  throw new HyperSyncError(codes.invalidSignatureBundle, `${what} is not signed in the mode public-key.`);
}
