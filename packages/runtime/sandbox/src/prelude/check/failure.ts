/** The finding of a failed check. If the plugin threw an exception, that is the `cause`. */
export class CheckFailure extends Error {}

/** Ends a scenario without a finding, because the settings leave no room for its writes or points. */
export class NoRoom extends Error {}

/**
 * Extracts a message from a thrown value, which may be anything, even a Proxy. This runs inside the sandbox, and only a
 * string leaves it.
 */
export function messageOf(thrown: unknown, maxLength = 500): string {
  const message: unknown = thrown instanceof Error ? thrown.message : thrown;
  return typeof message === 'string' ? message.slice(0, maxLength).toWellFormed() : 'a value that is not an Error';
}
