import { closeSync, constants, ftruncateSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { FileDamage, frame, repaired, SECTOR, storageError, type OnFinding } from '@hypersync/storage';
import { CORRUPT, MISSING, readExpendable } from './guarded-file.ts';

const { O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;

/**
 * The file `length`, which holds the number of records in an epoch's write-ahead log. A log cannot show by itself that
 * it has lost its last records, as an older copy has.
 *
 * The file is one record (see storage/record.ts) with a little-endian float64. It is overwritten after each write to
 * the log is durable and before that is acknowledged, without a sync of its own. So it is exact after the process has
 * ended in any way, and a lower bound after a power loss or after an earlier release has appended to the log.
 */
export class LogLength {
  readonly path: string;
  readonly #content = Buffer.alloc(8);
  readonly #record = Buffer.alloc(SECTOR);
  #handle: number | null = null;

  constructor(path: string) {
    this.path = path;
  }

  /** Returns the stored number, or else `CORRUPT` or `MISSING`. */
  async read(): Promise<number | string> {
    const stored = await readExpendable(this.path, this.#content.length);
    if (typeof stored !== 'string') return stored.length === 8 ? Buffer.from(stored).readDoubleLE() : CORRUPT;
    // A power loss can leave a new file empty.
    return stored === CORRUPT && statSync(this.path).size === 0 ? MISSING : stored;
  }

  /** @throws HS-2027 on an I/O error. */
  open(records: number): void {
    try {
      const handle = openSync(this.path, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600);
      this.close();
      this.#handle = handle;
      this.set(records);
      ftruncateSync(handle, SECTOR);
    } catch (thrown) {
      throw storageError(thrown, `Cannot write ${this.path}`);
    }
  }

  set(records: number): void {
    this.#content.writeDoubleLE(records);
    frame(this.#content, { sequence: 0, salt: 0 }, this.#record);
    if (this.#handle !== null) writeSync(this.#handle, this.#record, 0, SECTOR, 0);
  }

  close(): void {
    if (this.#handle !== null) closeSync(this.#handle);
    this.#handle = null;
  }

  /** The file is read synchronously, so that no write comes in between. */
  async *scrub(onFinding: OnFinding): AsyncGenerator<number, void> {
    if (this.#handle === null) return;
    const problem = this.#check();
    if (problem !== null) {
      const repair = async (): Promise<void> => this.open(this.#content.readDoubleLE());
      onFinding(await repaired(new FileDamage(this.path, problem), repair()));
    }
    yield SECTOR;
  }

  #check(): string | null {
    try {
      return readFileSync(this.path).equals(this.#record) ? null : 'it is not what the node last wrote';
    } catch (thrown) {
      const { code } = thrown as NodeJS.ErrnoException;
      return code === 'ENOENT' ? MISSING : `it cannot be read: ${code}`;
    }
  }
}
