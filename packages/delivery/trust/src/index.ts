/**
 * @file Verifies TUF metadata, the signer policy, Sigstore bundles and provenance. Only this package can construct a
 * `VerifiedArtifact`.
 */
export { requireAnchor, type TrustAnchor } from './anchor.ts';
export type { MetadataSource, MetadataStore } from './metadata-store.ts';
export { memoryMetadataStore } from './metadata-store.ts';
export {
  openTrustedCatalog,
  openStoredCatalog,
  type RoleExpiry,
  type TrustedCatalog,
  type VerifiedTierManifest,
} from './trusted-catalog.ts';
export {
  checkQuarantine,
  verifyArtifact,
  verifyBundles,
  verifyEvidence,
  type AdmittedEvidence,
  type ArtifactClaim,
  type ArtifactRules,
  type VerifiedArtifact,
} from './verify-artifact.ts';
export type { WeakerEvidence } from './evidence/tier-rules.ts';
export { packageUrl, PREDICATE_TYPE, STATEMENT_TYPE } from './statement.ts';
export { bundleBytes } from './envelope.ts';
export { checkOfflineSize, OFFLINE_PATHS, offlineFiles, type OfflineContents } from './offline-layout.ts';
export { MAX_PERMIT_DAYS, OFFLINE_PERMIT, signablePermit, type OfflinePermit } from './offline-permit.ts';
export { parseSigstoreRoot, type SigstoreRoot } from './sigstore/trusted-root.ts';
export {
  IN_TOTO_PAYLOAD_TYPE,
  verifySigstoreBundle,
  type BundlePolicy,
  type BundleRequest,
  type ExpectedSigner,
  type VerifiedBundle,
} from './sigstore/verify-bundle.ts';
export type { AdditionalBundles, AdditionalEvidence, AdditionalRules, Witnesses } from './additional-bundles.ts';
export { signable } from './signed-document.ts';
export type { TierReleases } from './tiers/tier-releases.ts';
export { storedManifest } from './tiers/stored-manifest.ts';
export {
  fetchEarlierReleases,
  findContents,
  loadSkippedNotes,
  unlessAbsent,
  type SkippedNotes,
} from './tiers/earlier-releases.ts';
