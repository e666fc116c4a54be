import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { MetadataStore } from '@hypersync/trust';
import { codeOf, isUnusableFile, writeError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { makeFolders } from './folders.ts';
import { readRecord } from './records.ts';
import { removeTree } from './tree.ts';

/** A `MetadataStore` backed by a directory. */
export interface FileMetadataStore extends MetadataStore {
  /** Writes several files with shared fsyncs. Each file is replaced atomically, but the set is not. */
  writeAll(files: ReadonlyMap<string, Uint8Array>): Promise<void>;
}

/**
 * Creates a TUF metadata store in a directory, normally `<root>/trust/`. It needs no lock, because each file is
 * replaced atomically. A damaged file counts as absent, so that verification can restart from the trust anchor (attack
 * T32). An I/O error or a denial is thrown, because starting afresh would give up the protection against rollback.
 */
export function fileMetadataStore(directory: string, fs: FileSystem): FileMetadataStore {
  const pathOf = (name: string): string => {
    if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,200}$/.test(name)) return `${directory}/${name}`;
    throw new HyperSyncError(
      codes.inconsistentTransaction,
      `${JSON.stringify(name.slice(0, 80))} is not a valid metadata file name.`,
    );
  };
  return {
    read: async (name) => readRecord(fs, pathOf(name), LIMITS.tufTargetsBytes, (bytes) => bytes),
    write: async (name, bytes) => {
      const path = pathOf(name);
      try {
        if (hasContent(fs, path, bytes)) return;
        await makeFolders(fs, directory);
        await replaceFiles(fs, directory, new Map([[name, bytes]]), 0o644);
      } catch (thrown) {
        throw writeError(thrown, `Saving the trust metadata ${path}`);
      }
    },
    writeAll: async (files) => {
      const changed = new Map([...files].filter(([name, bytes]) => !hasContent(fs, pathOf(name), bytes)));
      if (changed.size === 0) return;
      try {
        await makeFolders(fs, directory);
        await replaceFiles(fs, directory, changed, 0o644);
      } catch (thrown) {
        throw writeError(thrown, `Saving trust metadata in ${directory}`);
      }
    },
    remove: async (name) => {
      try {
        removeTree(fs, pathOf(name));
        await fs.sync([directory]);
      } catch (thrown) {
        if (codeOf(thrown) !== 'ENOENT') throw writeError(thrown, `Removing ${name} from ${directory}`);
      }
    },
  };
}

/** The bytes of a file, or the path of a large file to copy. */
export type FileContent = Uint8Array | { readonly copyOf: string };

/** The limit for copies on a file system that cannot copy or compare files by itself. */
const MAX_COPY_BYTES = 1 << 29;

const bytesOf = (fs: FileSystem, content: FileContent): Uint8Array =>
  'copyOf' in content ? fs.readFile(content.copyOf, MAX_COPY_BYTES) : content;

/** Checks whether a file already has this content. Most runs change nothing, so this saves an fsync. */
export function hasContent(fs: FileSystem, path: string, content: FileContent): boolean {
  try {
    if ('copyOf' in content && fs.filesEqual !== undefined) return fs.filesEqual(path, content.copyOf);
    const bytes = bytesOf(fs, content);
    return Buffer.compare(fs.readFile(path, bytes.length), bytes) === 0;
  } catch (thrown) {
    // The caller replaces a file that cannot be read, and that write reports a failing disk.
    if (isUnusableFile(thrown)) return false;
    throw thrown;
  }
}

/** Replaces each file atomically and durably, through a temporary file named after this process. */
export async function replaceFiles(
  fs: FileSystem,
  folder: string,
  files: ReadonlyMap<string, FileContent>,
  mode: number,
): Promise<void> {
  const temporary = (name: string): string => `${folder}/.new-${process.pid}-${name}`;
  const clear = (): void => {
    for (const name of files.keys()) if (fs.stat(temporary(name)) !== null) fs.remove(temporary(name));
  };
  clear();
  try {
    for (const [name, content] of files) {
      if ('copyOf' in content && fs.copyFile !== undefined) fs.copyFile(content.copyOf, temporary(name), mode);
      else fs.writeFile(temporary(name), bytesOf(fs, content), mode);
    }
    // The content must be durable before the rename.
    await fs.sync([...files.keys()].map(temporary));
    for (const name of files.keys()) renameOver(fs, temporary(name), `${folder}/${name}`);
  } catch (thrown) {
    // Free the space in case the disk is full.
    clear();
    throw thrown;
  }
  await fs.sync([folder]);
}

/** Atomically replaces a file or link. A directory that has taken its place is removed first. */
export function renameOver(fs: FileSystem, from: string, to: string): void {
  if (fs.stat(to)?.kind === 'directory') removeTree(fs, to);
  fs.rename(from, to);
}
