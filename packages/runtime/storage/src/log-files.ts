/**
 * The file operations that storage needs. Paths are absolute, and errors are Node system errors with a `code`.
 * Creating, renaming or removing a file may be undone by a power loss until `syncFolder` has resolved.
 */
export interface LogFiles {
  /** Durably creates a directory and its parents, if they do not exist. */
  makeFolder(path: string): Promise<void>;
  /** Lists the names in a directory, in any order. */
  list(folder: string): Promise<readonly string[]>;
  /** Reads a whole file. Throws an error with code EFBIG if it is larger than `maxBytes`. */
  read(path: string, maxBytes: number): Promise<Uint8Array>;
  /** Whether the file that is open for writing is still the one at this path, and has this size. */
  isUnchanged?(path: string, file: LogFile, size: number): Promise<boolean>;
  /** Opens a file for writing. `new` creates or truncates it. */
  open(path: string, which: 'new' | 'existing'): Promise<LogFile>;
  /** Renames a file, atomically replacing any file at `to`. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncFolder(path: string): Promise<void>;
}

/** A file that is open for writing. */
export interface LogFile {
  /**
   * Writes at an offset, and resolves when the bytes and the file's new length are durable. A power loss before that
   * may keep any parts of the write, in any order.
   */
  write(bytes: Uint8Array, at: number): Promise<void>;
  close(): Promise<void>;
}
