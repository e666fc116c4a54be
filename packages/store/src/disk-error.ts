import { codes, errorFrom, HyperSyncError, isHyperSyncError, writeErrorCode } from '@hypersync/base';

/** Whatever writing to the disk threw, as one of ours: what was being done, and Node's own words. */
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
 * The same for reading: what may not be read is a matter of configuration, the rest of the disk. Ours stay what they are;
 * what did not come from the system is HS-1001.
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

/** The system's name of an error (`ENOSPC`), or null for what did not come from the system. */
export function codeOf(thrown: unknown): string | null {
  const code = thrown instanceof Error ? (thrown as { code?: unknown }).code : undefined;
  return typeof code === 'string' && /^E[A-Z0-9]+$/.test(code) ? code : null;
}
