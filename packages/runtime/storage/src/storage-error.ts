import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';

/** Returns the error for durable data that is missing or corrupt. */
export function corruptionError(file: string, offset: number, what: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.storageCorrupt, `${file} is corrupt at byte ${offset}: ${what}.`, {
    details: { file, offset },
    ...(hint !== undefined && { hint }),
  });
}

/**
 * Converts an I/O error into HS-2027.
 *
 * @param context What failed, such as "Cannot read <path>".
 */
export function storageError(thrown: unknown, context: string): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { code, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined) return errorFrom(thrown);
  return new HyperSyncError(codes.storageFailed, `${context}: ${message}`, {
    cause: thrown,
    details: { system: code },
  });
}
