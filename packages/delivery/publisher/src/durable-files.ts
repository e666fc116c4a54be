import { readFileSync, statSync } from 'node:fs';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { hasSystemCode } from '@hypersync/base/system-error';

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
    if (hasSystemCode(cause, 'ENOENT')) return null;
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

const RESOURCE_ERRORS = ['ENOSPC', 'EDQUOT', 'EROFS', 'EMFILE', 'ENFILE'];

/** Converts a failed file operation to HS-1005 if a resource is used up, and to HS-1004 otherwise. */
export function diskError(path: string, cause: unknown): HyperSyncError {
  const code = hasSystemCode(cause, ...RESOURCE_ERRORS) ? codes.noSpace : codes.fileUnreadable;
  return new HyperSyncError(code, `${path}: ${errorFrom(cause).message}`, { cause });
}
