import { DatabaseSync } from 'node:sqlite';
import { createOwnedFile } from './owned-file.ts';

/**
 * File locks that the kernel releases when their owner exits. Unlike PID files, they never go stale and they work
 * across containers. Shared locks conflict only with exclusive ones.
 */
export interface LockFiles {
  /** Tries to take a lock without waiting. Returns the release function, or null if a conflicting lock is held. */
  acquire(path: string, mode: 'exclusive' | 'shared'): (() => void) | null;
}

const SQLITE_BUSY = 5;
const SQLITE_IOERR = 10;

/** Keeps open databases reachable, because garbage collection of one would release its lock. */
const held = new Set<DatabaseSync>();

/**
 * Implements file locks with SQLite (fcntl on POSIX, LockFileEx on Windows) on an empty database that is never written.
 */
export const nodeLockFiles: LockFiles = {
  acquire(path, mode) {
    if (mode === 'exclusive') makeFile(path);
    let database: DatabaseSync | null = null;
    try {
      database = new DatabaseSync(path, { readOnly: mode === 'shared', timeout: 0 });
      // Otherwise the first exclusive lock would leave a journal file next to the database.
      database.exec('PRAGMA journal_mode = MEMORY');
      database.exec(mode === 'exclusive' ? 'BEGIN EXCLUSIVE' : 'BEGIN; SELECT count(*) FROM sqlite_master');
    } catch (thrown) {
      database?.close();
      const { errcode } = thrown as { errcode?: number };
      if (errcode === SQLITE_BUSY) return null;
      // Any other error is an I/O error or a file that cannot be created or opened.
      const code = errcode === SQLITE_IOERR ? 'EIO' : 'EACCES';
      throw Object.assign(new Error(`${code}: ${(thrown as Error).message}: ${path}`, { cause: thrown }), { code });
    }
    const lock = database;
    held.add(lock);
    return () => {
      held.delete(lock);
      lock.close();
    };
  },
};

/** Whether a process holds an exclusive lock. A file that is missing or cannot be opened counts as not locked. */
export function isLocked(locks: LockFiles, path: string): boolean {
  try {
    const release = locks.acquire(path, 'shared');
    release?.();
    return release === null;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EACCES') return false;
    throw thrown;
  }
}

/**
 * Creates the lock file with the right owner. SQLite running as root would create one that the directory's owner could
 * not lock.
 */
function makeFile(path: string): void {
  try {
    createOwnedFile(path, [], 0o644);
  } catch {
    // The file usually exists already. It was not opened, which matters because closing it would release this process's
    // POSIX locks on it. SQLite reports any other error.
  }
}
