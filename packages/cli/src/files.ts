import { readFileSync, statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';

/** A file that a person named. Throws HS-1004 where it cannot be read, HS-1008 where it is larger than it may be. */
export function readBytes(path: string, maxBytes: number): Uint8Array {
  try {
    const { size } = statSync(path);
    if (size > maxBytes)
      throw new HyperSyncError(codes.limitExceeded, `${path} has ${size} bytes, more than ${maxBytes}.`);
    return readFileSync(path);
  } catch (thrown) {
    if (thrown instanceof HyperSyncError) throw thrown;
    const { code = 'unknown' } = thrown as NodeJS.ErrnoException;
    const why =
      { ENOENT: 'there is no such file', EACCES: 'this user may not', EISDIR: 'it is a folder' }[code] ?? code;
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${why}.`, {
      cause: thrown,
      details: { path },
    });
  }
}
