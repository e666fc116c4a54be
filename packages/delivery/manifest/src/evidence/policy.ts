/** @file The evidence that a package can carry in addition to its main signature bundle. */
import { readInstallationDocument } from '../read-installation-document.ts';
import type { SignerKey } from '../signer-policy.ts';
import type { TierId } from '../tier.ts';

/** The kinds of additional bundle. Each signs the same statement as the main bundle, byte for byte. */
export const BUNDLE_KINDS = ['ml-dsa', 'witnessed'] as const;

export type BundleKind = (typeof BUNDLE_KINDS)[number];

/** The OIDC issuer and the identity that a keyless certificate must name. Both are matched exactly. */
export interface KeylessIdentity {
  readonly issuer: string;
  readonly identity: string;
}

/** What a tier demands of every package that it installs, beyond the demands of its manifest. */
export interface AdditionalDemand {
  readonly mlDsa: boolean;
  readonly timestamp: boolean;
  readonly log: boolean;
  readonly keyless: boolean;
  /** Whether the main bundle must be signed by one of the keys in {@link EvidencePolicy.hsmKeys}. */
  readonly hsm: boolean;
}

/** The policy in `evidence.json`. It is separate from `policy.json`, in which older installers refuse new fields. */
export interface EvidencePolicy {
  readonly schemaVersion: 1;
  readonly kind: 'evidence-policy';
  /** Increases with every change, so that a host can refuse an older policy. */
  readonly version: number;
  readonly tiers: Readonly<Partial<Record<TierId, AdditionalDemand>>>;
  readonly mlDsaKeys: readonly (SignerKey & { readonly algorithm: 'ml-dsa-87' })[];
  readonly keyless: KeylessIdentity | null;
  /** IDs of the signer policy's keys that the vendor states it holds in an HSM. A host cannot verify the statement. */
  readonly hsmKeys: readonly string[];
}

/** Parses and validates an evidence policy. It verifies no signature. */
export function parseEvidencePolicy(bytes: Uint8Array, source: string): EvidencePolicy {
  return readInstallationDocument('evidence-policy', bytes, source) as EvidencePolicy;
}

/** Returns the kinds of additional bundle that a package needs to meet a demand. */
export function demandedBundles(demand: AdditionalDemand): readonly BundleKind[] {
  const kinds: BundleKind[] = [];
  if (demand.mlDsa) kinds.push('ml-dsa');
  if (demand.timestamp || demand.log || demand.keyless) kinds.push('witnessed');
  return kinds;
}

/** Returns the file extension of an additional bundle, or of the main bundle if no kind is given. */
export function bundleExtension(kind?: BundleKind): 'sigstore.json' | `${BundleKind}.sigstore.json` {
  return kind === undefined ? 'sigstore.json' : `${kind}.sigstore.json`;
}
