import { errorFrom, type HyperSyncError } from '@hypersync/base';

/** Awaits a promise. If it rejects, runs `cleanUp` and then rethrows. */
export async function cleanUpOnError<T>(
  promise: Promise<T>,
  cleanUp: (error: HyperSyncError) => Promise<void>,
): Promise<T> {
  try {
    return await promise;
  } catch (thrown) {
    await cleanUp(errorFrom(thrown));
    throw thrown;
  }
}
