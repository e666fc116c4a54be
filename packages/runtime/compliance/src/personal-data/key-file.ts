import { constants } from 'node:fs';
import { mkdir, open, stat, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { isSystemCallError } from '@hypersync/base/system-error';
import { ENTRY_BYTES } from './key-entry.ts';
import { flush } from '@hypersync/base/durable-write';
import { reportSync } from '@hypersync/base/sync-observers';

const MAGIC = Buffer.from('hypersync data keys 1\n');
/** The offset of the header's flag that the file has been filled from the other members. */
const COMPLETE_AT = MAGIC.length;

/**
 * The file `keys`: a header of one entry's size, followed by numbered slots of one entry each. A slot is overwritten in
 * place, so that a destroyed key leaves no copy in any file. No slot crosses a sector, so a write is atomic.
 */
export class KeyFile {
  readonly path: string;
  #handle: FileHandle;

  private constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  /**
   * Opens or creates the file, and returns it with the content of its slots.
   *
   * @param isKnown Whether the directory is known to have held a key file. A damaged header is then rewritten.
   * @throws HS-2663 if the file cannot be read, or is not a key file.
   */
  static async open(
    directory: string,
    isKnown: boolean,
  ): Promise<{ file: KeyFile; slots: Buffer; isComplete: boolean }> {
    const path = join(directory, 'keys');
    let handle: FileHandle | undefined;
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      handle = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
      const content = await handle.readFile();
      const hasHeader = content.subarray(0, MAGIC.length).equals(MAGIC);
      if (!hasHeader && content.length > 0 && !isKnown) throw new RangeError('it is not a key file');
      if (!hasHeader) await initialize(handle, directory);
      const slots = content.subarray(ENTRY_BYTES, content.length - (content.length % ENTRY_BYTES));
      return { file: new KeyFile(path, handle), slots, isComplete: hasHeader && content[COMPLETE_AT] === 1 };
    } catch (cause) {
      await handle?.close();
      throw keyFileError('open', path, cause);
    }
  }

  /** Writes the slots, and resolves once they are durable. Consecutive slots, as in a restore, take one system call. */
  write(slots: ReadonlyMap<number, Uint8Array>): Promise<void> {
    const runs: { readonly first: number; readonly entries: Uint8Array[] }[] = [];
    for (const [slot, bytes] of slots) {
      const last = runs.at(-1);
      if (last !== undefined && last.first + last.entries.length === slot) last.entries.push(bytes);
      else runs.push({ first: slot, entries: [bytes] });
    }
    return this.#writeAt(runs.map(({ first, entries }) => [(first + 1) * ENTRY_BYTES, Buffer.concat(entries)]));
  }

  setComplete(isComplete: boolean): Promise<void> {
    return this.#writeAt([[COMPLETE_AT, Uint8Array.of(Number(isComplete))]]);
  }

  /** Whether the path still names the open file, and that file holds this header and these slots from `first` on. */
  async matches(isComplete: boolean, first: number, slots: Buffer): Promise<boolean> {
    const holds = async (position: number, expected: Buffer): Promise<boolean> => {
      const found = Buffer.alloc(expected.length);
      const { bytesRead } = await this.#handle.read(found, 0, found.length, position);
      const isEqual = bytesRead === found.length && found.equals(expected);
      found.fill(0);
      return isEqual;
    };
    try {
      if ((await stat(this.path)).ino !== (await this.#handle.stat()).ino) return false;
      return (await holds(0, headerOf(isComplete))) && (await holds((first + 1) * ENTRY_BYTES, slots));
    } catch (thrown) {
      if (!isSystemCallError(thrown)) throw thrown;
      // A file that is missing or unreadable is rewritten from memory, like a file that differs.
      return false;
    }
  }

  /** Overwrites the whole file in place, and creates it if it is missing. */
  async rewrite(isComplete: boolean, slots: Buffer): Promise<void> {
    const directory = dirname(this.path);
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const old = this.#handle;
      this.#handle = await open(this.path, constants.O_RDWR | constants.O_CREAT, 0o600);
      await old.close();
      await initialize(this.#handle, directory);
      await this.#handle.truncate(ENTRY_BYTES + slots.length);
    } catch (cause) {
      throw keyFileError('write', this.path, cause);
    }
    await this.#writeAt([[ENTRY_BYTES, slots]]);
    await this.setComplete(isComplete);
  }

  close(): Promise<void> {
    return this.#handle.close();
  }

  async #writeAt(writes: readonly (readonly [position: number, bytes: Uint8Array])[]): Promise<void> {
    try {
      for (const [position, bytes] of writes) {
        const { bytesWritten } = await this.#handle.write(bytes, 0, bytes.length, position);
        if (bytesWritten < bytes.length) throw new RangeError('the disk is full');
      }
      const size = writes.reduce((sum, [, bytes]) => sum + bytes.length, 0);
      await reportSync(this.path, size, this.#handle.datasync());
    } catch (cause) {
      throw keyFileError('write', this.path, cause);
    }
  }
}

function headerOf(isComplete: boolean): Buffer {
  return Buffer.concat([MAGIC, Uint8Array.of(Number(isComplete))], ENTRY_BYTES);
}

async function initialize(handle: FileHandle, directory: string): Promise<void> {
  await handle.write(headerOf(false), 0, ENTRY_BYTES, 0);
  await handle.sync();
  for (const path of [directory, dirname(directory)]) await flush(path);
}

/** Returns the error for a failed operation on the key file or its tally. */
export function keyFileError(action: string, path: string, cause: unknown): HyperSyncError {
  const { code, message } = cause as NodeJS.ErrnoException;
  return new HyperSyncError(codes.keyFileUnusable, `Cannot ${action} ${path}: ${code ?? message}.`, { cause });
}
