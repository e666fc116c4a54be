import { codes, errorFrom, HyperSyncError, isHyperSyncError, writeErrorCode } from '@hypersync/base';
import { hasSystemCode, systemCodeOf } from '@hypersync/base/system-error';

/**
 * Converts an error from a disk write to a HyperSyncError.
 * @param doing Describes the operation, and prefixes the system's message.
 */
export function writeError(thrown: unknown, doing: string): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const code = codeOf(thrown);
  if (code === null) return new HyperSyncError(codes.unexpected, `${doing}: ${String(thrown)}`, { cause: thrown });
  const details = { system: code };
  return new HyperSyncError(writeErrorCode(thrown), `${doing}: ${(thrown as Error).message}`, {
    cause: thrown,
    details,
  });
}

/**
 * Converts an error from a disk read to a HyperSyncError: HS-1004 for a missing or forbidden path, HS-1508 for other
 * system errors, and HS-1001 for anything else. A HyperSyncError is returned unchanged.
 */
export function readError(thrown: unknown, doing: string): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const code = codeOf(thrown);
  if (code === null) return errorFrom(thrown);
  const isPathWrong = hasSystemCode(thrown, 'EACCES', 'EPERM', 'ENOENT', 'ENOTDIR');
  return new HyperSyncError(
    isPathWrong ? codes.fileUnreadable : codes.diskError,
    `${doing}: ${(thrown as Error).message}`,
    {
      cause: thrown,
      details: { system: code },
    },
  );
}

/** Returns the system error code, such as `ENOSPC`, or null if this is not a system error. */
export function codeOf(thrown: unknown): string | null {
  const code = systemCodeOf(thrown);
  return code !== undefined && /^E[A-Z0-9]+$/.test(code) ? code : null;
}

/** Checks whether an error means that a path does not exist, which includes a parent that is not a directory. */
export function isAbsent(thrown: unknown): boolean {
  return hasSystemCode(thrown, 'ENOENT', 'ENOTDIR', 'ELOOP');
}

/** Checks whether `readFile` failed because the path is a link, a directory or a special file, or is too long. */
export function isReplaced(thrown: unknown): boolean {
  return hasSystemCode(thrown, 'ELOOP', 'EINVAL', 'ENXIO', 'EFBIG');
}

/** Checks whether an error is the one that {@link readError} returns for an I/O error or a denial. */
export function isReadFailure(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && (thrown.code === codes.diskError || thrown.code === codes.fileUnreadable);
}

/** Checks whether a stored file could not be read, or was rejected by a parser or a verifier. A bug gives false. */
export function isUnusableFile(thrown: unknown): boolean {
  return codeOf(thrown) !== null || isHyperSyncError(thrown);
}
