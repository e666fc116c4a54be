/** @file Reads the small files that an installation can do without, and tells their loss from a failing disk. */
import { isHyperSyncError } from '@hypersync/base';
import { isAbsent, isReplaced, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';

/**
 * Reads and parses a file. Returns null if the file is missing, is not a regular file, is too long or does not parse.
 * Its content is then lost for good, whereas the content may still exist after an I/O error or a denial.
 * @throws HS-1508 for an I/O error, and HS-1004 for a denial.
 */
export function readRecord<T>(
  fs: FileSystem,
  path: string,
  maxBytes: number,
  parse: (bytes: Uint8Array) => T,
): T | null {
  try {
    return parse(fs.readFile(path, maxBytes));
  } catch (thrown) {
    if (isAbsent(thrown) || isReplaced(thrown) || isHyperSyncError(thrown)) return null;
    throw readError(thrown, `Reading ${path}`);
  }
}
