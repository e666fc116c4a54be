/**
 * @file The host runtime as a library: open a verified installation, run a node or a cluster, and propose, read and
 * watch.
 */
export type { TrustAnchor } from '@hypersync/trust';
export { openHost, type Host, type InstalledMechanism } from './plugins/host.ts';
export { openCarriedRelease } from './plugins/carried-release.ts';
export { checkStateMachine } from './embedded/check-machine.ts';
export { startCluster, type ClusterOptions } from './embedded/start-cluster.ts';
export { CREATE_NODE_OPTIONS, createNode, type CreateNodeOptions, type NewNode } from './create-node.ts';
export type { BootstrapOptions, PeerOptions } from './node/bootstrap.ts';
export type { Convicted, KeptProof } from './epoch/convictions.ts';
export type { ClusterMember, Epoch } from './epoch/epoch.ts';
export type {
  Migration,
  MigrationOptions,
  MigrationPhase,
  MigrationPlan,
  MigrationTarget,
} from './migration/coordinator.ts';
export { assessMigration, type MigrationAssessment } from './migration/compatibility.ts';
export type { JoinProgress } from './migration/joiners.ts';
export type { Cluster, ClusterCallOptions, ClusterReport } from './embedded/cluster.ts';
export { clientHandler } from './service/client-handler.ts';
export { lockDataFolder } from './datadir/durable-storage.ts';
export { recoverNode } from './recovery/recover-node.ts';
export type { Health, MemberHealth, MemberState, MigrationReadiness, Unreadiness } from './health/health.ts';
export { FINDING_KINDS, type Finding, type FindingKind } from './epoch/node-event.ts';
export type { ClusterCheck, MemberCheck } from './integrity/cluster-check.ts';
export type { Integrity, IntegrityReport } from './integrity/integrity.ts';
export { Outage, PATIENCE, type Patience } from './health/outage.ts';
export { ReadinessWatchdog } from './service/readiness-watchdog.ts';
export { awaitScheduledEpoch, reportOf, type MemberReport, type NodeReport } from './node/report.ts';
export type { CallOptions, Committed, ProposeOptions, ReadAnswer, ReadOptions } from './requests/calls.ts';
export type { Node } from './node/node.ts';
export type { EpochCertificate, EpochSignature } from './epoch/certifier.ts';
export type { NodeEvent } from './epoch/node-event.ts';
export type { NodeStats, NumberedEvent, Traffic } from './telemetry/node-stats.ts';
export type { ActivitySample } from './telemetry/activity.ts';
export { describeEvent, type EventDescription } from './telemetry/event-texts.ts';
export { LOG_LEVELS, logEvents, openLog, type Log, type LogLevel } from './telemetry/log.ts';
export { publicKeyOf, requireDistinctKeys, requirePublicKeys } from './driver/key-ring.ts';
export { verifyConviction } from './governance/verify-proof.ts';
export { requireValidConfig, validateMechanismConfig } from './plugins/config.ts';
export { licenseWarning, type LicenseWarning } from './plugins/license-warning.ts';
export { expiryOf } from '@hypersync/entitlement';
export { checkNodes, type NodeLimits } from './plugins/node-limits.ts';
export { Metrics, type MetricsOptions } from './metrics/metrics.ts';
export type { AuditedAct, AuditHead, AuditLog } from './audit/audit-log.ts';
export { openAuditLog, type AuditLogOptions } from './audit/open-audit-log.ts';
export { nodeAuditPaths } from './audit/files.ts';
export { applyRetention } from './audit/retention.ts';
export { verifyAudit, verifyAuditExport, type AuditSummary, type VerifyOptions } from './audit/verify-audit.ts';
export type { AuditEntry } from './audit/entry.ts';
export type { LeaderMove, LeaderStatus } from './leadership/leadership.ts';
export { moveLeaderFor } from './service/move-leader-for.ts';
export { changesIn, targetSettings, type SettingChanges } from './migration/plan.ts';
export { followDefaults } from './service/follow-defaults.ts';
export { setupOf } from './node/report.ts';
export type { SettingInForce } from './epoch/settings.ts';
export { migrateFor } from './service/migrate-for.ts';
export { followClusterKeys, loadClusterKeys } from './node/cluster-keys.ts';
export type { ExpiringCertificate } from './security/api.ts';
export { reportRefusals } from './telemetry/refusal-reports.ts';
export { readTraceSettings } from './telemetry/otel-environment.ts';
export { Traces } from './telemetry/traces.ts';
export {
  Application,
  isApplicationFault,
  snapshotLines,
  SnapshotReader,
  type SavedState,
  type SnapshotEntry,
  type SnapshotHead,
} from '@hypersync/state';
export type { CommandContext, RulesContext, StateMachine } from '@hypersync/state';
export type { LogPosition } from '@hypersync/kv-model';
export type { WatchItem } from './telemetry/watch-buffer.ts';
export { watchNode } from './service/watch.ts';
export { withoutReserved } from './telemetry/reserved-decisions.ts';
export { checksumOf } from './telemetry/watch-buffer.ts';
export type { Lagged } from './primitives/event-stream.ts';
export { DEFAULT_KEY, proposed, type KeyedValue, type Proposal } from '@hypersync/state';
export { multiSignatureDriver, type MultiSignatureDriver } from './driver/multi-signatures.ts';
export { selfTest, type MechanismResult, type SelfTestOptions, type SelfTestResult } from './embedded/self-test.ts';
export { DEFAULT_LIMITS, type PluginLimits, type SandboxCode } from '@hypersync/sandbox';
export { replayRecord, type ReplayedCall, type ReplayOptions } from './replay/replay.ts';
export { recordInFolder, replayNode, summarizeRecord } from './replay/replay-node.ts';
export { packRecord, unpackRecord } from './replay/saved-record.ts';
export type { EpochRecord } from './replay/record-files.ts';
export type { Decided } from './replay/invariants.ts';
export { runningQuarantines } from './metrics/running-quarantines.ts';
export { describeQuarantine, type Quarantine, type Quarantines } from './plugins/quarantines.ts';
export type { StoredEntry } from '@hypersync/state';
export type { StoreReader } from '@hypersync/state';
export type { NodeStore, StoreOptions, StoreStatus, StoreWatch } from './node/node-store.ts';
export { FEATURE_VERSION } from './epoch/epoch.ts';
export { storeSettingsOf, withSecurity } from './epoch/features.ts';
export { featureVersionOf } from './epoch/old-rules.ts';
export type { RecordView } from '@hypersync/state';
export type { StoreSettings } from '@hypersync/state';
export { KEY_OVERHEAD, maxKeysAt, requestLimitsOf, STORE_SETTING_RANGES } from '@hypersync/state';
export type { StateUsage } from './epoch-kinds/epoch-kind.ts';
export { callFor } from './service/call-for.ts';
export { restoreFor } from './service/restore-for.ts';
export { executeFor } from './service/execute-for.ts';
export { IdempotentOperation } from './requests/client-operation.ts';
export { holdRevision, type HeldRevision, resumeBackup, securityToSave, startBackup } from './service/backup.ts';
export { runningApplication, startApplicationBackup } from './service/application-backup.ts';
export { localEntries } from './service/local-backup.ts';
export { requireWholeState } from './mechanism-state/backup.ts';
export { readEntry } from './service/local-store.ts';
export { GOVERNANCE_RANGES, MAX_STAKE, type GovernanceSettings } from './epoch/governance-record.ts';
export {
  isKnownTimeZone,
  UPGRADE_POLICY_RULES,
  WEEKDAYS,
  type MaintenanceWindow,
  type UpgradePolicy,
  type Weekday,
} from './epoch/upgrade-policy.ts';
export { reportUnattendedUpgrades, startUnattendedUpgrades, type UnattendedReport } from './unattended/service.ts';
export type { EpochPeriod } from './epoch/epoch-history.ts';
export { listEpochs, recentEpochsOf, type EpochPage } from './node/epoch-report.ts';
export type { MultiSignatureProblem, MultiSignatureStatus } from './telemetry/multisig-status.ts';
export type { GovernanceChange } from './governance/requests.ts';
export {
  governanceReportOf,
  stakeHistoryOf,
  type GovernanceReport,
  type MemberStanding,
  type StakeHistoryEntry,
} from './node/governance-report.ts';
export {
  AUDIT_FULL_ACTIONS,
  DEFAULT_SECURITY,
  isSecuritySettings,
  SECURITY_LIMITS,
  securityDigest,
  unpackSecurity,
  withRevocations,
  type AuditRequirements,
  type RevokedKey,
  type SecuritySettings,
} from './epoch/security-settings.ts';
export { isKeyRecordFull, keyRecordsOf, memberKeysOf, revokedKeysOf, withCredentials } from './epoch/credentials.ts';
export * from './security/api.ts';
export { repeatForPeers } from './primitives/repeat-interval.ts';
export { describeSettings, SettingsComparison, type SettingsSummary } from './security/comparison.ts';
export { quorumOf } from './epoch/quorum.ts';
export type * from './upgrade/api.ts';
export { UpdaterLink } from './upgrade/updater-link.ts';
export type * from './license/api.ts';
export type { ClusterLicense } from './license/cluster-license.ts';
export { openClusterLicense, startUpgrades } from './node/start-upgrades.ts';
export { refuseDowntimeOnHost } from './upgrade/downtime.ts';
export { checkDataDirectory, hasAdoptedSecurity, storedMechanism } from './node/check-data.ts';
export { LOSS_KINDS, type DataLoss } from './migration/data/losses.ts';
export { wipeNode, type WipeOptions } from './recovery/wipe-node.ts';
export {
  clusterFileOf,
  forgetCluster,
  openExportedClusterFile as openClusterFile,
  readClusterFile,
} from './datadir/cluster-file.ts';
export type { IdentityStatus } from './node/identity-status.ts';
export type { TransferProgress } from './transfer/progress.ts';
