import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';

/** Returns the error for durable data that is missing or corrupt. */
export function corruptionError(file: string, offset: number, what: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.storageCorrupt, `${file} is corrupt at byte ${offset}: ${what}.`, {
    details: { file, offset },
    ...(hint !== undefined && { hint }),
  });
}

/** The errors that mean that a file or directory of the node is gone, or that something else is in its place. */
const WRONG_PATH = new Set(['EEXIST', 'EISDIR', 'ELOOP', 'ENOENT', 'ENOTDIR']);
const WRONG_PATH_HINT =
  'Check the path in the message. It is missing, or a file, a directory or a broken link is in its place.';

const DENIED = new Set(['EACCES', 'EPERM']);
const DENIED_HINT = 'Check the owner and the permissions of the path in the message. The user of the node must own it.';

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
    ...(WRONG_PATH.has(code) && { hint: WRONG_PATH_HINT }),
    ...(DENIED.has(code) && { hint: DENIED_HINT }),
  });
}
