import { codes, errorFrom, HyperSyncError, isHyperSyncError, writeErrorCode } from '@hypersync/base';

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
  const configuration = code === 'EACCES' || code === 'EPERM' || code === 'ENOENT' || code === 'ENOTDIR';
  return new HyperSyncError(
    configuration ? codes.fileUnreadable : codes.diskError,
    `${doing}: ${(thrown as Error).message}`,
    {
      cause: thrown,
      details: { system: code },
    },
  );
}

/** Returns the system error code, such as `ENOSPC`, or null if this is not a system error. */
export function codeOf(thrown: unknown): string | null {
  const code = thrown instanceof Error ? (thrown as { code?: unknown }).code : undefined;
  return typeof code === 'string' && /^E[A-Z0-9]+$/.test(code) ? code : null;
}

/** Checks whether an error means that a path does not exist, which includes a parent that is not a directory. */
export function isAbsent(thrown: unknown): boolean {
  return ['ENOENT', 'ENOTDIR', 'ELOOP'].includes(codeOf(thrown) ?? '');
}

/** Checks whether `readFile` failed because the path is a link, a directory or a special file, or is too long. */
export function isReplaced(thrown: unknown): boolean {
  return ['ELOOP', 'EINVAL', 'ENXIO', 'EFBIG'].includes(codeOf(thrown) ?? '');
}
