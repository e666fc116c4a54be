import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import type { Worker } from 'node:worker_threads';
import { errorFrom, InvariantError, isHyperSyncError, type HyperSyncError } from '@hypersync/base';
import { reportSync } from '@hypersync/base/sync-observers';
import { storageError } from '@hypersync/storage';
import { startCheckpointer, type CheckpointMode } from './checkpointer.ts';
import { isResourceError } from './sqlite-codes.ts';

/** Reports that the index is damaged, and returns the error to throw. */
export type ReportDamage = (what: string) => HyperSyncError;

/** The tables of the file. All have the same two columns. */
const TABLES = ['blocks', 'root', 'segments'] as const;
export type Table = (typeof TABLES)[number];

/** The only row of the table `root`. */
export const ROOT_ID = 1;

const definitionOf = (table: Table): string => `CREATE TABLE ${table} (id INTEGER PRIMARY KEY, bytes BLOB)`;

/** How long a connection waits for the lock of another one. */
const BUSY_TIMEOUT_MS = 10_000;

/**
 * How long an idle checkpoint thread is kept. The thread takes about 10 MiB, and 50 ms of CPU time to start, so a busy
 * node keeps it from one batch to the next.
 */
const CHECKPOINTER_IDLE_MS = 20_000;

const JOURNAL_BYTES = 64 * 1024 * 1024;

const settings = (cacheBytes: number): string => `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  PRAGMA wal_autocheckpoint = 0;
  PRAGMA journal_size_limit = ${JOURNAL_BYTES};
  PRAGMA cache_size = -${cacheBytes >> 10};`;

/** The settings of the file's layout. They take effect only before anything else has been written. */
const LAYOUT = 'PRAGMA page_size = 4096; PRAGMA auto_vacuum = FULL;';

/**
 * The SQLite file of the key index: tables of numbered blobs, with atomic transactions. It does not verify the blobs.
 * All methods throw HS-2024 if SQLite finds damage or cannot read, and HS-2027 if it fails for another reason.
 */
export class IndexDatabase {
  readonly #path: string;
  readonly #damaged: ReportDamage;
  readonly #database: DatabaseSync;
  readonly #inode: bigint | undefined;
  readonly #statements = new Map<string, StatementSync>();
  readonly #selects: Partial<Record<Table, StatementSync>> = {};
  #checkpointer: Worker | null = null;
  #idleTimer: NodeJS.Timeout | undefined;
  #stopping: Promise<unknown> | undefined;

  private constructor(path: string, mode: 'rw' | 'rwc', damaged: ReportDamage) {
    this.#path = path;
    this.#damaged = damaged;
    // Loaded here, so that commands which run no node do not pay for it.
    const sqlite = process.getBuiltinModule('node:sqlite');
    this.#database = this.#run(() => new sqlite.DatabaseSync(locationOf(path, mode), { timeout: BUSY_TIMEOUT_MS }));
    this.#inode = inodeOf(path);
  }

