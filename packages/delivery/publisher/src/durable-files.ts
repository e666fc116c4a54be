import { readFileSync, statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';

/** Replaces a file atomically and durably: writes a temporary file, fsyncs it, renames it and fsyncs the directory. */
export function writeDurably(path: string, bytes: Uint8Array, mode = 0o644): void {
  try {
    replaceFileSync(path, bytes, { mode, temporary: `${path}.${process.pid}.new` });
  } catch (cause) {
    throw diskError(path, cause);
  }
}

/**
 * Reads a file, or returns null if it does not exist.
 * @throws HS-1008 if it exceeds `maxBytes`.
 */
export function readBounded(path: string, maxBytes: number): Uint8Array | null {
  let size: number;
  try {
    size = statSync(path).size;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw diskError(path, cause);
  }
  if (size > maxBytes)
    throw new HyperSyncError(codes.limitExceeded, `${path} has ${size} bytes, more than ${maxBytes}.`);
  try {
    return new Uint8Array(readFileSync(path));
  } catch (cause) {
    throw diskError(path, cause);
  }
}

const RESOURCE_ERRORS: readonly (string | undefined)[] = ['ENOSPC', 'EDQUOT', 'EROFS', 'EMFILE', 'ENFILE'];

export function diskError(path: string, cause: unknown): HyperSyncError {
  const { code, message } = cause as NodeJS.ErrnoException;
  return new HyperSyncError(
    RESOURCE_ERRORS.includes(code) ? codes.noSpace : codes.fileUnreadable,
    `${path}: ${message}`,
    {
      cause,
    },
  );
}
