/** @file What a member's deduplication table says about an operation, as a result or an error for its client. */
import { codes, HyperSyncError } from '@hypersync/base';
import { EVICTED_EARLY, UNTRACKED, type OperationResult } from './dedup-table.ts';
import { RESULT_DROPPED, SEQUENCE_REUSED, SUPERSEDED } from './dedup/retention.ts';
import type { ReplicatedState } from './replicated-state.ts';

/** The session and sequence number by which the cluster recognizes the retries of an operation. */
export interface OperationId {
  readonly id: number;
  readonly sequence: number;
}

/** Whether the table would keep the operation from being applied, however long ago it was first sent. */
function isRecognized(state: ReplicatedState, operation: OperationId): boolean {
  return state.canDeduplicate(Number.NEGATIVE_INFINITY, operation);
}

/** Whether the table has lost the operation within the window, as it can up to feature version 2. */
export function wasEvictedEarly(state: ReplicatedState, { id, sequence }: OperationId): boolean {
  return state.indexOf(id, sequence) === EVICTED_EARLY;
}

/** Whether this member remembers a decision of the operation, with or without its result. */
export function wasDecided(state: ReplicatedState, operation: OperationId): boolean {
  if (!isRecognized(state, operation)) return wasEvictedEarly(state, operation);
  const answer = state.answer(operation.id, operation.sequence);
  return answer !== SUPERSEDED && answer !== SEQUENCE_REUSED;
}

/** Whether this member remembers a decision of the operation, with its result. */
export function hasResult(state: ReplicatedState, operation: OperationId): boolean {
  return (
    isRecognized(state, operation) &&
    wasDecided(state, operation) &&
    state.answer(operation.id, operation.sequence) !== RESULT_DROPPED
  );
}

/**
 * Returns the result of an operation whose log entry the member has applied.
 *
 * @throws HS-2058 if the result is no longer known.
 * @throws HS-2310 if the operation was not applied because its sequence number belongs to another request.
 */
export function resultOf(state: ReplicatedState, operation: OperationId): OperationResult {
  const answer = state.answer(operation.id, operation.sequence);
  if (answer === RESULT_DROPPED || (answer === null && wasLost(state, operation))) throw resultGone();
  if (answer === SUPERSEDED)
    throw outcomeError(
      'The write was not applied now, because its session has moved past it. It may have been decided earlier, but then its result is gone.',
    );
  if (answer === SEQUENCE_REUSED)
    throw new HyperSyncError(
      codes.idempotencyKeyReused,
      'The session and sequence number were already used with a different request. Nothing was written.',
      { hint: 'Give each write of a session a higher sequence number, and repeat a number only in a retry.' },
    );
  return answer;
}

function wasLost(state: ReplicatedState, operation: OperationId): boolean {
  return !isRecognized(state, operation) && state.indexOf(operation.id, operation.sequence) !== UNTRACKED;
}

/** Creates HS-2058 for a retry of a write whose result is no longer known. */
export function resultGone(): HyperSyncError {
  return outcomeError('The write was already decided and is not applied again, but its result is gone.');
}

function outcomeError(message: string): HyperSyncError {
  return new HyperSyncError(codes.writeOutcomeUnknown, message, {
    hint: 'Do not send it as a new write. Read the keys concerned to learn its effect.',
    details: { retryable: false },
  });
}
