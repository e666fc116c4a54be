/** @file The result of a member's preflight checks, and its wording in plans and in the `ready` message. */
import type { HyperSyncError } from '@hypersync/base';

/** The result of one member's preflight checks. */
export type Readiness =
  | { readonly kind: 'ready' }
  | { readonly kind: 'unreachable' }
  /** The member's runtime does not support the epoch's feature version. */
  | { readonly kind: 'unsupported'; readonly featureVersion: number }
  /** The member is to be replaced, but the node that answers under its name has data. */
  | { readonly kind: 'in-use' }
  /**
   * The member to be replaced has data, but the request changes neither its key nor its address, so that node may be
   * the replacement.
   */
  | { readonly kind: 'in-place' }
  /** This node has too many unanswered requests of the coordinator. */
  | { readonly kind: 'busy' }
  /** This node cannot decode the epoch record, or one of its checks has failed. */
  | { readonly kind: 'unreadable' | 'failed'; readonly error: HyperSyncError }
  /** A peer has objected in these words, which are only for people to read. */
  | { readonly kind: 'refused'; readonly detail: string };

/** Describes a result in words that follow the member's name. The text is empty if the member is ready. */
export function describeReadiness(readiness: Readiness): string {
  switch (readiness.kind) {
    case 'ready':
      return '';
    case 'unreachable':
      return 'is unreachable';
    case 'unsupported':
      return `runs a release that does not support feature version ${readiness.featureVersion}`;
    case 'in-use':
      return 'still has its data. Stop it, and start its replacement with an empty data directory';
    case 'in-place':
      return 'already has this key and address, and is running with its data. If an earlier request has replaced it, nothing is left to do';
    case 'busy':
      return 'has too many pending migration requests';
    case 'unreadable':
      return `cannot read the request: ${asClause(readiness.error)}`;
    case 'failed':
      return `reports ${readiness.error.code}: ${asClause(readiness.error)}`;
    case 'refused':
      return readiness.detail;
  }
}

/**
 * Interprets the `problem` of a peer's `ready` message about an epoch of `featureVersion`.
 *
 * @param declared The newest feature version that the peer's runtime has declared, if any.
 */
export function readinessOfPeer(problem: string, featureVersion: number, declared: number | null): Readiness {
  if (problem === '') return { kind: 'ready' };
  const isUnsupported = declared !== null && declared < featureVersion;
  return isUnsupported ? { kind: 'unsupported', featureVersion } : { kind: 'refused', detail: problem };
}

/** Returns an error's message without its final period, to be embedded in a longer sentence. */
function asClause({ message }: HyperSyncError): string {
  return message.replace(/\.$/, '');
}
