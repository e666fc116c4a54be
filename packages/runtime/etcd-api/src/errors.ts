/**
 * @file The statuses with which calls fail. etcd's clients recognize an error by its text, so the texts are exactly
 * etcd's.
 */
import { status } from '@grpc/grpc-js';
import { codes, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { errorForClient } from '@hypersync/network/server';

const STATUSES = {
  emptyKey: [status.INVALID_ARGUMENT, 'etcdserver: key is not provided'],
  keyNotFound: [status.INVALID_ARGUMENT, 'etcdserver: key not found'],
  valueProvided: [status.INVALID_ARGUMENT, 'etcdserver: value is provided'],
  leaseProvided: [status.INVALID_ARGUMENT, 'etcdserver: lease is provided'],
  tooManyOperations: [status.INVALID_ARGUMENT, 'etcdserver: too many operations in txn request'],
  duplicateKey: [status.INVALID_ARGUMENT, 'etcdserver: duplicate key given in txn request'],
  invalidSort: [status.INVALID_ARGUMENT, 'etcdserver: invalid sort option'],
  compacted: [status.OUT_OF_RANGE, 'etcdserver: mvcc: required revision has been compacted'],
  futureRevision: [status.OUT_OF_RANGE, 'etcdserver: mvcc: required revision is a future revision'],
  noSpace: [status.RESOURCE_EXHAUSTED, 'etcdserver: mvcc: database space exceeded'],
  leaseNotFound: [status.NOT_FOUND, 'etcdserver: requested lease not found'],
  leaseExists: [status.FAILED_PRECONDITION, 'etcdserver: lease already exists'],
  ttlTooLarge: [status.OUT_OF_RANGE, 'etcdserver: too large lease TTL'],
  requestTooLarge: [status.INVALID_ARGUMENT, 'etcdserver: request is too large'],
  tooManyRequests: [status.RESOURCE_EXHAUSTED, 'etcdserver: too many requests'],
  userEmpty: [status.INVALID_ARGUMENT, 'etcdserver: user name is empty'],
  authFailed: [status.INVALID_ARGUMENT, 'etcdserver: authentication failed, invalid user ID or password'],
  authNotEnabled: [status.FAILED_PRECONDITION, 'etcdserver: authentication is not enabled'],
  invalidToken: [status.UNAUTHENTICATED, 'etcdserver: invalid auth token'],
  permissionDenied: [status.PERMISSION_DENIED, 'etcdserver: permission denied'],
  noLeader: [status.UNAVAILABLE, 'etcdserver: no leader'],
  badTransferee: [status.FAILED_PRECONDITION, 'etcdserver: bad leader transferee'],
  stopped: [status.UNAVAILABLE, 'etcdserver: server stopped'],
  timeout: [status.UNAVAILABLE, 'etcdserver: request timed out'],
  notElected: [status.UNKNOWN, 'election: not leader'],
  nobodyElected: [status.UNKNOWN, 'election: no leader'],
  leaderKeyMissing: [status.UNKNOWN, '"leader" field must be provided'],
  sessionExpired: [status.UNKNOWN, 'mutex: session is expired'],
  // etcd has no counterpart of the following.
  responseTooLarge: [
    status.RESOURCE_EXHAUSTED,
    `${codes.limitExceeded}: The response would exceed 4 GiB, the size of the largest gRPC message. Read the range in pages with a limit, or watch it with fragments.`,
  ],
  resultTooLarge: [
    status.RESOURCE_EXHAUSTED,
    `${codes.limitExceeded}: The request has taken effect, but its response would exceed 4 GiB, the size of the largest gRPC message.`,
  ],
  responseExceedsMemory: [
    status.RESOURCE_EXHAUSTED,
    `${codes.limitExceeded}: The response would have more keys than the node's memory limit allows. Read the range in pages with a limit.`,
  ],
  resultExceedsMemory: [
    status.RESOURCE_EXHAUSTED,
    `${codes.limitExceeded}: The request has taken effect, but its response would have more keys than the node's memory limit allows.`,
  ],
  malformed: [status.INVALID_ARGUMENT, `${codes.protocolViolation}: The request is not a valid message of its method.`],
} as const satisfies Record<string, readonly [status, string]>;

type Condition = keyof typeof STATUSES;

/** A gRPC status. */
export class EtcdError extends Error {
  readonly code: status;
  /** The name of the status, if it is one of the fixed statuses above. */
  readonly condition: Condition | null;

  constructor(code: status, message: string, condition: Condition | null = null) {
    super(message);
    this.code = code;
    this.condition = condition;
  }
}

/** Returns the status for a named condition. */
export function etcdError(condition: Condition): EtcdError {
  const [code, message] = STATUSES[condition];
  return new EtcdError(code, message, condition);
}

/** Whether an error was created by {@link etcdError} for this condition. */
export function isCondition(thrown: unknown, condition: Condition): boolean {
  return thrown instanceof EtcdError && thrown.condition === condition;
}

/** What etcd's transport accepts beyond the size of a request. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;

/** The status for a request above the size limit. etcd has two, depending on how far above it is. */
export class MessageTooLarge extends EtcdError {
  constructor(length: number, maxBytes: number) {
    const frameBytes = maxBytes + GRPC_OVERHEAD_BYTES;
    const [code, message] =
      length > frameBytes
        ? [status.RESOURCE_EXHAUSTED, `grpc: received message larger than max (${length} vs. ${frameBytes})`]
        : STATUSES.requestTooLarge;
    super(code, message);
  }
}

const CONDITIONS: Partial<Record<ErrorCode, Condition>> = {
  [codes.revisionCompacted]: 'compacted',
  [codes.futureRevision]: 'futureRevision',
  [codes.stateFull]: 'noSpace',
  [codes.leaseNotFound]: 'leaseNotFound',
  [codes.leaseExists]: 'leaseExists',
  [codes.clientForbidden]: 'permissionDenied',
  [codes.inFlightLimitReached]: 'tooManyRequests',
  [codes.unfitLeader]: 'badTransferee',
  [codes.nodeNotRunning]: 'stopped',
  // Of etcd's errors, only a timeout tells a client that its write may have taken effect.
  [codes.requestTimeout]: 'timeout',
  [codes.writeOutcomeUnknown]: 'timeout',
  [codes.noQuorum]: 'timeout',
};

const OTHER_CODES: Partial<Record<ErrorCode, status>> = {
  [codes.limitExceeded]: status.INVALID_ARGUMENT,
  [codes.invalidStoreRequest]: status.INVALID_ARGUMENT,
  [codes.tooFewAuthorizers]: status.FAILED_PRECONDITION,
  [codes.unsupportedOperation]: status.FAILED_PRECONDITION,
};

/** Returns the status for an error. An error that has no counterpart in etcd keeps its HyperSync code and message. */
export function statusOf(thrown: unknown): EtcdError {
  if (thrown instanceof EtcdError) return thrown;
  const { code, message, details } = errorForClient(thrown);
  if (details['reason'] === 'key-missing') return etcdError('keyNotFound');
  if (details['limit'] === 'proposalBytes' || details['limit'] === 'requestBytes') return etcdError('requestTooLarge');
  if (details['limit'] === 'txnOperations') return etcdError('tooManyOperations');
  const condition = CONDITIONS[code];
  if (condition !== undefined) return etcdError(condition);
  const fallback = isHyperSyncError(thrown) ? status.UNAVAILABLE : status.INTERNAL;
  return new EtcdError(OTHER_CODES[code] ?? fallback, `${code}: ${message}`);
}

/** Whether a thrown value is a HyperSync error with this code. */
export function hasCode(thrown: unknown, code: ErrorCode): boolean {
  return isHyperSyncError(thrown) && thrown.code === code;
}
