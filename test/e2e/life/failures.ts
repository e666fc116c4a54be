/** @file Classifies the errors of the client library, the REST API and the etcd API. */
import assert from 'node:assert/strict';
import { codes, isHyperSyncError } from '@hypersync/base';

const GRPC = { deadlineExceeded: 4, notFound: 5, permissionDenied: 7, unavailable: 14, unauthenticated: 16 };

const DENIED = new Set<unknown>(['HS-2211', 'HS-2302', GRPC.permissionDenied]);
const NO_SUCH_LEASE = new Set<unknown>(['HS-2403', GRPC.notFound]);
const UNAUTHENTICATED = new Set<unknown>(['HS-2210', 'HS-2301', GRPC.unauthenticated]);
/** What the manual lets a request end with while its member is down, cut off, removed or without a usable disk. */
const UNAVAILABLE = new Set<unknown>([
  codes.requestTimeout,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.storageCorrupt,
  codes.storageFailed,
  codes.nodeNotInCluster,
  codes.writeOutcomeUnknown,
  codes.noQuorum,
  codes.connectionLost,
  codes.nodeNotReady,
  codes.dataKeysUnavailable,
  'ECONNREFUSED',
  'ECONNRESET',
  'EPIPE',
  GRPC.deadlineExceeded,
  GRPC.unavailable,
]);

/** Returns the code of an error. The etcd API puts HyperSync's code at the start of the text, if etcd has none. */
export function codeOf(thrown: unknown): unknown {
  const { code, details } = thrown as { readonly code?: unknown; readonly details?: unknown };
  return (typeof details === 'string' ? /^HS-\d+/.exec(details)?.[0] : undefined) ?? code;
}

export function isUnavailable(thrown: unknown): boolean {
  // A client gives up a lease whose renewals the cluster has not answered.
  const isUnrenewed = isHyperSyncError(thrown) && thrown.details['reason'] === 'not-renewed';
  return isUnrenewed || UNAVAILABLE.has(codeOf(thrown));
}

export const assertDenied = (what: string, request: Promise<unknown>): Promise<void> =>
  assertRefused(what, request, DENIED);

export const assertNoSuchLease = (what: string, request: Promise<unknown>): Promise<void> =>
  assertRefused(what, request, NO_SUCH_LEASE);

export const assertUnauthenticated = (what: string, request: Promise<unknown>): Promise<void> =>
  assertRefused(what, request, UNAUTHENTICATED);

async function assertRefused(what: string, request: Promise<unknown>, expected: ReadonlySet<unknown>): Promise<void> {
  try {
    await request;
  } catch (thrown) {
    // The library reports the refusal of a retry as a timeout, because it cannot tell what became of the first attempt.
    const refusal = codeOf(thrown) === codes.requestTimeout ? ((thrown as Error).cause ?? thrown) : thrown;
    if (expected.has(codeOf(refusal))) return;
    throw thrown;
  }
  assert.fail(`The cluster allowed ${what}.`);
}
