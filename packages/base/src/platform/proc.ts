import { readFileSync } from 'node:fs';
import { isSystemCallError } from '../system-error.ts';

/** Returns `fallback` if a system call fails. Reads of /proc fail for a process that has ended or is another user's. */
export function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    return fallback;
  }
}

/** Returns the text of a file below /proc, which is empty if the file cannot be read. */
export function readProc(path: string, systemRoot = ''): string {
  return orElse(() => readFileSync(`${systemRoot}/proc/${path}`, 'utf8'), '');
}
