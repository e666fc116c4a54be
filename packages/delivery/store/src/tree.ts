import { codes, HyperSyncError, LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import { freeBuffer } from '@hypersync/base/buffer-memory';
import type { ArtifactEntry, ArtifactFile } from '@hypersync/manifest';
import { codeOf, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { nodeFileSystem } from './node-file-system.ts';

const FILE_MODE = 0o444;
/** The mode of the directories in package trees and generations, which are read-only. */
export const FOLDER_MODE = 0o555;

/** Checks that `files` has exactly the paths, sizes and digests in the signed list (attack X19). */
export function checkFiles(entry: ArtifactEntry, files: ReadonlyMap<string, Uint8Array>): void {
  const refuse = (path: string, what: string): never => {
    throw new HyperSyncError(
      codes.contentMismatch,
      `${entry.name} ${entry.version}: ${JSON.stringify(path)} ${what}.`,
      {
        details: { package: entry.name, version: entry.version, path },
      },
    );
  };
  const folders = new Set(foldersOf(entry.files.map((file) => file.path)));
  const folded = new Set<string>();
  for (const listed of entry.files) {
    if (!isSafePath(listed.path) || folders.has(listed.path)) refuse(listed.path, 'is not a safe path');
    const key = listed.path.normalize('NFC').toLowerCase();
    if (folded.has(key)) refuse(listed.path, 'collides with another path on case-insensitive file systems');
    folded.add(key);
    const bytes = files.get(listed.path);
    if (bytes === undefined) return refuse(listed.path, 'is signed but missing');
    if (bytes.length !== listed.size || sha512Hex(bytes) !== listed.sha512)
      refuse(listed.path, 'does not match its signed digest');
  }
  for (const path of files.keys()) {
    if (!entry.files.some((listed) => listed.path === path)) refuse(path, 'is not in the signed list');
  }
}

/**
 * Checks that a path is relative, uses forward slashes, has no empty, `.` or `..` component, and avoids characters that
 * are special on other platforms.
 */
export function isSafePath(path: string): boolean {
  if (path.length === 0 || toUtf8(path).length > LIMITS.archivePathBytes || !path.isWellFormed()) return false;
  // Reject control characters, drive and stream separators, wildcards and Windows short names (PLUGIN~1.MJS).
  if (/[\u0000-\u001f\u007f\\:*?"<>|]|~\d/.test(path)) return false;
  const parts = path.split('/');
  return parts.length <= LIMITS.archiveDepth && parts.every((part) => part !== '' && !/^\.{1,2}$|[. ]$/.test(part));
}

/** Writes a tree into a new directory and then makes it read-only. Returns the paths to fsync. */
export function writeTree(fs: FileSystem, folder: string, files: ReadonlyMap<string, Uint8Array>): readonly string[] {
  const folders = foldersOf([...files.keys()]);
  fs.makeDirectory(folder, 0o755);
  for (const inner of folders) fs.makeDirectory(`${folder}/${inner}`, 0o755);
  for (const [path, bytes] of files) fs.writeFile(`${folder}/${path}`, bytes, FILE_MODE);
  const all = [folder, ...folders.map((inner) => `${folder}/${inner}`)];
  for (const one of all.toReversed()) fs.changeMode(one, FOLDER_MODE);
  return [...[...files.keys()].map((path) => `${folder}/${path}`), ...all];
}

/**
 * Reads and hashes every file of a tree, and returns the exact bytes that were hashed. Modes and times are ignored.
 * @param kept The paths to return, if not all.
 * @throws HS-1503 if a file is modified, missing, unlisted or not a regular file.
 */
export function readTree(
  fs: FileSystem,
  folder: string,
  entry: ArtifactEntry,
  kept?: readonly string[],
): ReadonlyMap<string, Uint8Array> {
  const reader = new TreeReader(fs, folder, entry, kept);
  reader.readFolder('');
  return reader.files;
}

class TreeReader {
  readonly files = new Map<string, Uint8Array>();
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #entry: ArtifactEntry;
  readonly #kept: readonly string[] | undefined;
  readonly #listed: ReadonlyMap<string, ArtifactFile>;
  /** The expected entry names of each directory. */
  readonly #children = new Map<string, Set<string>>([['', new Set()]]);

  constructor(fs: FileSystem, folder: string, entry: ArtifactEntry, kept?: readonly string[]) {
    this.#fs = fs;
    this.#folder = folder;
    this.#entry = entry;
    this.#kept = kept;
    this.#listed = new Map(entry.files.map((file) => [file.path, file]));
    for (const path of [...foldersOf(entry.files.map((file) => file.path)), ...this.#listed.keys()]) {
      const cut = path.lastIndexOf('/');
      const parent = cut < 0 ? '' : path.slice(0, cut);
      const siblings = this.#children.get(parent);
      if (siblings === undefined || !isSafePath(path)) this.#refuse(path, 'is not a safe path');
      siblings.add(path.slice(cut + 1));
      if (!this.#listed.has(path)) this.#children.set(path, new Set());
    }
  }

  readFolder(inner: string): void {
    const folder = inner === '' ? this.#folder : `${this.#folder}/${inner}`;
    const expected = this.#children.get(inner) ?? new Set();
    const present = new Set(this.#namesIn(folder, inner));
    for (const name of present) if (!expected.has(name)) this.#refuse(joined(inner, name), 'was added');
    for (const name of expected) {
      const path = joined(inner, name);
      if (!present.has(name)) this.#refuse(path, 'is missing');
      const listed = this.#listed.get(path);
      if (listed === undefined) this.readFolder(path);
      else this.#take(path, this.#readListed(listed));
    }
  }

  #take(path: string, bytes: Uint8Array): void {
    if (this.#kept?.includes(path) ?? true) this.files.set(path, bytes);
    // Freeing the buffer lets the next file reuse its memory. Any other `FileSystem` may still own the buffers that it
    // returns.
    else if (this.#fs === nodeFileSystem) freeBuffer(bytes);
  }

  #namesIn(folder: string, inner: string): readonly string[] {
    const label = inner === '' ? 'the package directory' : inner;
    try {
      const stat = this.#fs.stat(folder);
      if (stat === null) return this.#refuse(label, 'is missing');
      if (stat.kind !== 'directory') return this.#refuse(label, `is a ${stat.kind} instead of a directory`);
      return this.#fs.readDirectory(folder);
    } catch (thrown) {
      throw readError(thrown, `Reading ${folder}`);
    }
  }

  #readListed(listed: ArtifactFile): Uint8Array {
    const path = `${this.#folder}/${listed.path}`;
    let bytes: Uint8Array;
    try {
      bytes = this.#fs.readFile(path, listed.size);
    } catch (thrown) {
      const code = codeOf(thrown);
      if (code === 'EFBIG') return this.#refuse(listed.path, 'is longer than its signed size');
      if (code === 'ELOOP' || code === 'EMLINK') return this.#refuse(listed.path, 'is a link instead of a file');
      if (code === 'EINVAL' || code === 'ENXIO') return this.#refuse(listed.path, 'is not a regular file');
      throw readError(thrown, `Reading ${path}`);
    }
    if (bytes.length !== listed.size || sha512Hex(bytes) !== listed.sha512) this.#refuse(listed.path, 'was modified');
    return bytes;
  }

  #refuse(path: string, what: string): never {
    const { name, version } = this.#entry;
    throw new HyperSyncError(codes.installedFileModified, `${name} ${version}: ${path} ${what} (in ${this.#folder}).`, {
      details: { package: name, version, path, folder: this.#folder },
    });
  }
}

/** Removes a path recursively, including read-only directories, without following links. Returns the bytes freed. */
export function removeTree(fs: FileSystem, path: string): number {
  const stat = fs.stat(path);
  if (stat === null) return 0;
  if (stat.kind !== 'directory') {
    fs.remove(path);
    return stat.kind === 'file' ? stat.size : 0;
  }
  let bytes = 0;
  fs.changeMode(path, 0o755);
  for (const name of fs.readDirectory(path)) bytes += removeTree(fs, `${path}/${name}`);
  fs.removeDirectory(path);
  return bytes;
}

/** Lists all ancestor directories of the paths, parents first. */
function foldersOf(paths: readonly string[]): readonly string[] {
  const folders = new Set<string>();
  for (const path of paths) {
    for (let cut = path.indexOf('/'); cut >= 0; cut = path.indexOf('/', cut + 1)) folders.add(path.slice(0, cut));
  }
  return [...folders].sort();
}

const joined = (inner: string, name: string): string => (inner === '' ? name : `${inner}/${name}`);
