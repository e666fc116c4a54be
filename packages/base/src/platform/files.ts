import fs from 'node:fs';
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
