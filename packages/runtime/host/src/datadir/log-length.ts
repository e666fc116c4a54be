import { closeSync, constants, ftruncateSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { FileDamage, frame, repaired, SECTOR, storageError, type OnFinding } from '@hypersync/storage';
import { FILE_PROBLEMS, readExpendable, type FileReading } from './guarded-file.ts';

const { O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;

/**
 * The file `length`, which holds the number of records in an epoch's write-ahead log. A log cannot show by itself that
 * it has lost its last records, for example because it was replaced with an older copy.
 *
 * The file is one record (see storage/record.ts) with a little-endian float64. The node overwrites it after each write
 * to the log has become durable and before that write is acknowledged. The file is not synced, so its number is exact
 * after a crash of the process, and only a lower bound after a power loss or after an earlier release has appended to
 * the log.
 */
export class LogLength {
  readonly path: string;
  readonly #content = Buffer.alloc(8);
  readonly #record = Buffer.alloc(SECTOR);
  #handle: number | null = null;

  constructor(path: string) {
    this.path = path;
  }

  /** Reads the stored number of records. */
  async read(): Promise<FileReading<number>> {
    const stored = await readExpendable(this.path, this.#content.length);
    if (stored.kind === 'intact') {
      const bytes = Buffer.from(stored.content);
      return bytes.length === this.#content.length
        ? { kind: 'intact', content: bytes.readDoubleLE() }
        : { kind: 'corrupt' };
    }
    // A power loss can leave a new file empty.
    return stored.kind === 'corrupt' && statSync(this.path).size === 0 ? { kind: 'missing' } : stored;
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
      return code === 'ENOENT' ? FILE_PROBLEMS.missing : `it cannot be read: ${code}`;
    }
  }
}