  /** Replaces the file with one whose only row is the root. */
  static create(path: string, root: Buffer, damaged: ReportDamage, cacheBytes: number): IndexDatabase {
    IndexDatabase.remove(path);
    const statements = [
      ...TABLES.map(definitionOf),
      `INSERT INTO root VALUES (${ROOT_ID}, x'${root.toString('hex')}')`,
    ];
    return new IndexDatabase(path, 'rwc', damaged).#configure(
      `${LAYOUT} ${settings(cacheBytes)} BEGIN; ${statements.join(';')}; COMMIT`,
    );
  }

  /** Returns null if there is no file. */
  static open(path: string, damaged: ReportDamage, cacheBytes: number): IndexDatabase | null {
    return inodeOf(path) === undefined ? null : new IndexDatabase(path, 'rw', damaged).#configure(settings(cacheBytes));
  }

  /** Deletes the files. The database is deleted first, because SQLite ignores a write-ahead log without a database. */
  static remove(path: string): void {
    if (path === ':memory:') return;
    try {
      for (const suffix of ['', '-wal', '-shm']) rmSync(path + suffix, { force: true });
    } catch (thrown) {
      throw storageError(thrown, `Cannot delete ${path}`);
    }
  }

  /**
   * Returns whether the file has exactly the expected tables. Returns false if the file's creation was interrupted, or
   * if release 0.2.0 has opened it. That release adds its own tables, finds them empty, and rebuilds the file.
   *
   * @throws HS-2024 for any other schema.
   */
  checkSchema(): boolean {
    const rows = this.#run(() => this.#database.prepare('SELECT name, sql FROM sqlite_schema ORDER BY name').all());
    if (rows.length === 0 || rows.some(({ name }) => name === 'keys')) return false;
    if (rows.map(({ sql }) => String(sql)).join() !== TABLES.map(definitionOf).join())
      throw this.#damaged('its schema is wrong');
    return true;
  }

  get(table: Table, id: number): Buffer | undefined {
    const row = this.#run(() => (this.#selects[table] ??= this.#prepareSelect(table)).get(id));
    if (row === undefined) return undefined;
    const bytes = row[0];
    if (!(bytes instanceof Uint8Array)) throw this.#damaged(`row ${id} of the table ${table} has the wrong type`);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  put(table: Table, id: number, bytes: Uint8Array): void {
    this.#run(() => this.#statement(PUT[table]).run(id, bytes));
  }

  /** Deletes the rows from `from` up to but excluding `to`. */
  delete(table: Table, from: number, to: number): void {
    this.#run(() => this.#statement(DELETE[table]).run(from, to));
  }

  transaction(work: () => void): void {
    const database = this.#database;
    this.#run(() => {
      database.exec('BEGIN');
      try {
        work();
        database.exec('COMMIT');
      } finally {
        if (database.isTransaction) database.exec('ROLLBACK');
      }
    });
  }

  /** Reads through a new connection, which has nothing cached, and so sees the files as they are now. */
  readUncached<T>(read: (database: IndexDatabase) => T): T {
    if (this.#path === ':memory:') return read(this);
    this.#checkIdentity();
    const fresh = new IndexDatabase(this.#path, 'rw', this.#damaged);
    try {
      if (!fresh.checkSchema()) throw this.#damaged('its tables are missing');
      return read(fresh);
    } finally {
      fresh.#database.close();
    }
  }

  /**
   * Empties the write-ahead log. Nothing may be written meanwhile.
   *
   * @param mode `TRUNCATE` also returns the log's disk space.
   */
  async checkpoint(mode: CheckpointMode): Promise<void> {
    if (this.#path === ':memory:') return;
    this.#checkIdentity();
    clearTimeout(this.#idleTimer);
    this.#checkpointer ??= startCheckpointer(locationOf(this.#path, 'rw'), BUSY_TIMEOUT_MS);
    const worker = this.#checkpointer;
    worker.ref();
    worker.postMessage(mode, []);
    try {
      await reportSync(this.#path, JOURNAL_BYTES, once(worker, 'message'));
      worker.unref();
      this.#idleTimer = setTimeout(() => this.#stopCheckpointer(), CHECKPOINTER_IDLE_MS).unref();
    } catch (thrown) {
      this.#checkpointer = null;
      throw this.#classify(thrown);
    }
  }

  async close(): Promise<void> {
    this.#stopCheckpointer();
    await this.#stopping;
    this.#database.close();
  }

  #stopCheckpointer(): void {
    clearTimeout(this.#idleTimer);
    this.#stopping = this.#checkpointer?.terminate() ?? this.#stopping;
    this.#checkpointer = null;
  }

  #configure(statements: string): this {
    try {
      this.#database.exec(statements);
      return this;
    } catch (thrown) {
      this.#database.close();
      throw this.#classify(thrown);
    }
  }

  #checkIdentity(): void {
    if (inodeOf(this.#path) !== this.#inode) throw this.#damaged('it was deleted or replaced');
  }

  /**
   * Prepares the query for one blob. A value of any other type becomes NULL, because Node.js throws for large integers.
   */
  #prepareSelect(table: Table): StatementSync {
    const statement = this.#database.prepare(
      `SELECT CASE typeof(bytes) WHEN 'blob' THEN bytes END FROM ${table} WHERE id = ?`,
    );
    statement.setReturnArrays(true);
    return statement;
  }

  #statement(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) this.#statements.set(sql, (statement = this.#database.prepare(sql)));
    return statement;
  }

  #run<T>(work: () => T): T {
    try {
      return work();
    } catch (thrown) {
      throw this.#classify(thrown);
    }
  }

  #classify(thrown: unknown): HyperSyncError {
    if (isHyperSyncError(thrown) || thrown instanceof InvariantError) return errorFrom(thrown);
    const { errcode, message } = thrown as Error & { readonly errcode?: number };
    if (errcode === undefined || isResourceError(errcode)) return storageError(thrown, `Cannot use ${this.#path}`);
    return this.#damaged(`SQLite reports "${message}"`);
  }
}

function forEachTable(sql: (table: Table) => string): Readonly<Record<Table, string>> {
  return { blocks: sql('blocks'), root: sql('root'), segments: sql('segments') };
}

const PUT = forEachTable((table) => `INSERT OR REPLACE INTO ${table} VALUES (?, ?)`);
const DELETE = forEachTable((table) => `DELETE FROM ${table} WHERE id >= ? AND id < ?`);

/**
 * Returns the URI of the database. The VFS `unix-excl` keeps the index of the write-ahead log on the heap. The default
 * VFS maps a `-shm` file, and truncating that file or failing to read it would kill the process with SIGBUS.
 */
function locationOf(path: string, mode: 'rw' | 'rwc'): string {
  if (path === ':memory:') return path;
  return `${pathToFileURL(path).href}?mode=${mode}${process.platform === 'win32' ? '' : '&vfs=unix-excl'}`;
}

function inodeOf(path: string): bigint | undefined {
  if (path === ':memory:') return undefined;
  try {
    return statSync(path, { bigint: true, throwIfNoEntry: false })?.ino;
  } catch (thrown) {
    throw storageError(thrown, `Cannot read ${path}`);
  }
}
