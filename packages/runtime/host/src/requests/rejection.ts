import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId, Outcome } from '@hypersync/interface';

/** A mechanism's refusal of a request. */
export type Rejection = Extract<Outcome, { kind: 'rejected' }>;

const MAX_DETAIL_LENGTH = 2000;

/** Returns the mechanism's explanation with a leading space, or nothing if it gave none. */
export function detailOf({ detail }: Rejection): string {
  return detail === undefined ? '' : ` ${detail.slice(0, MAX_DETAIL_LENGTH).toWellFormed()}`;
}

/** Converts a mechanism's final rejection to an error. */
export function rejectionError(node: NodeId, what: 'propose' | 'read', rejection: Rejection): HyperSyncError {
  const { reason } = rejection;
  const detail = detailOf(rejection);
  const hint = detail === '' ? {} : { hint: 'The request had no effect. The message says what to change.' };
  if (reason === 'overloaded') {
    const message = `The state on node "${node}" has reached the size limit of its mechanism.${detail}`;
    return new HyperSyncError(codes.stateFull, message, hint);
  }

  const code = reason === 'unsupported' && detail !== '' ? codes.unsupportedOperation : codes.operationRejected;
  const message = `Node "${node}" rejected the ${what} request: ${reason}.${detail}`;
  return new HyperSyncError(code, message, { ...hint, details: { node, reason } });
}
