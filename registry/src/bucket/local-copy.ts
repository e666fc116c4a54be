import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';
import { inParallel, readObject, type ObjectRef, type ObjectStore } from '@hypersync/object-store';

/** A local copy of some files of a stored tree. Each file is checked against its digest, and replaced atomically. */
export class LocalCopy {
  readonly directory: string;
  readonly #store: ObjectStore;
  /** The SHA-512 of each file that is present. */
  readonly #present = new Map<string, string>();

  constructor(store: ObjectStore, directory: string) {
    this.#store = store;
    this.directory = directory;
  }

  /**
   * Makes the directory hold exactly these files. Calls must not overlap.
   *
   * @param onFailure Handles a file that cannot be downloaded. By default the update fails.
   */
  async update(
    files: ReadonlyMap<string, ObjectRef>,
    onFailure?: (path: string, error: unknown) => void,
  ): Promise<void> {
    const changed = [...files].filter(([path, { sha512 }]) => this.#present.get(path) !== sha512);
    await inParallel(changed, async ([path, ref]) => {
      try {
        await this.#write(path, await readObject(this.#store, ref, path));
        this.#present.set(path, ref.sha512);
      } catch (error) {
        if (onFailure === undefined) throw error;
        onFailure(path, error);
      }
    });
    for (const path of this.#present.keys()) {
      if (files.has(path)) continue;
      await rm(join(this.directory, path), { force: true });
      this.#present.delete(path);
    }
  }

  async #write(path: string, bytes: Uint8Array): Promise<void> {
    const file = join(this.directory, path);
    try {
      await mkdir(dirname(file), { recursive: true });
      await writeFile(`${file}~`, bytes);
      await rename(`${file}~`, file);
    } catch (cause) {
      const message = `Cannot write ${file}: ${systemCodeOf(cause)}.`;
      throw new HyperSyncError(codes.noSpace, message, { cause, hint: 'Set TMPDIR to a directory with enough space.' });
    }
  }
}
