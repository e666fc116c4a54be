import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { decodeUserText } from '@hypersync/base';
import { readError } from '@hypersync/store';
import type { InstallerEnvironment } from './environment.ts';

/**
 * Reads a file that the user named, such as a bundle or a certificate.
 * @throws HS-1004 if it is unreadable, HS-1008 if it exceeds `maxBytes`.
 */
export function readInput({ fs, readUserFile }: InstallerEnvironment, path: string, maxBytes: number): Uint8Array {
  if (readUserFile !== undefined) return readUserFile(path, maxBytes);
  try {
    return fs.readFile(path, maxBytes);
  } catch (thrown) {
    throw readError(thrown, `Reading ${path}`);
  }
}

/** Reads a text file that the user named, in any of the encodings that editors and shells produce. */
export function readInputText(environment: InstallerEnvironment, path: string, maxBytes: number): string {
  return decodeUserText(readInput(environment, path, maxBytes), path);
}

const STICKY = 0o1000;

/** Whether only root and this user can change a file on the real disk, or put another one into its directory. */
export function isProtected(path: string): boolean {
  const [user, group] = [process.getuid?.(), process.getgid?.()];
  const real = realpathSync(path);
  return [real, dirname(real), dirname(path)].every((one) => {
    const stats = statSync(one);
    // Many systems give each user a group of their own, which may write that user's files.
    const writers = stats.mode & (stats.gid === 0 || stats.gid === group ? 0o002 : 0o022);
    const isKept = writers === 0 || (stats.isDirectory() && (stats.mode & STICKY) !== 0);
    return (stats.uid === 0 || stats.uid === user) && isKept;
  });
}
