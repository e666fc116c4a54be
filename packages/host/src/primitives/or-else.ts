import { errorFrom, type HyperSyncError } from '@hypersync/base';

/** Awaits a promise. If it rejects, runs `cleanUp` and then rethrows. */
export async function orElse<T>(promised: Promise<T>, undo: (error: HyperSyncError) => Promise<void>): Promise<T> {
  try {
    return await promised;
  } catch (thrown) {
    await undo(errorFrom(thrown));
    throw thrown;
  }
}
