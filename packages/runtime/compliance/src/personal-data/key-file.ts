import { constants } from 'node:fs';
import { mkdir, open, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { ENTRY_BYTES } from './key-entry.ts';
import { flush } from '@hypersync/base/durable-write';

const MAGIC = Buffer.from('hypersync data keys 1\n');
/** The offset of the header's flag that the file has been filled from the other members. */
const COMPLETE_AT = MAGIC.length;

/**
 * The file `keys`: a header of one entry's size, followed by numbered slots of one entry each. A slot is overwritten in
 * place, so that a destroyed key leaves no copy in any file. No slot crosses a sector, so a write is atomic.
 */
export class KeyFile {
  readonly path: string;
  readonly #handle: FileHandle;

  private constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#handle = handle;
  }

  /**
   * Opens or creates the file, and returns it with the content of its slots.
   *
   * @throws HS-2663 if it cannot be read or is some other file.
   */
  static async open(directory: string): Promise<{ file: KeyFile; slots: Buffer; isComplete: boolean }> {
    const path = join(directory, 'keys');
    let handle: FileHandle | undefined;
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      handle = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
      const content = await handle.readFile();
      if (content.length === 0) await initialize(handle, directory);
      else if (!content.subarray(0, MAGIC.length).equals(MAGIC)) throw new RangeError('it is not a key file');
      const slots = content.subarray(ENTRY_BYTES, content.length - (content.length % ENTRY_BYTES));
      return { file: new KeyFile(path, handle), slots, isComplete: content[COMPLETE_AT] === 1 };
    } catch (cause) {
      await handle?.close();
      throw failure('open', path, cause);
    }
  }

  /** Writes the slots, and resolves once they are durable. */
  write(slots: ReadonlyMap<number, Uint8Array>): Promise<void> {
    return this.#writeAt([...slots].map(([slot, bytes]) => [(slot + 1) * ENTRY_BYTES, bytes]));
  }

  setComplete(isComplete: boolean): Promise<void> {
    return this.#writeAt([[COMPLETE_AT, Uint8Array.of(Number(isComplete))]]);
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
      await this.#handle.datasync();
    } catch (cause) {
      throw failure('write', this.path, cause);
    }
  }
}

async function initialize(handle: FileHandle, directory: string): Promise<void> {
  await handle.write(Buffer.concat([MAGIC], ENTRY_BYTES), 0, ENTRY_BYTES, 0);
  await handle.sync();
  for (const path of [directory, dirname(directory)]) await flush(path);
}

function failure(action: string, path: string, cause: unknown): HyperSyncError {
  const { code, message } = cause as NodeJS.ErrnoException;
  return new HyperSyncError(codes.keyFileUnusable, `Cannot ${action} ${path}: ${code ?? message}.`, { cause });
}
