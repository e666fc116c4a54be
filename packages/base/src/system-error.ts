/** @file Tells the errors of Node.js and of the operating system apart by their codes, such as `ENOENT`. */

/** Returns the code of a thrown value, or undefined if it has none. */
export function systemCodeOf(thrown: unknown): string | undefined {
  const code = typeof thrown === 'object' && thrown !== null && 'code' in thrown ? thrown.code : undefined;
  return typeof code === 'string' ? code : undefined;
}

/** Whether a thrown value has one of these codes. */
export function hasSystemCode(thrown: unknown, ...expected: readonly string[]): boolean {
  return expected.some((code) => code === systemCodeOf(thrown));
}

/** Whether a system call has failed, for any reason. A bug or one of our own errors gives false. */
export function isSystemCallError(thrown: unknown): boolean {
  return thrown instanceof Error && 'syscall' in thrown;
}

/** Whether a file operation has failed because the path does not exist. An I/O error or a denial is not absence. */
export function isMissingFile(thrown: unknown): boolean {
  return hasSystemCode(thrown, 'ENOENT', 'ENOTDIR');
}

/**
 * Creates an error handler that returns `fallback` for an expected error, and throws any other error again.
 * @example await readFile(path).catch(fallbackIf(isMissingFile, null))
 */
export function fallbackIf<T>(isExpected: (thrown: unknown) => boolean, fallback: T): (thrown: unknown) => T {
  return (thrown) => {
    if (isExpected(thrown)) return fallback;
    throw thrown;
  };
}

/** Returns the result of a synchronous file operation, or null if the path does not exist. */
export function unlessMissing<T>(read: () => T): T | null {
  try {
    return read();
  } catch (thrown) {
    if (isMissingFile(thrown)) return null;
    throw thrown;
  }
}
