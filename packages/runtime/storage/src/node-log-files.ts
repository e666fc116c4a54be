import fs from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { fallbackIf, hasSystemCode } from '@hypersync/base/system-error';
import { reportSync } from '@hypersync/base/sync-observers';
import { HAS_DURABLE_DSYNC } from '@hypersync/base/platform';
import type { LogFile, LogFiles } from './log-files.ts';

const { O_CREAT, O_DSYNC, O_NOFOLLOW, O_RDWR, O_TRUNC } = fs.constants;

/** With O_DSYNC, a write is durable after one thread pool task, where a write and an fdatasync take two. */
const WRITES_ARE_DURABLE = HAS_DURABLE_DSYNC;

const write = promisify(fs.write) as (
  handle: number,
  bytes: Uint8Array,
  offset: number,
  length: number,
  at: number,
) => Promise<{ bytesWritten: number }>;
const [fdatasync, fsync] = [promisify(fs.fdatasync), promisify(fs.fsync)];

/** The real file system. */
export const nodeLogFiles: LogFiles = {
  async makeFolder(path) {
    const made = await fs.promises.mkdir(path, { recursive: true, mode: 0o700 });
    // Always fsync the parent: an earlier process may have created the directory and exited before doing so.
    const highest = dirname(made ?? path);
    for (let folder = dirname(path); ; folder = dirname(folder)) {
      await syncFolder(folder);
      if (folder.length <= highest.length) return;
    }
  },

  list: (folder) => fs.promises.readdir(folder),

  async read(path, maxBytes) {
    const file = await fs.promises.open(path, fs.constants.O_RDONLY | O_NOFOLLOW);
    try {
      const { size } = await file.stat();
      if (size > maxBytes)
        throw Object.assign(
          new RangeError(`EFBIG: ${path} has ${size} bytes, which exceeds the limit of ${maxBytes}`),
          { code: 'EFBIG' },
        );
      return await file.readFile();
    } finally {
      await file.close();
    }
  },

  async open(path, which) {
    const flags = O_RDWR | O_NOFOLLOW | (WRITES_ARE_DURABLE ? O_DSYNC : 0);
    const handle = await promisify(fs.open)(path, which === 'new' ? flags | O_CREAT | O_TRUNC : flags, 0o600);
    return new NodeLogFile(path, handle);
  },

  async isUnchanged(path, file, size) {
    const named = await fs.promises.stat(path).catch(fallbackIf((thrown) => hasSystemCode(thrown, 'ENOENT'), null));
    // A caller may have wrapped the file, and then only its size can be compared.
    return named?.size === size && (!(file instanceof NodeLogFile) || named.ino === file.inode);
  },

  rename: (from, to) => fs.promises.rename(from, to),
  remove: (path) => fs.promises.unlink(path),
  syncFolder,
};

/**
 * Fsyncs a directory. It is opened and closed synchronously, because neither waits for the disk. Through the thread
 * pool each would cost a turn of a busy event loop, which clients wait for during an epoch change.
 */
async function syncFolder(path: string): Promise<void> {
  // Windows cannot open directories. Its file system orders changes to names by itself.
  if (process.platform === 'win32') return;
  const folder = fs.openSync(path, fs.constants.O_RDONLY);
  try {
    await reportSync(path, 0, fsync(folder));
  } finally {
    fs.closeSync(folder);
  }
}

class NodeLogFile implements LogFile {
  readonly #path: string;
  readonly #handle: number;

  constructor(path: string, handle: number) {
    this.#path = path;
    this.#handle = handle;
  }

  get inode(): number {
    return fs.fstatSync(this.#handle).ino;
  }

  write(bytes: Uint8Array, at: number): Promise<void> {
    return reportSync(this.#path, bytes.length, this.#writeDurably(bytes, at));
  }

  async #writeDurably(bytes: Uint8Array, at: number): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const { bytesWritten } = await write(this.#handle, bytes, done, bytes.length - done, at + done);
      done += bytesWritten;
    }
    if (!WRITES_ARE_DURABLE) await fdatasync(this.#handle);
  }

  async close(): Promise<void> {
    fs.closeSync(this.#handle);
  }
}
