import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';

const FORMAT = 1;
const SQLITE_BUSY = 5;
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const DAMAGE_CODES = [11, 26];

// The exclusive lock is a kernel file lock, so it ends with its process and keeps a second forge out until then.
const PRAGMAS = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  PRAGMA journal_size_limit = 8388608;`;

/**
 * The forge's SQLite file. All writes of one turn of the event loop share a transaction and an fsync. After the first
 * failure every call throws HS-2516, because the forge's memory may then be ahead of its disk.
 */
export class Database {
  readonly #path: string;
  readonly #sqlite: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  readonly #onFailure: (error: HyperSyncError) => void;
  #committed: Promise<void> | null = null;
  #failure: HyperSyncError | null = null;

  /**
   * Opens or creates the file.
   * @throws HS-2511 if another forge has the directory, HS-2512 if the file is damaged.
   */
  constructor(directory: string, schema: string, onFailure: (error: HyperSyncError) => void) {
    this.#path = join(directory, 'forge.db');
    this.#onFailure = onFailure;
    let sqlite: DatabaseSync | undefined;
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      createPrivately(this.#path);
      sqlite = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(this.#path, { timeout: 0 });
      sqlite.exec(PRAGMAS);
      this.#check(sqlite);
      sqlite.exec(`BEGIN; ${schema} PRAGMA user_version = ${FORMAT}; COMMIT`);
    } catch (thrown) {
      sqlite?.close();
      throw this.#cannotOpen(thrown);
    }
    this.#sqlite = sqlite;
  }

  read<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guarded(() => this.#prepared(sql).all(...values) as Row[]);
  }

  /** Returns the number of changed rows. The change is durable once `durable()` resolves. */
  write(sql: string, ...values: SQLInputValue[]): number {
    return this.#guarded(() => {
      this.#committed ??= this.#begin();
      return Number(this.#prepared(sql).run(...values).changes);
    });
  }

  /** Resolves when all earlier writes are on disk. */
  async durable(): Promise<void> {
    await this.#committed;
    if (this.#failure !== null) throw this.#failure;
  }

  async close(): Promise<void> {
    await this.#committed;
    this.#sqlite.close();
  }

  #begin(): Promise<void> {
    this.#sqlite.exec('BEGIN');
    return new Promise((resolve) => {
      setImmediate(() => {
        this.#committed = null;
        try {
          if (this.#failure === null) this.#sqlite.exec('COMMIT');
        } catch (thrown) {
          this.#fail(thrown);
        }
        resolve();
      });
    });
  }

  #prepared(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#sqlite.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  #guarded<T>(action: () => T): T {
    if (this.#failure !== null) throw this.#failure;
    try {
      return action();
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  #fail(cause: unknown): HyperSyncError {
    const message = `The forge cannot use its database: ${(cause as Error).message}.`;
    this.#failure = new HyperSyncError(codes.forgeStorageFailed, message, { cause });
    this.#onFailure(this.#failure);
    return this.#failure;
  }

  #check(sqlite: DatabaseSync): void {
    const first = (pragma: string): unknown => Object.values(sqlite.prepare(`PRAGMA ${pragma}`).get()!)[0];
    if (Number(first('user_version')) > FORMAT) {
      const hint = 'Run the newer version of HyperSync on this directory.';
      throw new HyperSyncError(codes.forgeDataDamaged, `${this.#path} was written by a newer forge.`, { hint });
    }
    if (first('quick_check(1)') !== 'ok') throw this.#damaged();
  }

  #damaged(cause?: unknown): HyperSyncError {
    return new HyperSyncError(codes.forgeDataDamaged, `${this.#path} is damaged.`, { cause });
  }

  #cannotOpen(cause: unknown): HyperSyncError {
    if (cause instanceof HyperSyncError) return cause;
    const code = ((cause as { errcode?: number }).errcode ?? 0) & 0xff;
    if (code === SQLITE_BUSY) {
      return new HyperSyncError(codes.forgeDirectoryInUse, `Another forge is using ${this.#path}.`, { cause });
    }
    if (DAMAGE_CODES.includes(code)) return this.#damaged(cause);
    return cannotWrite(this.#path, cause, 'Pass a --data-dir that this user can write to and that has free space.');
  }
}

/**
 * Creates the file for its owner alone, because it holds the lease key. An existing file is not opened, since closing
 * it would release this process's locks on it.
 */
function createPrivately(path: string): void {
  try {
    closeSync(openSync(path, 'wx', 0o600));
  } catch (thrown) {
    if (!hasSystemCode(thrown, 'EEXIST')) throw thrown;
  }
}
