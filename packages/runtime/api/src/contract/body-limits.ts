import { LIMITS } from '@hypersync/base';
import type { Operation } from './operation.ts';

/** The largest size and nesting depth of a JSON body. */
export interface BodyLimits {
  readonly maxBytes: number;
  readonly maxDepth: number;
}

const MAX_DEPTH = 16;
/** A nested transaction is an object in an operation in a branch. */
const LEVELS_PER_TRANSACTION = 3;

/**
 * Returns the limits on the body of an operation. The body of a write also has room for the store's keys and values
 * as base64.
 *
 * @param requestBytes The cluster's limit on the keys and values of one request. The default is the highest limit.
 */
export function bodyLimitsOf({ body }: Operation, requestBytes: number = LIMITS.storeRequestBytes): BodyLimits {
  if (body?.carries === undefined) return { maxBytes: LIMITS.requestBytes, maxDepth: MAX_DEPTH };
  return {
    maxBytes: LIMITS.requestBytes + 4 * Math.ceil(requestBytes / 3),
    maxDepth: body.carries === 'transaction' ? MAX_DEPTH + LEVELS_PER_TRANSACTION * LIMITS.txnDepth : MAX_DEPTH,
  };
}
