import { open, type FileHandle } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { HEADER, readHeader, SECTOR, type RecordHeader } from './record.ts';
import { storageError } from './storage-error.ts';

/** The most bytes that one step of a scan reads. */
const STEP_BYTES = 256 * 1024;

/** Thrown by a scan. Its message is a clause that says what is wrong with the file. */
export class FileDamage extends Error {
  readonly file: string;

  constructor(file: string, problem: string) {
    super(problem);
    this.file = file;
  }
}

/** Checks the records of a file in order, with little memory however large they are. It throws `FileDamage`. */
export class RecordScanner implements AsyncDisposable {
  readonly path: string;
  readonly size: number;
  /** Where the next record starts. */
  offset = 0;
  readonly #handle: FileHandle;
  /** The bytes from `offset` on that have been read. */
  #ahead: Buffer = Buffer.alloc(0);

  private constructor(path: string, handle: FileHandle, size: number) {
    this.path = path;
    this.#handle = handle;
    this.size = size;
  }

  static async open(path: string): Promise<RecordScanner> {
    let handle: FileHandle | undefined;
    try {
      handle = await open(path);
      return new RecordScanner(path, handle, (await handle.stat()).size);
    } catch (thrown) {
      await handle?.close();
      throw unreadable(path, thrown);
    }
  }

  /** Returns the sector at `offset`. */
  async *peek(): AsyncGenerator<number, Buffer> {
    if (this.#ahead.length === 0) yield await this.#fill();
    return this.#ahead.subarray(0, SECTOR);
  }

  /** Checks the next record, which must have this sequence number, and moves past it. */
  async *next(sequence: number, salt: number): AsyncGenerator<number, RecordHeader> {
    const start = this.offset;
    const header = readHeader(yield* this.peek(), salt);
    if (header?.sequence !== sequence) throw new FileDamage(this.path, `the record at byte ${start} is missing`);
    let checksum = 0;
    while (this.offset < start + header.bytes) {
      if (this.#ahead.length === 0) yield await this.#fill();
      const part = this.#ahead.subarray(0, start + header.bytes - this.offset);
      checksum = crc32(this.offset === start ? part.subarray(HEADER) : part, checksum);
      this.#ahead = this.#ahead.subarray(part.length);
      this.offset += part.length;
    }
    if (checksum !== header.checksum)
      throw new FileDamage(this.path, `the record at byte ${start} has a wrong checksum`);
    return header;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#handle.close();
  }

  async #fill(): Promise<number> {
    const buffer = Buffer.allocUnsafe(Math.max(SECTOR, Math.min(STEP_BYTES, this.size - this.offset)));
    const { bytesRead } = await this.#handle.read(buffer, 0, buffer.length, this.offset).catch((thrown: unknown) => {
      throw unreadable(this.path, thrown);
    });
    if (bytesRead < SECTOR) throw new FileDamage(this.path, 'it is truncated');
    this.#ahead = buffer.subarray(0, bytesRead - (bytesRead % SECTOR));
    return bytesRead;
  }
}

/** The errors of a process that is short of resources. They are no sign that the file is damaged. */
const RESOURCE_ERRORS: readonly unknown[] = ['EMFILE', 'ENFILE', 'ENOMEM'];

function unreadable(path: string, thrown: unknown): Error {
  const { code, message } = thrown as NodeJS.ErrnoException;
  if (RESOURCE_ERRORS.includes(code)) return storageError(thrown, `Cannot read ${path}`);
  return new FileDamage(path, code === 'ENOENT' ? 'it is missing' : `it cannot be read: ${code ?? message}`);
}

/** Runs a scan, and returns the damage that it found, if any. */
export async function* damageIn(scan: AsyncGenerator<number, unknown>): AsyncGenerator<number, FileDamage | null> {
  try {
    yield* scan;
    return null;
  } catch (thrown) {
    if (thrown instanceof FileDamage) return thrown;
    throw thrown;
  }
}
