import { closeSync, constants, openSync, readSync } from 'node:fs';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, errorFrom } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';
import { createAtomically, nodeLogFiles, readDurable, replaceDurably, storageError } from '@hypersync/storage';
import type { BlobRef, BlobStore } from './blob-store.ts';
import { damagedBlob, damagedRoot } from './damage.ts';

/**
 * The most files to keep open. It covers the segments of the largest state, because a scan in key order reads from all
 * of them.
 */
const OPEN_FILES = 4096;
const ROOT_BYTES = 1024;
const HASH = /^[0-9a-f]{64}$/;
const READ_ONLY = constants.O_RDONLY | constants.O_NOFOLLOW;
/** The errors that concern one file, as opposed to the process or its permissions. */
const DAMAGE = new Map([
  ['ENOENT', 'it is missing'],
  ['EFBIG', 'it is too large'],
  ['EIO', 'the disk cannot read it'],
  ['EBADMSG', 'the file system has found it corrupt'],
  ['EUCLEAN', 'the file system has found it corrupt'],
]);

const damageIn = (thrown: unknown): string | undefined => DAMAGE.get(systemCodeOf(thrown) ?? '');

/**
 * Keeps blobs in a directory with this layout:
 *
 * ```text
 * checkpoint      the descriptor of the latest checkpoint, as a durable file
 * <sha256>        one blob
 * index.sqlite*   the key index of the built-in store, which is rebuilt from the blobs if it is missing
 * ```
 */
export class DirectoryBlobs implements BlobStore {
  readonly indexFile: string;
  onDamage: BlobStore['onDamage'] = () => {};
  readonly #directory: string;
  /** File descriptors by hash, in the order in which they were opened. */
  readonly #open = new Map<string, number>();

  constructor(directory: string) {
    this.#directory = directory;
    this.indexFile = join(directory, 'index.sqlite');
  }

  list(): Promise<readonly string[]> {
    return this.#io('open', async () => {
      await nodeLogFiles.makeFolder(this.#directory);
      // An earlier process may have left directory entries that are only in the page cache.
      await nodeLogFiles.syncFolder(this.#directory);
      const names = await nodeLogFiles.list(this.#directory);
      for (const name of names) if (name.endsWith('.new')) await nodeLogFiles.remove(this.#path(name));
      return names.filter((name) => HASH.test(name));
    });
  }

  async write(hash: string, bytes: Uint8Array): Promise<void> {
    await this.#io('write to', () => createAtomically(nodeLogFiles, this.#path(hash), (file) => file.write(bytes, 0)));
    // An open descriptor would go on reading the file that this one has replaced.
    this.#closeFile(hash);
  }

  read(hash: string, offset: number, length: number, scratch?: Buffer): Buffer {
    const bytes = scratch !== undefined && length <= scratch.length ? scratch : Buffer.allocUnsafe(length);
    try {
      return bytes.subarray(0, readSync(this.#descriptor(hash), bytes, 0, length, offset));
    } catch (thrown) {
      const damage = damageIn(thrown);
      if (damage !== undefined) throw damagedBlob(this, hash, offset, damage);
      throw storageError(thrown, `Cannot read ${this.#path(hash)}`);
    }
  }

  async readStored({ hash, size }: BlobRef): Promise<Buffer | null> {
    try {
      await using file = await open(this.#path(hash), READ_ONLY);
      return (await file.stat()).size === size ? await file.readFile() : null;
    } catch (thrown) {
      if (damageIn(thrown) !== undefined) return null;
      throw storageError(thrown, `Cannot read ${this.#path(hash)}`);
    }
  }

  remove(hash: string): Promise<void> {
    this.#closeFile(hash);
    return this.#io('delete from', () => rm(this.#path(hash), { force: true }));
  }

  async readRoot(): Promise<Uint8Array | null> {
    try {
      return await readDurable(this.#path('checkpoint'), ROOT_BYTES);
    } catch (thrown) {
      const { code, cause } = errorFrom(thrown);
      if (code !== codes.storageCorrupt && damageIn(cause) === undefined) throw thrown;
      damagedRoot(this, 'it is unreadable, or its length or checksum is wrong');
      return null;
    }
  }

  writeRoot(bytes: Uint8Array): Promise<void> {
    return replaceDurably(this.#path('checkpoint'), bytes);
  }

  removeRoot(): Promise<void> {
    return this.#io('delete from', async () => {
      await rm(this.#path('checkpoint'), { force: true });
      await nodeLogFiles.syncFolder(this.#directory);
    });
  }

  async diskBytes(): Promise<number> {
    // The size only feeds the status and the metrics, which must stay available when the disk fails.
    const names = await nodeLogFiles.list(this.#directory).catch(() => []);
    // A file may be deleted after it was listed.
    const files = await Promise.allSettled(names.map((name) => stat(this.#path(name))));
    return files.reduce((sum, file) => sum + (file.status === 'fulfilled' ? file.value.size : 0), 0);
  }

  close(): void {
    for (const hash of this.#open.keys()) this.#closeFile(hash);
  }

  #descriptor(hash: string): number {
    let descriptor = this.#open.get(hash);
    if (descriptor !== undefined) return descriptor;
    if (this.#open.size >= OPEN_FILES) this.#closeFile(this.#open.keys().next().value!);
    descriptor = openSync(this.#path(hash), READ_ONLY);
    this.#open.set(hash, descriptor);
    return descriptor;
  }

  #closeFile(hash: string): void {
    const descriptor = this.#open.get(hash);
    this.#open.delete(hash);
    if (descriptor !== undefined) closeSync(descriptor);
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }

  async #io<T>(verb: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (thrown) {
      throw storageError(thrown, `Cannot ${verb} ${this.#directory}`);
    }
  }
}
