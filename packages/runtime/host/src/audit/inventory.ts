/**
 * @file Remembers the files of an audit log outside its directory, so that a node notices when one is removed or
 * replaced, also while it was stopped. It detects accidents and casual tampering. Someone who also edits the inventory
 * is caught only by a signed checkpoint.
 */
import { open, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { sha256Hex } from '@hypersync/base';
import { backgroundErrorHandler, bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { flush } from '@hypersync/base/durable-write';

const onReadFailed = backgroundErrorHandler('Reading the inventory of the audit log');

/** The end of a file as it was written. The hash chain makes the last bytes depend on all earlier ones. */
interface FileEnd {
  readonly size: number;
  /** The SHA-256 of the last {@link END_BYTES}. */
  readonly sha256: string;
}

interface Head {
  readonly number: number;
  readonly hash: string;
}

interface Stored {
  readonly head: Head;
  readonly files: Readonly<Record<string, FileEnd>>;
}

/** A file of the audit log that was removed, replaced or truncated. */
export interface LostFile {
  readonly file: string;
  readonly problem: string;
  /** Whether the file had the last entries. Older files may have been archived. */
  readonly isNewest: boolean;
}

/**
 * How much of a file's end is hashed. An entry ends with its own hash, the node's ID, its number and the previous hash,
 * and is never shorter.
 */
const END_BYTES = 200;
const SAVE_MS = 1000;
/** How often the older files are read although their directory has not changed. */
const FULL_CHECK_MS = 60_000;

const onSaveFailed = bestEffortErrorHandler('Storing the inventory of the audit log');

/**
 * The list of an audit log's files, with the end of each. Its methods must not run at the same time as each other, or
 * as a write to the log.
 */
export class AuditInventory {
  readonly #path: string;
  readonly #directory: string;
  /** Oldest first. */
  readonly #files: Map<string, FileEnd>;
  #head: Head | null;
  #savedAt = Number.NEGATIVE_INFINITY;
  #checked = { at: Number.NEGATIVE_INFINITY, directory: '' };

  private constructor(path: string, directory: string, stored: Stored | null) {
    this.#path = path;
    this.#directory = directory;
    this.#files = new Map(Object.entries(stored?.files ?? {}));
    this.#head = stored?.head ?? null;
  }

  /** Reads the inventory. An inventory that is missing or damaged starts again from the files that exist. */
  static async open(path: string, directory: string): Promise<AuditInventory> {
    const [checksum, text = ''] = (await readInventory(path)).split('\n');
    const isIntact = checksum === sha256Hex(Buffer.from(text));
    return new AuditInventory(path, directory, isIntact ? (JSON.parse(text) as Stored) : null);
  }

  /** The last entry that is known to have been written. */
  get head(): Head | null {
    return this.#head;
  }

  /** Adds files that were written without the inventory, such as by an earlier release. */
  async adopt(paths: readonly string[]): Promise<void> {
    for (const path of paths.filter((one) => !this.#files.has(basename(one)))) {
      const { size } = await stat(path);
      const end = await readEnd(path, size);
      if (end !== null) this.#files.set(basename(path), { size, sha256: sha256Hex(end) });
    }
  }

  /** Returns the files that no longer hold what was written, and forgets them. */
  async findLost(): Promise<readonly LostFile[]> {
    const names = [...this.#files.keys()].sort();
    // A failure here only causes a check of all files, which reports the I/O error or the loss.
    const directory = await stat(this.#directory, { bigint: true }).then(
      ({ ino, mtimeNs }) => `${ino} ${mtimeNs}`,
      () => 'missing',
    );
    const now = performance.now();
    const checksAll = directory !== this.#checked.directory || now - this.#checked.at >= FULL_CHECK_MS;
    const lost: LostFile[] = [];
    for (const file of checksAll ? names : names.slice(-1)) {
      const { size, sha256 } = this.#files.get(file)!;
      const end = await readEnd(join(this.#directory, file), size);
      if (end !== null && sha256Hex(end) === sha256) continue;
      const problem = end === null ? 'It was removed.' : 'It was replaced or truncated.';
      lost.push({ file, problem, isNewest: file === names.at(-1) });
    }
    if (checksAll) this.#checked = { at: now, directory };
    for (const { file } of lost) this.#files.delete(file);
    return lost;
  }

  /** Notes a durable write that has left a file with this size. */
  async wrote(path: string, size: number, bytes: Uint8Array, head: Head): Promise<void> {
    const isNew = !this.#files.has(basename(path));
    this.#files.set(basename(path), { size, sha256: sha256Hex(bytes.subarray(-END_BYTES)) });
    this.#head = head;
    if (isNew || performance.now() - this.#savedAt >= SAVE_MS) await this.save();
  }

  /** Removes a file from the inventory. Call it before the file is deleted on purpose. */
  async forget(path: string): Promise<void> {
    if (this.#files.delete(basename(path))) await this.save();
  }

  /** Stores the inventory. It never rejects, because an inventory that lags still describes a prefix of the log. */
  async save(): Promise<void> {
    if (this.#head === null) return;
    this.#savedAt = performance.now();
    const text = JSON.stringify({ head: this.#head, files: Object.fromEntries(this.#files) } satisfies Stored);
    const store = async (): Promise<void> => {
      const content = `${sha256Hex(Buffer.from(text))}\n${text}\n`;
      await writeFile(`${this.#path}.new`, content, { mode: 0o600, flush: true });
      await rename(`${this.#path}.new`, this.#path);
      await flush(dirname(this.#path));
    };
    await store().catch(onSaveFailed);
  }
}

/** Reads the inventory's file. An I/O error is reported as a warning, because the log can work without an inventory. */
async function readInventory(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') onReadFailed(thrown);
    return '';
  }
}

/** Reads the last bytes before `size`. Returns null if the file does not exist. */
async function readEnd(path: string, size: number): Promise<Uint8Array | null> {
  try {
    await using file = await open(path, 'r');
    const length = Math.min(size, END_BYTES);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length);
    return buffer.subarray(0, bytesRead);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw thrown;
  }
}
