import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isSystemCallError } from '@hypersync/base/system-error';

/** The saved prefix of an interrupted download. It is as untrusted as data from the network. */
export interface PartialFile {
  /** Returns the saved prefix of a file of `size` bytes. A prefix that is too long counts as empty. */
  read(size: number): Promise<Uint8Array>;
  write(bytes: Uint8Array): Promise<void>;
  remove(): Promise<void>;
}

/** A {@link PartialFile} that saves nothing, for clients without a directory for partial downloads. */
export const noPartial: PartialFile = {
  read: async () => new Uint8Array(),
  write: async () => undefined,
  remove: async () => undefined,
};

/** Smaller prefixes are faster to download again than to save. */
const MIN_SAVED_BYTES = 16 * 1024;

/**
 * Opens the partial file for a download, named by its digest. The I/O is synchronous because these files are rare and
 * small.
 */
export function partialFile(folder: string, sha512: string): PartialFile {
  const path = join(folder, `${sha512}.partial`);
  return {
    read: async (size) => readPrefix(path, size),
    async write(bytes) {
      if (bytes.length < MIN_SAVED_BYTES) return;
      try {
        mkdirSync(folder, { recursive: true, mode: 0o700 });
        writeFileSync(path, bytes, { mode: 0o600 });
      } catch {
        // A full disk must not mask the original download error.
        rmSync(path, { force: true });
      }
    },
    remove: async () => rmSync(path, { force: true }),
  };
}

function readPrefix(path: string, size: number): Uint8Array {
  try {
    const saved = statSync(path, { throwIfNoEntry: false });
    return saved !== undefined && saved.isFile() && saved.size < size ? readFileSync(path) : new Uint8Array();
  } catch (thrown) {
    // Without the prefix, the download starts from the beginning.
    if (isSystemCallError(thrown)) return new Uint8Array();
    throw thrown;
  }
}
