/** @file The published names of `@hypersync/governance`. */

// Misbehavior
export {
  ByzantineGuard,
  decideAccusation,
  decodeProvenFaults,
  emitSealed,
  readFaultClaim,
  reportMisbehaviour,
  verifyPendingEvidence,
  type EvidenceCheck,
  type ProvenFault,
} from './index.ts';

// Weights, quorums and leaders
export {
  AdaptiveQuorumManager,
  capStakes,
  commitmentTo,
  drawLeader,
  nextSeed,
  ReputationTracker,
  StakeManager,
  WeightedVotingSystem,
} from './index.ts';

// Multi-signatures and forks
export {
  ForkDetector,
  MultiSignatureManager,
  type AggregatedSignature,
  type PartialSignature,
  type VerificationRequest,
} from './index.ts';
