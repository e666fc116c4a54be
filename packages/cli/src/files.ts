import { readFileSync, statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';

/**
 * Reads a file that the user named.
 * @throws HS-1004 if it is unreadable, HS-1008 if it exceeds `maxBytes`.
 */
export function readBytes(path: string, maxBytes: number): Uint8Array {
  try {
    const { size } = statSync(path);
    if (size > maxBytes)
      throw new HyperSyncError(codes.limitExceeded, `${path} is ${size} bytes long; the limit is ${maxBytes}.`);
    return readFileSync(path);
  } catch (thrown) {
    if (thrown instanceof HyperSyncError) throw thrown;
    const { code = 'unknown' } = thrown as NodeJS.ErrnoException;
    const why =
      { ENOENT: 'the file does not exist', EACCES: 'permission denied', EISDIR: 'it is a directory' }[code] ?? code;
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${why}.`, {
      cause: thrown,
      details: { path },
    });
  }
}
