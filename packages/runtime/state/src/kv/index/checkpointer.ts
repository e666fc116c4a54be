import { Worker } from 'node:worker_threads';

/** The mode of SQLite's `wal_checkpoint`. `TRUNCATE` also returns the log's disk space. */
export type CheckpointMode = 'PASSIVE' | 'TRUNCATE';

interface CheckpointerData {
  readonly location: string;
  readonly timeoutMs: number;
}

/**
 * Starts a thread that copies SQLite's write-ahead log into the database file, which has to wait for fsync. It answers
 * each {@link CheckpointMode} that is posted to it with one message.
 */
export function startCheckpointer(location: string, timeoutMs: number): Worker {
  const workerData: CheckpointerData = { location, timeoutMs };
  // A bundled runtime has no file for this module, so the thread gets the function's source.
  return new Worker(`(${serveCheckpoints.toString()})()`, { eval: true, workerData, execArgv: [] });
}

/** The thread's main function. It can use no other value of this module. */
function serveCheckpoints(): void {
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
  const { location, timeoutMs } = workerData as CheckpointerData;
  const database = new DatabaseSync(location, { timeout: timeoutMs });
  database.exec('PRAGMA synchronous = NORMAL');
  parentPort!.on('message', (mode: CheckpointMode) => {
    database.exec(`PRAGMA wal_checkpoint(${mode})`);
    // The first write after a checkpoint syncs the log's new header, so this thread makes one that changes nothing.
    database.exec('PRAGMA user_version = 0');
    parentPort!.postMessage(null, []);
  });
}
