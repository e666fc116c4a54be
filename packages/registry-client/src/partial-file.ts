import { closeSync, existsSync, fstatSync, mkdirSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The saved prefix of an interrupted download. It is as untrusted as data from the network. */
export interface Partial {
  /** Copies the saved bytes to the start of `into` and returns their count. A file that is too long counts as empty. */
  read(into: Uint8Array): Promise<number>;
  write(bytes: Uint8Array): Promise<void>;
  remove(): Promise<void>;
}

export const noPartial: Partial = { read: async () => 0, write: async () => undefined, remove: async () => undefined };

/** Smaller prefixes are faster to download again than to save. */
const MIN_SAVED_BYTES = 16 * 1024;

/**
 * Opens the partial file for a download, named by its digest. The I/O is synchronous because these files are rare and
 * small.
 */
export function partialFile(folder: string, sha512: string): Partial {
  const path = join(folder, `${sha512}.partial`);
  return {
    read: async (into) => readWhole(path, into),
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

function readWhole(path: string, into: Uint8Array): number {
  if (!existsSync(path)) return 0;
  let file;
  try {
    file = openSync(path, 'r');
    const { size } = fstatSync(file);
    if (size === 0 || size >= into.length) return 0;
    return readSync(file, into, 0, size, 0) === size ? size : 0;
  } catch {
    return 0;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
