import { readFileSync } from 'node:fs';

/** Returns `fallback` if a system call fails, as it does without /proc, or for a process that is gone or foreign. */
export function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).syscall === undefined) throw thrown;
    return fallback;
  }
}

/** Returns the text of a file below /proc, which is empty if the file cannot be read. */
export function readProc(path: string, systemRoot = ''): string {
  return orElse(() => readFileSync(`${systemRoot}/proc/${path}`, 'utf8'), '');
}
