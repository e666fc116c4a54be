import { codes, errorFrom, isHyperSyncError, redact, type ErrorCode } from './index.ts';
import { isSystemCallError } from './system-error.ts';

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
  return warnUnless(task, (thrown) => TRANSIENT.has(errorFrom(thrown).code));
}

/**
 * Creates the error handler of work that may fail without harm, such as cleanup or an attempt that is repeated. It
 * reports only what points to a bug: anything but a classified error, a failed system call or an abort.
 */
export function bestEffortErrorHandler(task: string): (thrown: unknown) => void {
  return warnUnless(task, (thrown) => {
    if (isHyperSyncError(thrown)) return thrown.code !== codes.unexpected;
    return isSystemCallError(thrown) || (thrown instanceof Error && thrown.name === 'AbortError');
  });
}

function warnUnless(task: string, isExpected: (thrown: unknown) => boolean): (thrown: unknown) => void {
  let lastWarning = '';
  return (thrown) => {
    if (isExpected(thrown)) return;
    const { code, message } = errorFrom(thrown);
    const warning = `${task} failed: ${redact(message)}`;
    if (warning === lastWarning) return;
    lastWarning = warning;
    process.emitWarning(warning, { code });
  };
}
