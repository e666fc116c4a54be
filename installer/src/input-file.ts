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
