import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';

/** A faulty peer can cause an error with every message, so the warnings are spaced out. */
const WARNING_INTERVAL_MS = 60_000;

/**
 * Creates a function that converts a thrown value to an error that another node may see. The text of an unexpected
 * error may contain sensitive data, so it goes only into a warning of this process.
 */
export function remoteErrorFilter(task: string): (thrown: unknown) => HyperSyncError {
  const warn = backgroundErrorHandler(task);
  let quietUntil = 0;
  return (thrown) => {
    const error = errorFrom(thrown);
    if (error.code !== codes.unexpected) return error;
    if (performance.now() >= quietUntil) {
      quietUntil = performance.now() + WARNING_INTERVAL_MS;
      warn(error);
    }
    return new HyperSyncError(codes.unexpected, "It has failed unexpectedly. See that node's log for the cause.");
  };
}
