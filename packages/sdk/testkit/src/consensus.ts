/**
 * @file Tools for testing a mechanism: deterministic simulator, conformance suite, explorer, attackers and
 * linearizability checker. This entry point does not load the fake vendor or registry.
 */
export { convictedBy, endEpoch } from './clusters/convictions.ts';
export { runSimulation, simulate } from './simulator/simulate.ts';
export {
  FAULT_KINDS,
  OUTAGE_KINDS,
  type Attacker,
  type FaultKind,
  type FaultPlan,
  type HistoryEntry,
  type Invariant,
  type NodeView,
  type OperationDraft,
  type Outage,
  type SimulationOptions,
  type Sometimes,
  type SimulationReport,
  type Workload,
} from './simulator/options.ts';
export { VIOLATION_KINDS, type Violation, type ViolationKind } from './simulator/failures/violation.ts';
export {
  checkLinearizable,
  REGISTER,
  type CheckedOperation,
  type LinearizabilityVerdict,
  type SequentialModel,
} from './linearizability.ts';
export { mechanismCompliance, type ComplianceOptions } from './compliance/compliance.ts';
export { sandboxTests, type SandboxTestOptions } from './sandbox-tests.ts';
export { worldOf, type SmallWorld } from './compliance/options.ts';
export { messageCodecTests, type MessageCodec } from './message-codec.ts';
export { checkAccountability, type Accounts } from './compliance/accountability.ts';
export { collectGarbage } from './collect-garbage.ts';
export { fuzz, type FuzzReport } from './compliance/fuzz.ts';
export { campaignRun, sizeWithFaulty, type CampaignRun } from './compliance/campaign.ts';
export { addTotals, runCampaign, unmet, type CampaignTotals } from './compliance/campaign-totals.ts';
export { STATE_CHECKS, stateProblem, type StateCheck } from './compliance/state-checks.ts';
export { misreporting } from './attackers/misreporting.ts';
export { ATTACKERS, mutateBytes, randomBytes, type AttackerName } from './attackers/attackers.ts';
export { colluders } from './attackers/twins.ts';
export { attacker, type Attack, type AttackContext } from './attackers/wrapper.ts';
export {
  vectorSpace,
  type ApproximateSpace,
  type PossibleInputs,
  type VectorSpaceOptions,
} from './oracles/approximate-space.ts';
export { hullDistance } from './oracles/hull.ts';
export { convictionsAgree, neverDecreases, oneLeaderPerTerm, ordered } from './invariants.ts';
export { ofAgreements } from './agreement-invariants.ts';
export { explore, type ExploreReport } from './explorer/explore.ts';
export type { ExploreOptions } from './explorer/options.ts';
export { KeyedCluster } from './clusters/keyed-cluster.ts';
