import type { HyperSyncError } from '@hypersync/base';

/** Returns the error that a promise is rejected with. */
export function errorOf(promise: Promise<unknown>): Promise<HyperSyncError> {
  return promise.then(
    () => Promise.reject(new Error('The call succeeded.')),
    (error: unknown) => error as HyperSyncError,
  );
}
