import fs from 'node:fs';
import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { unlessMissing } from '../system-error.ts';
import { IS_LINUX } from './support.ts';

const { O_DIRECTORY, O_NOFOLLOW, O_RDONLY, S_IWUSR } = fs.constants;

/** Whether O_DSYNC makes a write durable. On macOS, it does not flush the drive's cache, as libuv's fdatasync does. */
export const HAS_DURABLE_DSYNC: boolean = IS_LINUX;

/** Renames a file or directory. macOS refuses that for a read-only directory, which is writable meanwhile there. */
export function renameEntry(from: string, to: string): void {
  const stat = IS_LINUX ? undefined : fs.lstatSync(from, { throwIfNoEntry: false });
  if (stat === undefined || !stat.isDirectory() || (stat.mode & S_IWUSR) !== 0) return fs.renameSync(from, to);

  const mode = stat.mode & 0o7777;
  const directory = fs.openSync(from, O_RDONLY | O_NOFOLLOW | O_DIRECTORY);
  try {
    fs.fchmodSync(directory, mode | S_IWUSR);
    try {
      fs.renameSync(from, to);
    } finally {
      fs.fchmodSync(directory, mode);
    }
  } finally {
    fs.closeSync(directory);
  }
}

/**
 * Whether a path exists. Use it instead of `existsSync` where absence decides what happens to data, because
 * `existsSync` also returns false after an I/O error, a denial or a loop of links.
 * @throws HS-1004 if the system cannot tell.
 */
export function pathExists(path: string): boolean {
  try {
    return unlessMissing(() => fs.statSync(path)) !== null;
  } catch (cause) {
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${(cause as Error).message}.`, { cause });
  }
}
