import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';

/** Replaces a file atomically and durably: writes a temporary file, fsyncs it, renames it and fsyncs the directory. */
export function writeDurably(path: string, bytes: Uint8Array, mode = 0o644): void {
  const directory = dirname(path);
  const temporary = `${path}.${process.pid}.new`;
  try {
    mkdirSync(directory, { recursive: true });
    rmSync(temporary, { force: true });
    writeFlushed(temporary, bytes, mode);
    renameSync(temporary, path);
    syncDirectory(directory);
  } catch (cause) {
    throw diskError(path, cause);
  }
}

/** Creates and fsyncs a file. The caller must fsync the directory. It throws raw system errors. */
export function writeFlushed(path: string, bytes: Uint8Array, mode = 0o644): void {
  const file = openSync(path, 'wx', mode);
  try {
    for (let written = 0; written < bytes.length;) written += writeSync(file, bytes, written);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

export function syncDirectory(directory: string): void {
  const handle = openSync(directory, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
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
