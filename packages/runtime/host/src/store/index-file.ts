import { once } from 'node:events';
import { rmSync } from 'node:fs';
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { Worker } from 'node:worker_threads';
import type { HyperSyncError } from '@hypersync/base';
import { storageError } from '../storage/storage-error.ts';
import type { Bounds, IndexEntry } from './memtable.ts';
import { bytesOfKey, keyOf, type Key, type Version } from './record.ts';

/** Which segments the index covers. */
export interface IndexProgress {
  /** All segments up to this number are indexed. */
  readonly through: number;
  /** The number and hash of the last segment from which it may have entries. */
  readonly upTo: number;
  readonly hash: string;
}

const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  PRAGMA wal_autocheckpoint = 0;
  PRAGMA journal_size_limit = 67108864;
  PRAGMA cache_size = -16384;
  CREATE TABLE IF NOT EXISTS keys (
    space INTEGER, key BLOB, locator INTEGER, created INTEGER, modified INTEGER, version INTEGER, lease INTEGER,
    size INTEGER, PRIMARY KEY (space, key)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS leased ON keys (lease) WHERE lease != 0;
  CREATE INDEX IF NOT EXISTS deleted ON keys (modified) WHERE size < 0;
  CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, through INTEGER, upTo INTEGER, hash TEXT);`;

const FIELDS = 'locator, created, modified, version, lease, size';
const REMOVE = 'DELETE FROM keys WHERE (space, key) IN (SELECT space, key FROM keys WHERE';
const STATEMENTS = {
  get: `SELECT ${FIELDS} FROM keys WHERE space = ? AND key = ?`,
  scan: `SELECT ${FIELDS}, key FROM keys WHERE space = ? AND key >= ? AND key < ? ORDER BY key LIMIT ?`,
  leased: 'SELECT key FROM keys WHERE lease = ? AND lease != 0',
  put: 'INSERT OR REPLACE INTO keys VALUES (?, ?, ?, ?, ?, ?, ?, ?)',
  removeDeleted: `${REMOVE} size < 0 AND modified < ? LIMIT ?)`,
  removeSpaces: `${REMOVE} space >= ? AND space < ? LIMIT ?)`,
  getProgress: 'SELECT through, upTo, hash FROM progress',
  setProgress: 'INSERT OR REPLACE INTO progress VALUES (1, ?, ?, ?)',
};

/** Sorts after every key. */
const NO_BOUND = Buffer.alloc(4098, 0xff);

/** Copies the write-ahead log into the database file on request. It has its own thread because it waits for fsync. */
const CHECKPOINTER = `
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
  const database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(workerData, { timeout: 10000 });
  parentPort.on('message', () => parentPort.postMessage(database.exec('PRAGMA wal_checkpoint(PASSIVE)')));`;

/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const DAMAGE_CODES = [11, 26];

const RECENT_LOOKUPS = 1024;

type Row = readonly [number, number, number, number, number, number, Uint8Array];

/**
 * The SQLite file that maps each key to its latest record. It is derived from the segments, so it need not be durable:
 * after a power loss it is consistent but may be behind. All methods throw HS-2027 if SQLite fails.
 */
export class IndexFile {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #sql: Readonly<Record<keyof typeof STATEMENTS, StatementSync>>;
  /** Recent results of `get`, all from one key space. A transaction looks each key up twice. */
  readonly #recent = new Map<Key, Version | undefined>();
  #recentSpace = 0;
  #checkpointer: Worker | null = null;
  /** Set once SQLite has found the file corrupt. */
  #damage: HyperSyncError | null = null;

  constructor(path: string) {
    this.#path = path;
    // Loaded here, so that commands which run no node do not pay for it.
    const sqlite = process.getBuiltinModule('node:sqlite');
    this.#database = this.#run(() => new sqlite.DatabaseSync(path, { timeout: 10_000 }));
    try {
      this.#database.exec(`${SCHEMA} BEGIN`);
      const prepared = Object.entries(STATEMENTS).map(([name, sql]) => [name, this.#database.prepare(sql)] as const);
      for (const [, statement] of prepared) statement.setReturnArrays(true);
      this.#sql = Object.fromEntries(prepared) as Record<keyof typeof STATEMENTS, StatementSync>;
    } catch (thrown) {
      this.#database.close();
      throw this.#handleFailure(thrown);
    }
  }

  /** Deletes the files. The database goes first, because SQLite ignores a log without one. */
  static remove(path: string): void {
    if (path !== ':memory:') for (const suffix of ['', '-wal', '-shm']) rmSync(path + suffix, { force: true });
  }

  get isDamaged(): boolean {
    return this.#damage !== null;
  }

  get progress(): IndexProgress | null {
    const row = this.#run(() => this.#sql.getProgress.get()) as unknown as [number, number, string] | undefined;
    return row === undefined ? null : { through: row[0], upTo: row[1], hash: row[2] };
  }

  get(space: number, key: Key): Version | undefined {
    if (space === this.#recentSpace && this.#recent.has(key)) return this.#recent.get(key);
    const row = this.#run(() => this.#sql.get.get(space, blobOf(key))) as unknown as Row | undefined;
    const version = row === undefined ? undefined : versionIn(space, row);
    if (space !== this.#recentSpace || this.#recent.size >= RECENT_LOOKUPS) this.#recent.clear();
    this.#recentSpace = space;
    this.#recent.set(key, version);
    return version;
  }

  *scan(space: number, { from, to }: Bounds): Generator<IndexEntry> {
    const end = to === null ? NO_BOUND : blobOf(to);
    // Most scans are short, so the batches start small.
    for (let [next, count] = [from, 8]; ; count = Math.min(4 * count, 512)) {
      const rows = this.#run(() => this.#sql.scan.all(space, blobOf(next), end, count)) as unknown as Row[];
      for (const row of rows) yield [keyOf(row[6]), versionIn(space, row)];
      if (rows.length < count) return;
      next = `${keyOf(rows.at(-1)![6])}\0`;
    }
  }

  leased(lease: number): Key[] {
    return (this.#run(() => this.#sql.leased.all(lease)) as unknown as [Uint8Array][]).map(([key]) => keyOf(key));
  }

  /** Writes entries and the progress in one transaction. */
  write(entries: readonly IndexEntry[], { through, upTo, hash }: IndexProgress): void {
    this.#change(() => {
      for (const [key, { space, locator, createRevision, modRevision, version, lease, size }] of entries)
        this.#sql.put.run(space, blobOf(key), locator, createRevision, modRevision, version, lease, size);
      this.#sql.setProgress.run(through, upTo, hash);
    });
  }

  /** Removes up to `limit` keys that were deleted before a revision. Returns how many. */
  removeDeleted(before: number, limit: number): number {
    return Number(this.#change(() => this.#sql.removeDeleted.run(before, limit)).changes);
  }

  /** Removes up to `limit` keys of the spaces from `from` up to but excluding `to`. Returns how many. */
  removeSpaces(from: number, to: number, limit: number): number {
    return Number(this.#change(() => this.#sql.removeSpaces.run(from, to, limit)).changes);
  }

  /** Empties the write-ahead log. Calls must not overlap. */
  async checkpoint(): Promise<void> {
    if (this.#path === ':memory:') return;
    const worker = (this.#checkpointer ??= new Worker(CHECKPOINTER, {
      eval: true,
      workerData: this.#path,
      execArgv: [],
    }));
    worker.ref();
    worker.postMessage(null, []);
    try {
      await once(worker, 'message');
      worker.unref();
    } catch (thrown) {
      this.#checkpointer = null;
      throw this.#handleFailure(thrown);
    }
  }

  async close(): Promise<void> {
    await this.#checkpointer?.terminate();
    this.#database.close();
  }

  /**
   * Runs a write transaction. Between them a read transaction stays open, because taking its lock for every lookup
   * costs more than the lookup. It ends first, since SQLite reuses its log only in a transaction that began after a
   * checkpoint.
   */
  #change<T>(statements: () => T): T {
    const database = this.#database;
    this.#recent.clear();
    return this.#run(() => {
      try {
        database.exec(database.isTransaction ? 'COMMIT; BEGIN' : 'BEGIN');
        const result = statements();
        database.exec('COMMIT; BEGIN');
        return result;
      } catch (thrown) {
        if (database.isTransaction) database.exec('ROLLBACK');
        throw thrown;
      }
    });
  }

  #run<T>(statement: () => T): T {
    if (this.#damage !== null) throw this.#damage;
    try {
      return statement();
    } catch (thrown) {
      throw this.#handleFailure(thrown);
    }
  }

  /** Deletes a corrupt file at once. Otherwise every restart would open it and fail in the same way. */
  #handleFailure(thrown: unknown): HyperSyncError {
    const { errcode = 0 } = thrown as { errcode?: number };
    if (!DAMAGE_CODES.includes(errcode & 0xff)) return storageError(thrown, `Cannot use ${this.#path}`);
    IndexFile.remove(this.#path);
    return (this.#damage = storageError(thrown, `The key index ${this.#path} is corrupt and will be rebuilt`));
  }
}

/** An empty buffer without memory would be bound as NULL. */
const EMPTY = Buffer.alloc(1).subarray(0, 0);
const blobOf = (key: Key): Buffer => (key === '' ? EMPTY : bytesOfKey(key));

function versionIn(space: number, row: Row): Version {
  return {
    locator: row[0],
    space,
    createRevision: row[1],
    modRevision: row[2],
    version: row[3],
    lease: row[4],
    size: row[5],
  };
}
