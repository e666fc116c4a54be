import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';

/** What was promised is not there, or is something else. */
export function damaged(file: string, offset: number, what: string): HyperSyncError {
  return new HyperSyncError(codes.storageCorrupt, `${file}, byte ${offset}: ${what}.`, { details: { file, offset } });
}

/** Whatever reading or writing threw, as one of ours. */
export function storageError(thrown: unknown, doing: string): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { code, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined) return errorFrom(thrown);
  return new HyperSyncError(codes.storageFailed, `${doing}: ${message}`, { cause: thrown, details: { system: code } });
}
