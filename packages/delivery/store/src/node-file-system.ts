import fs from 'node:fs';
import { createOwnedFile, otherOwner } from '@hypersync/base/owned-file';
import { renameEntry } from '@hypersync/base/platform';
import { isAbsent } from './disk-error.ts';
import type { FileStat, FileSystem } from './file-system.ts';

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = fs.constants;

/** The {@link FileSystem} backed by `node:fs`. */
export const nodeFileSystem: FileSystem = {
  stat(path) {
    try {
      const stat = fs.lstatSync(path, { throwIfNoEntry: false });
      return stat === undefined
        ? null
        : { kind: kindOf(stat), size: stat.size, mode: stat.mode & 0o7777, mtimeMs: stat.mtimeMs };
    } catch (thrown) {
      if (isAbsent(thrown)) return null;
      throw thrown;
    }
  },

  readDirectory: (path) => fs.readdirSync(path).sort(),

  readFile: (path, maxBytes) =>
    withRegularFile(path, (handle, { size }) => {
      if (size > maxBytes) throw systemError('EFBIG', `file is ${size} bytes long, more than ${maxBytes}: ${path}`);
      return readRange(handle, new Uint8Array(size), 0, path);
    }),

  readLink: (path) => fs.readlinkSync(path),

  makeDirectory(path, mode) {
    fs.mkdirSync(path, { mode });
    const owner = otherOwner(path);
    throughHandle(path, (handle) => {
      if (owner !== null) fs.fchownSync(handle, owner.uid, owner.gid);
      // Undo the umask, but keep a set-group-ID bit that the directory inherited.
      const actual = fs.fstatSync(handle).mode;
      if ((actual & mode) !== mode) fs.fchmodSync(handle, (actual & 0o7000) | mode);
    });
  },

  writeFile: (path, bytes, mode) => createOwnedFile(path, [bytes], mode),

  copyFile: (from, path, mode) =>
    withRegularFile(from, (handle, { size }) => createOwnedFile(path, chunksOf(handle, size, from), mode)),

  filesEqual: (a, b) =>
    withRegularFile(a, (first, one) =>
      withRegularFile(b, (second, other) => {
        if (one.size !== other.size) return false;
        const others = chunksOf(second, other.size, b);
        return (
          a === b || chunksOf(first, one.size, a).every((chunk) => Buffer.compare(chunk, others.next().value!) === 0)
        );
      }),
    ),

  makeLink: (target, path) => fs.symlinkSync(target, path),
  rename: renameEntry,
  remove: (path) => fs.unlinkSync(path),
  removeDirectory: (path) => fs.rmdirSync(path),

  changeMode: (path, mode) => throughHandle(path, (handle) => fs.fchmodSync(handle, mode)),

  async sync(paths) {
    const failures: unknown[] = [];
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < paths.length) {
        const index = next++;
        try {
          await flush(paths[index]!);
        } catch (thrown) {
          failures[index] = thrown;
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_FSYNCS, paths.length) }, worker));
    for (const failure of failures) if (failure !== undefined) throw failure;
  },

  freeBytes(path) {
    const stat = fs.statfsSync(path);
    return stat.bavail * stat.bsize;
  },
};

function withRegularFile<T>(path: string, use: (handle: number, stat: fs.Stats) => T): T {
  // With O_NONBLOCK, a planted FIFO fails the check below instead of blocking until it has a writer.
  const handle = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    const stat = fs.fstatSync(handle);
    if (!stat.isFile()) throw systemError('EINVAL', `not a regular file: ${path}`);
    return use(handle, stat);
  } finally {
    fs.closeSync(handle);
  }
}

const CHUNK_BYTES = 1 << 20;

/** Reads a file piece by piece into one buffer, so each chunk is valid only until the next is read. */
function* chunksOf(handle: number, size: number, path: string): Generator<Uint8Array, undefined> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  for (let start = 0; start < size; start += CHUNK_BYTES) {
    yield readRange(handle, buffer.subarray(0, size - start), start, path);
  }
}

/** Changes a directory through a file descriptor, because chmod(2) and chown(2) follow symlinks. */
function throughHandle(path: string, change: (handle: number) => void): void {
  const handle = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_DIRECTORY);
  try {
    change(handle);
  } finally {
    fs.closeSync(handle);
  }
}

/** Concurrent fsyncs let the disk commit them together. The number is bounded because each holds a file descriptor. */
const MAX_CONCURRENT_FSYNCS = 16;

/**
 * Fsyncs a file or directory through a new descriptor. Linux also reports earlier write-back errors to such
 * descriptors.
 */
function flush(path: string): Promise<void> {
  // Following symlinks is safe here and necessary: fsync neither reads nor writes data, and the root may be a link.
  const handle = fs.openSync(path, O_RDONLY | O_NONBLOCK);
  return new Promise((resolve, reject) => {
    fs.fsync(handle, (failure) => {
      fs.close(handle, (other) => {
        const error = failure ?? other;
        if (error === null || error === undefined) resolve();
        else reject(error);
      });
    });
  });
}

function kindOf(stat: fs.Stats): FileStat['kind'] {
  if (stat.isFile()) return 'file';
  if (stat.isDirectory()) return 'directory';
  return stat.isSymbolicLink() ? 'symlink' : 'other';
}

/** Fills `bytes` from position `start` of a file. Throws EIO if the file shrinks during the read. */
function readRange(handle: number, bytes: Uint8Array, start: number, path: string): Uint8Array {
  let offset = 0;
  while (offset < bytes.length) {
    const count = fs.readSync(handle, bytes, offset, bytes.length - offset, start + offset);
    if (count === 0) throw systemError('EIO', `unexpected end of file: ${path}`);
    offset += count;
  }
  return bytes;
}

function systemError(code: string, message: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${message}`), { code });
}
