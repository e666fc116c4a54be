/** The result of {@link FileSystem.stat}. */
export interface FileStat {
  readonly kind: 'file' | 'directory' | 'symlink' | 'other';
  readonly size: number;
  readonly mode: number;
  readonly mtimeMs: number;
}

/**
 * The disk operations that the package store needs. Changes are synchronous, because a transaction is a strict sequence
 * that can crash after any call, and they are not durable until `sync` resolves.
 *
 * Paths are absolute, and errors are Node.js system errors. No method except `sync` follows a symlink in the last path
 * component, so a link planted in place of a file causes ELOOP instead of access to its target (attack X09).
 */
export interface FileSystem {
  /** Returns null if the path does not exist. */
  stat(path: string): FileStat | null;
  /** Returns the entry names, sorted. */
  readDirectory(path: string): readonly string[];
  /** Reads a whole file. Throws EFBIG if it exceeds `maxBytes`, and EINVAL if it is not a regular file. */
  readFile(path: string, maxBytes: number): Uint8Array;
  readLink(path: string): string;
  /** Creates a directory with exactly these permissions, whatever the umask. */
  makeDirectory(path: string, mode: number): void;
  /** Creates a file with exactly this mode. Fails if the path exists. */
  writeFile(path: string, bytes: Uint8Array, mode: number): void;
  /** Like `writeFile` with the content of `from`, without holding it in memory. */
  copyFile?(from: string, path: string, mode: number): void;
  /** Compares two regular files without holding them in memory. */
  filesEqual?(a: string, b: string): boolean;
  makeLink(target: string, path: string): void;
  /** Atomically replaces a file or link at `to`. A directory can only be moved to an unused name. */
  rename(from: string, to: string): void;
  /** Removes a file or link. */
  remove(path: string): void;
  /** Removes an empty directory. */
  removeDirectory(path: string): void;
  changeMode(path: string, mode: number): void;
  /**
   * Fsyncs files and directories. Until it resolves, any subset of the changes may be durable. A new file needs both
   * itself and its directory synced. It tries every path and then rejects with the first error, if any.
   */
  sync(paths: readonly string[]): Promise<void>;
  freeBytes(path: string): number;
}
