/** @file `@hypersync/runtime/federation`: leader election, roles and guarded commands for your own programs. */
export {
  clusterDeploymentStore,
  ConsensusLeaseElection,
  engineAddressFrom,
  ForgeClient,
  forgeDeploymentStore,
  HighestEpochElection,
  NotLeaderError,
  openHandover,
  readClusterHistory,
  readClusterStatus,
  Role,
  Seals,
  switchOver,
  verifyLeaseToken,
  type Election,
  type LeaseClaims,
} from '@hypersync/federation';
export { connect, HyperSyncError, isHyperSyncError } from '@hypersync/client';
