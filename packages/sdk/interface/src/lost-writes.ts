/**
 * @file Constants about lost writes that the host shares with the built-in mechanisms without a total order. This entry
 * point is not published.
 */

/** The keys with which a readmitted member's storage lists the changes after the damage in its former log. */
export const SALVAGE_KEYS = {
  /** Every key in this range belongs to the list. */
  from: 'salvage/',
  to: 'salvage0',
  /** The prefixes of the keys that were last written, and last deleted. */
  put: 'salvage/put/',
  deleted: 'salvage/deleted/',
} as const;

/**
 * The `detail` of a retryable rejection because the member lacks writes that the request's context has seen. The host
 * then finds out whether any member has them.
 */
export const CONTEXT_IS_AHEAD =
  'This member has not received all writes that the context has seen. Retry, use the member that returned the context, or read the key again.';
