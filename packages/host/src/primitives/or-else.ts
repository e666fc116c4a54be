import { errorFrom, type HyperSyncError } from '@hypersync/base';

/** What was promised; where that fails, `undo` comes first. */
export async function orElse<T>(promised: Promise<T>, undo: (error: HyperSyncError) => Promise<void>): Promise<T> {
  try {
    return await promised;
  } catch (thrown) {
    await undo(errorFrom(thrown));
    throw thrown;
  }
}
