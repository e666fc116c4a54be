/** @file The vendor's library for building, signing and publishing releases. `hyper-publish` is a thin CLI over it. */
export { initWorkspace, type InitOptions } from './init.ts';
export { openWorkspace, type ProgressEvent, type VendorFacts, type Workspace } from './workspace.ts';
export { buildable, buildPackages, readBuilds, type BuildOptions, type StoredBuild } from './builds.ts';
export { promote, publish, renew, type PublishOptions } from './publication/publish.ts';
export { yank, type YankRequest } from './publication/yank.ts';
export type { ChangeOptions, ChangeResult } from './publication/change-catalog.ts';
export {
  formatPlan,
  type ChannelOutlook,
  type PublicationPlan,
  type TierChange,
  type TierOutlook,
} from './publication/publication-plan.ts';
export {
  changeRollout,
  removeChannel,
  setChannel,
  type ChannelRequest,
  type RolloutRequest,
} from './releases/channels.ts';
export { readHistory, type ChannelStatus, type ReleaseHistory } from './releases/history.ts';
export { diffReleases, type ReleaseDiff } from './releases/diff.ts';
export { requireStep, type StepRequest } from './releases/require-step.ts';
export { retireReleases, type RetireRequest } from './releases/retire.ts';
export { rotateKeys, type RotateRequest, type RotateResult } from './rotate-keys.ts';
export { exportPublicKey, KEY_ROLES, readKeys, type KeyRecord, type KeyRole, type KeyState } from './keyring.ts';
export type { Signer, SignatureAlgorithm } from './signer.ts';
export {
  issueWorkspaceLicense,
  licenseToken,
  listLicenses,
  revokeLicense,
  showLicense,
  type IssuedLicense,
  type LicenseRequest,
} from './licenses.ts';
export { currentAnchor, makeInstaller, type InstallerOptions } from './vendor-installer.ts';
export { moveTree, type MovedTree, type MoveRequest } from './bucket/move-tree.ts';
export { ownCheckout } from './own-checkout.ts';
export { runPublisher } from './cli/program.ts';
export type { PublisherEnvironment } from './cli/console.ts';
export { makeOfflineBundle, type BundleRequest, type SignedBundle } from './offline-bundle.ts';
export { workspaceStatus, type LicenseExpiry, type TierStatus, type WorkspaceStatus } from './status.ts';
export type { RoleExpiry } from './expiry.ts';
export { recoverWorkspace, type Recovery, type RecoveryRequest } from './recovery/recover.ts';
