import { codes, isHyperSyncError, type ErrorCode } from '@hypersync/base';

const REFUSALS: readonly ErrorCode[] = [
  codes.invalidStoreRequest,
  codes.revisionCompacted,
  codes.futureRevision,
  codes.leaseNotFound,
  codes.leaseExists,
  codes.restoreFailed,
  codes.stateFull,
  codes.limitExceeded,
];

/**
 * Whether the store itself refused a request, which it marks by giving a reason. For a command, that is the replicated
 * result: no attempt has changed anything, and every retry gets the same answer.
 */
export function isStoreRefusal(error: unknown): boolean {
  return isHyperSyncError(error) && REFUSALS.includes(error.code) && error.details['reason'] !== undefined;
}
