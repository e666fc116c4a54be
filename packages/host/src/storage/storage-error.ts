import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';

/** Returns the error for durable data that is missing or corrupt. */
export function damaged(file: string, offset: number, what: string): HyperSyncError {
  return new HyperSyncError(codes.storageCorrupt, `${file} is corrupt at byte ${offset}: ${what}.`, {
    details: { file, offset },
  });
}

/**
 * Converts an I/O error into HS-2027.
 *
 * @param context What failed, such as "Cannot read <path>".
 */
export function storageError(thrown: unknown, doing: string): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { code, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined) return errorFrom(thrown);
  return new HyperSyncError(codes.storageFailed, `${doing}: ${message}`, { cause: thrown, details: { system: code } });
}
