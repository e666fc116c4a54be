import { codes, errorFrom, redact, type ErrorCode } from '@hypersync/base';

/** The errors of a request while the cluster is not committing or the node is stopping. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set([
  codes.clusterStopped,
  codes.nodeNotRunning,
  codes.noQuorum,
  codes.requestTimeout,
  codes.writeOutcomeUnknown,
]);

/**
 * Creates the error handler of a periodic task that has no caller to fail. It ignores transient errors, and reports the
 * others as process warnings, which Node.js prints to stderr. It does not repeat the warning that it gave last.
 */
export function backgroundErrorHandler(task: string): (thrown: unknown) => void {
  let lastWarning = '';
  return (thrown) => {
    const { code, message } = errorFrom(thrown);
    const warning = `${task} failed: ${redact(message)}`;
    if (TRANSIENT.has(code) || warning === lastWarning) return;
    lastWarning = warning;
    process.emitWarning(warning, { code });
  };
}
