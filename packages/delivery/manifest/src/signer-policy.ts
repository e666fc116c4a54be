import { readInstallationDocument } from './read-installation-document.ts';

/** A public key that may sign packages. `spki` is base64-encoded DER. Signatures by a revoked key are rejected. */
export interface SignerKey {
  /** The key hint used in Sigstore bundles: 1 to 64 characters from `a-z`, `0-9` and `-`. */
  readonly id: string;
  readonly algorithm: 'ecdsa-p256-sha256' | 'ed25519' | 'ml-dsa-87';
  readonly spki: string;
  readonly revoked: boolean;
}

/** The `source` of a vendor that has named no repository for all its packages. The word is SPDX's for "not stated". */
export const UNNAMED_SOURCE = 'NOASSERTION';

/** The evidence required for one package. All values are matched exactly, without patterns. */
export interface PackageRule {
  /** The npm package name. */
  readonly package: string;
  readonly mode: 'public-key';
  /** IDs of the keys that may sign the package. */
  readonly keys: readonly string[];
  /**
   * If the tier requires provenance, `builder` must equal the SLSA `runDetails.builder.id`, and `source` must equal
   * `buildDefinition.externalParameters.source.uri`.
   */
  readonly builder: string;
  readonly source: string;
}

/** The contents of `policy.json`: the signing keys, and which packages each may sign. */
export interface SignerPolicy {
  readonly schemaVersion: 1;
  readonly kind: 'signer-policy';
  readonly keys: readonly SignerKey[];
  readonly rules: readonly PackageRule[];
}

/** Parses and validates `policy.json`. */
export function parseSignerPolicy(bytes: Uint8Array, source: string): SignerPolicy {
  return readInstallationDocument('signer-policy', bytes, source) as SignerPolicy;
}
