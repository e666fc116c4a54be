/** @file The errors that an application meets, and what they say about a write. */
import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';

/** The names of the codes that the client's calls throw, to compare with `error.code`. */
export const errorCodes = Object.freeze({
  invalidConfiguration: codes.invalidConfiguration,
  limitExceeded: codes.limitExceeded,
  requestTimeout: codes.requestTimeout,
  operationRejected: codes.operationRejected,
  unsupportedOperation: codes.unsupportedOperation,
  nodeNotRunning: codes.nodeNotRunning,
  clusterStopped: codes.clusterStopped,
  storageCorrupt: codes.storageCorrupt,
  nodeNotInCluster: codes.nodeNotInCluster,
  migrationNeedsConsent: codes.migrationNeedsConsent,
  writeOutcomeUnknown: codes.writeOutcomeUnknown,
  noQuorum: codes.noQuorum,
  stateFull: codes.stateFull,
  watchInterrupted: codes.watchInterrupted,
  invalidProof: codes.invalidProof,
  invalidReceipt: codes.invalidReceipt,
  invalidAddress: codes.invalidAddress,
  invalidCredentials: codes.invalidCredentials,
  plaintextRejected: codes.plaintextRejected,
  clientUnauthenticated: codes.clientUnauthenticated,
  clientForbidden: codes.clientForbidden,
  inFlightLimitReached: codes.inFlightLimitReached,
  connectionLost: codes.connectionLost,
  repliesDisagree: codes.repliesDisagree,
  invalidRequest: codes.invalidRequest,
  idempotencyKeyReused: codes.idempotencyKeyReused,
  invalidStoreRequest: codes.invalidStoreRequest,
  revisionCompacted: codes.revisionCompacted,
  futureRevision: codes.futureRevision,
  leaseNotFound: codes.leaseNotFound,
  leaseExists: codes.leaseExists,
  restoreFailed: codes.restoreFailed,
  invalidArgument: codes.invalidArgument,
  auditUnavailable: codes.auditUnavailable,
  personalDataDisabled: codes.personalDataDisabled,
  invalidPersonalDataRequest: codes.invalidPersonalDataRequest,
  dataKeysUnavailable: codes.dataKeysUnavailable,
  keyFileUnusable: codes.keyFileUnusable,
  personalValueDamaged: codes.personalValueDamaged,
  dataKeysMissing: codes.dataKeysMissing,
});

const UNCERTAIN: readonly ErrorCode[] = [
  codes.requestTimeout,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.storageCorrupt,
  codes.writeOutcomeUnknown,
  codes.noQuorum,
  codes.connectionLost,
  codes.repliesDisagree,
];

/**
 * Whether a write that has failed with this error may have taken effect, or may still do so. If not, the write has
 * changed nothing.
 */
export function mayHaveTakenEffect(error: unknown): boolean {
  if (!isHyperSyncError(error) || !UNCERTAIN.includes(error.code)) return false;
  // A client that is closed or has wrong settings fails at once, and a loop that repeats the write would never end.
  const { sent, closed, misconfigured } = error.details;
  return sent === true || (closed !== true && misconfigured === undefined);
}

/** Returns an error for which `mayHaveTakenEffect` holds: this one, or HS-2058 with this one as its cause. */
export function asUncertain(error: unknown, message = 'The write may have taken effect.'): unknown {
  if (mayHaveTakenEffect(error)) return error;
  const reason = error instanceof Error ? ` ${error.message}` : '';
  return new HyperSyncError(codes.writeOutcomeUnknown, message + reason, { cause: error });
}
