import { chmodSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as wait } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { diskError } from '../durable-files.ts';

const SQLITE_BUSY = 5;
const POLL_MS = 50;
const WAIT_MS = 60_000;

/**
 * Takes the tree's exclusive lock and returns the release function. It is a SQLite file lock, which the kernel releases
 * when the process exits.
 * @throws HS-1709 if another publisher still holds it after `waitMs`.
 */
export async function lockTree(tree: string, waitMs = WAIT_MS): Promise<() => void> {
  const path = join(tree, '.publish', 'lock');
  const deadline = performance.now() + waitMs;
  for (;;) {
    const release = tryLock(path);
    if (release !== null) return release;
    if (performance.now() >= deadline)
      throw new HyperSyncError(codes.treeLocked, `Another publisher holds the lock ${path}.`);
    await wait(POLL_MS);
  }
}

function tryLock(path: string): (() => void) | null {
  let database: DatabaseSync | null = null;
  try {
    mkdirSync(dirname(path), { recursive: true });
    // The server may run as another user, and checks this directory for a publication in progress.
    chmodSync(dirname(path), 0o755);
    database = new DatabaseSync(path, { timeout: 0 });
    // Anyone who can read the file could take the lock.
    chmodSync(path, 0o600);
    database.exec('PRAGMA journal_mode = MEMORY');
    database.exec('BEGIN EXCLUSIVE');
  } catch (thrown) {
    database?.close();
    if ((thrown as { errcode?: number }).errcode === SQLITE_BUSY) return null;
    throw diskError(path, thrown);
  }
  const held = database;
  return () => held.close();
}
