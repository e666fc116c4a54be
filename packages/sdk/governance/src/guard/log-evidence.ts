import { MECHANISM_FEATURES, type Epoch, type Micros, type NodeId } from '@hypersync/interface';
import type { Authenticator, EffectsBuilder, Ledger, RequestTracker } from '@hypersync/consensus-kit';
import type { ByzantineGuard } from './byzantine-guard.ts';
import type { EvidenceCheck } from './evidence-checks.ts';

/** A state with a request tracker. `desk` is the field's former name, which is still accepted. */
type WithRequestTracker = { readonly requestTracker: RequestTracker } | { readonly desk: RequestTracker };

/** The parts of a total-order mechanism's state that are needed to seal an epoch. */
export type SealingState = WithRequestTracker & {
  readonly setup: { readonly self: NodeId; readonly epoch: Epoch; readonly featureVersion?: number | undefined };
  readonly now: Micros;
  readonly fx: EffectsBuilder<'total-order'>;
  readonly guard: ByzantineGuard;
  readonly ledger: Ledger;
  /** True once the `sealed` effect has been emitted since the last restart. */
  sealedTold: boolean;
};

/** The inbox entry for an evidence check in progress. The mechanism passes its result to `ByzantineGuard.answer`. */
export interface PendingEvidenceCheck {
  readonly t: 'inquiry';
  readonly id: number;
}

/** The state of a mechanism that commits evidence first and has each member verify it afterwards. */
export type EvidenceState = SealingState & {
  readonly authenticator: Authenticator<'total-order'>;
  /** The mechanism's `Inbox`. */
  readonly inbox: {
    enter(from: NodeId, message: PendingEvidenceCheck, bytes: number): Uint8Array | null;
    leave(tag: Uint8Array): unknown;
  };
};

/**
 * The inbox quota charged for one check, in bytes. The number of checks is bounded by the log's limit on accusations.
 */
const CHECK_BYTES = 64;
const NO_FAULTS = new Uint8Array(0);

function requestTrackerOf(s: WithRequestTracker): RequestTracker {
  return 'requestTracker' in s ? s.requestTracker : s.desk;
}

/**
 * Emits the guard's reports as effects. Also submits provable ones to the log, because only committed evidence removes
 * a vote. It skips offenders that were already accused.
 * @param participating Whether this member still takes part in the protocol and may submit operations.
 */
export function reportMisbehaviour(s: EvidenceState & { readonly accused: Set<NodeId> }, participating: boolean): void {
  for (const found of s.guard.takeReports()) {
    s.fx.evidence(found);
    const { culprit, provable, proof } = found;
    const isKnown = s.accused.has(culprit) || s.guard.isDoomed(culprit) || culprit === s.setup.self;
    if (provable && !isKnown && participating && s.ledger.sealed === null && requestTrackerOf(s).accuse(proof))
      s.accused.add(culprit);
  }
}

/** Handles a committed accusation. The epoch cannot end until this member has checked it. */
export function decideAccusation(s: EvidenceState, submitter: NodeId, bytes: Uint8Array): void {
  const check = s.guard.decide(s.now, s.ledger.index, submitter, bytes);
  if (check !== null) verifyEvidence(s, check);
}

/** Verifies the committed accusations that are not checked yet. Call it after restoring a snapshot. */
export function verifyPendingEvidence(s: EvidenceState): void {
  for (const check of s.guard.openInquiries()) verifyEvidence(s, check);
}

/** Requests verification under this node's own quota, so that a flooding peer cannot block it. */
function verifyEvidence(s: EvidenceState, { id, statements }: EvidenceCheck): void {
  const { self } = s.setup;
  const tag = s.inbox.enter(self, { t: 'inquiry', id }, CHECK_BYTES);
  if (tag === null) throw new RangeError('The committed evidence exceeds the capacity of the verification inbox.');
  const verdict = s.authenticator.verifyGroup(s.fx, self, tag, statements);
  if (verdict?.kind !== 'group') return;
  s.inbox.leave(tag);
  s.guard.answer(s.now, id, verdict.valid);
}

/**
 * Emits the `sealed` effect once a stop sign is decided and all committed evidence is checked. It must wait for the
 * checks, because their results determine who votes in the next epoch. Call it at the end of every step, because a
 * block may contain evidence after the stop sign.
 */
export function emitSealed(s: SealingState): void {
  const sign = s.ledger.sealed;
  if (sign === null || s.sealedTold) return;
  requestTrackerOf(s).sealed(s.fx);
  if (!s.guard.mayEndEpoch) return;
  s.sealedTold = true;
  s.guard.endEpoch(s.now, (s.setup.featureVersion ?? 0) >= MECHANISM_FEATURES.keptProofs);
  const position = { class: 'total-order' as const, epoch: s.setup.epoch, index: s.ledger.index };
  s.fx.seal({ sign, position, state: s.guard.convictions.length === 0 ? NO_FAULTS : s.guard.encodeDecided() });
}
