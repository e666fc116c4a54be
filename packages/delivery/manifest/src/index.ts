/**
 * @file Parses and validates manifests and node configuration, names tiers, compares and recommends mechanisms, and
 * computes installation plans.
 */
export {
  TIERS,
  firstTierWith,
  nextTierFor,
  parseTier,
  tierCovers,
  tierName,
  tiersCoveredBy,
  type TierId,
} from './tier.ts';
export type {
  ArtifactEntry,
  ArtifactFile,
  EvidenceDemand,
  MechanismFacts,
  PluginEntry,
  ResourceProfile,
  RuntimeEntry,
  TierManifest,
} from './tier-manifest.ts';
export { parseTierManifest } from './tier-manifest.ts';
export {
  parseSignerPolicy,
  UNNAMED_SOURCE,
  type PackageRule,
  type SignerKey,
  type SignerPolicy,
} from './signer-policy.ts';
export { parseRevocationList, yankOf, type Revocation, type RevocationList, type YankLevel } from './revocations.ts';
export { parseLockFile, serializeLockFile, type LockedArtifact, type LockFile } from './lock-file.ts';
export { loadCatalog } from './catalog/catalog.ts';
export { offeredMechanism, withDescriptors, withSignedManifest } from './catalog/installed-catalog.ts';
export { loadVendorCatalog, type VendorCatalog } from './catalog/vendor-catalog.ts';
export type {
  Catalog,
  MeasuredCost,
  MechanismCapabilities,
  MechanismSource,
  TierSource,
} from './catalog/catalog-types.ts';
export { readCatalogEntry, withCatalogEntry } from './catalog/catalog-entry.ts';
export type { CatalogEntry } from './catalog/catalog-types.ts';
export { effectiveConfig, mechanismOf, usualTier, withTierDefaults } from './catalog/mechanism.ts';
export { canonicalSettings } from '@hypersync/settings';
export type { CatalogRule, Rules } from './catalog/catalog-types.ts';
export type { ConfigurationRule } from '@hypersync/settings';
export {
  EARLIER_PAGES_FIELD,
  packumentPath,
  parseAccessTable,
  parseRegistryInfo,
  parseTierView,
  parseVersionAccess,
} from './registry-tree.ts';
export type { AccessTable, RegistryInfo, TierView } from './documents.ts';
export {
  messagesPerDecision,
  GUARANTEE_NAMES,
  parseNeeds,
  recommend,
  survives,
  timeoutsText,
  type Consistency,
  type Recommendation,
  type Requirements,
} from './catalog/recommend.ts';
export { describeUsage, usageOf, type Usage } from './catalog/usage.ts';
export { compareMechanisms, type Aspect } from './catalog/compare.ts';
export { parseYaml, type YamlLimits } from '@hypersync/document-parser';
export type { AuditConfiguration, NodeConfiguration, PeerConfiguration } from '@hypersync/settings';
export type { SettingSources, SettingSources as NodeSettingSources } from '@hypersync/settings';
export { interfaceAccepts, newestVersion } from './compatibility.ts';
export { isOlderVersion, planChanges, type PlanChange, type PlanChanges } from './plan-changes.ts';
export { SCHEMA_IDS, validateDocument } from './validate.ts';
export { explainProblem } from '@hypersync/document-parser';
export { FULL_LICENSE_KEYS_TARGET, type Documents, type SchemaId } from './documents.ts';
export { readDocument } from './read-document.ts';
export {
  BUNDLE_KINDS,
  bundleExtension,
  demandedBundles,
  parseEvidencePolicy,
  type AdditionalDemand,
  type BundleKind,
  type EvidencePolicy,
  type KeylessIdentity,
} from './evidence/policy.ts';
export {
  anchorStatement,
  EVIDENCE_TARGET,
  parseSignedEvidence,
  policyStatement,
  SIGSTORE_ROOT_TARGET,
  type EvidenceAnchor,
  type SignedEvidence,
} from './evidence/signed.ts';
export type { VersionAccess } from './documents.ts';
export {
  checkReleaseIndex,
  MAX_NOTES_BYTES,
  pageOf,
  parseReleasePage,
  RELEASE_PATHS,
  releaseLabel,
  releaseNumberIn,
  STABLE,
  withShortDigest,
  type Channel,
  type FileDigest,
  type ReleaseEntry,
  type ReleaseIndex,
  type ReleasePage,
  type Rollout,
} from './releases/release-index.ts';
export {
  basesAround,
  changeBetween,
  contentDigest,
  hasChange,
  hasRolloutChange,
  lackedOfStable,
  tierContents,
  type ReleaseChange,
  type TierContents,
} from './releases/contents.ts';
export {
  ancestorsOf,
  isReleaseLines,
  RELEASE_LINES_FIELD,
  requiredSteps,
  SINGLE_RELEASE_LINE,
  skippedReleases,
  type ReleaseLines,
  undoneSteps,
  type RequiredStep,
} from './releases/release-lines.ts';
export { customerHash, hasJoined, releaseFor, type RolloutHost } from './releases/rollout.ts';
export {
  filesOfRelease,
  indexesIn,
  releaseLinesOfRole,
  listReleases,
  MIRRORED_RELEASES,
  type ReleaseFile,
} from './releases/release-files.ts';
export {
  isSuccessorPath,
  listSuccessorFiles,
  parseSuccessorIndex,
  parseSuccessorShard,
  shardOf,
  successorFileName,
  successorIndexIn,
  successorPath,
  SUCCESSORS_FIELD,
  type SuccessorIndex,
} from './successor-files.ts';
export {
  downloadParts,
  downloadPath,
  INSTALL_SCRIPT_TARGET,
  MAX_INSTALL_SCRIPT_BYTES,
  MIRROR_LINE,
  parseInstallScript,
  type InstallerDownload,
  type InstallScript,
} from './install-script.ts';
export {
  currentAddress,
  parseRegistryAddress,
  REGISTRY_ADDRESS_TARGET,
  type RegistryAddress,
} from './registry-address.ts';
