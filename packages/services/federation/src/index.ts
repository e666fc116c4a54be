/** @file Leader election among agents, roles, container handover and the forge. */
export { startAgent, type Agent } from './agent/agent.ts';
export { DEFAULT_AGENT_LISTEN, type AgentOptions } from './agent/options.ts';
export { fetchAgentStatus, type AgentMode, type AgentStatus } from './agent/status.ts';
export { signedDeployTarget } from './containers/deploy-auth.ts';
export type { DeployPatch, DeployRequest, PublishedPort } from './containers/deploy-request.ts';
export { engineAddressFrom, type EngineAddress } from './containers/engine-address.ts';
export { openHandover, type Handover, type HandoverOptions, type HandoverStatus } from './containers/handover.ts';
export type { DeployBounds } from './containers/spec/bounds.ts';
export type { ResourceLimits, VolumeMount } from './containers/spec/request.ts';
export { clusterDeploymentStore } from './election/cluster/deployment-store.ts';
export {
  readClusterHistory,
  readClusterStatus,
  type ClusterEnvironmentStatus,
  type ClusterNodeStatus,
} from './election/cluster/status.ts';
export { switchOver, type SwitchoverResult } from './election/cluster/switchover.ts';
export { ConsensusLeaseElection } from './election/consensus-lease.ts';
export type {
  ConsensusLeaseOptions,
  Election,
  ElectionOptions,
  HighestEpochOptions,
  Peer,
} from './election/election.ts';
export { HighestEpochElection } from './election/highest-epoch.ts';
export { startForge, type Forge, type ForgeOptions, type LedgerOptions } from './forge/forge.ts';
export { ForgeClient, type ForgeClientOptions } from './protocol/forge-client.ts';
export { forgeDeploymentStore } from './protocol/forge-deployment-store.ts';
export { verifyLeaseToken, type LeaseClaims, type LeaseExpectations } from './protocol/lease-token.ts';
export type { Log, LogFields, LogLevel } from './protocol/log.ts';
export type {
  AgentIdentity,
  ConsensusReport,
  ElectionMethod,
  EnvironmentStatus,
  FederationStatus,
  Heartbeat,
  HeartbeatAnswer,
  HistoryAnswer,
  HistoryEntry,
  HistoryQuery,
  LeaderAnswer,
  LeaseKeys,
  NodeStatus,
  ReportAnswer,
  SwitchoverRequest,
} from './protocol/messages.ts';
export { Seals, signRequest } from './protocol/signing.ts';
export type { ContainerSummary, DeploymentStore, DeploySummary, EngineState, Workload } from './protocol/workload.ts';
export type { GuardedOptions, GuardedResult } from './role/guarded-command.ts';
export type { Hook, HookOptions } from './role/hooks.ts';
export { NotLeaderError } from './role/not-leader-error.ts';
export {
  Role,
  type Demotion,
  type DemotionReason,
  type LeaderDetails,
  type Promotion,
  type RoleOptions,
} from './role/role.ts';
