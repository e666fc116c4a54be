/** @file Tells the expected failures of file operations from the others, so that an I/O error is never "no file". */
import { codes, HyperSyncError } from '@hypersync/base';
import { isMissingFile } from '@hypersync/base/system-error';

/** Returns HS-1004 for a failed system call on a path. */
export function cannotRead(path: string, cause: unknown): HyperSyncError {
  const { code } = cause as NodeJS.ErrnoException;
  return new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${code}.`, { cause, details: { path } });
}

/**
 * Returns the result of an operation on a path, or null if the path does not exist.
 * @throws HS-1004 for any other failure.
 */
export async function unlessMissing<T>(path: string, read: (path: string) => Promise<T>): Promise<T | null> {
  try {
    return await read(path);
  } catch (thrown) {
    if (isMissingFile(thrown)) return null;
    throw cannotRead(path, thrown);
  }
}
