/** @file The former names of renamed exports. */
import type { ForkTreeLimits } from './forks/fork-tree.ts';
import type { EvidenceCheck } from './guard/evidence-checks.ts';
import { type ProvenFault, decodeProvenFaults } from './guard/evidence-register.ts';
import {
  type PendingEvidenceCheck,
  verifyPendingEvidence,
  emitSealed,
  reportMisbehaviour,
} from './guard/log-evidence.ts';

/** @deprecated Use {@link ProvenFault}. */
export type Conviction = ProvenFault;

/** @deprecated Use {@link decodeProvenFaults}. */
export const decodeConvictions = decodeProvenFaults;

/** @deprecated Use {@link EvidenceCheck}. */
export type Inquiry = EvidenceCheck;

/** @deprecated Use {@link PendingEvidenceCheck}. */
export type OpenInquiry = PendingEvidenceCheck;

/** @deprecated Use {@link verifyPendingEvidence}. */
export const askOpen = verifyPendingEvidence;

/** @deprecated Use {@link emitSealed}. */
export const tellSealed = emitSealed;

/** @deprecated Use {@link ForkTreeLimits}. */
export type LaneLimits = ForkTreeLimits;

/** @deprecated Use {@link reportMisbehaviour}. */
export const report = reportMisbehaviour;
