import { closeSync, constants, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { createAtomically, readDurable, replaceDurably } from '../storage/durable-file.ts';
import { nodeLogFiles } from '../storage/node-log-files.ts';
import { storageError } from '../storage/storage-error.ts';
import type { BlobStore } from './blob-store.ts';
import { damagedBlob } from './damage.ts';

/** Enough for the segments of the largest state, since a scan in key order reads from all of them. */
const OPEN_FILES = 4096;
const ROOT_BYTES = 1024;
const HASH = /^[0-9a-f]{64}$/;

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

  write(hash: string, bytes: Uint8Array): Promise<void> {
    return this.#io('write to', () => createAtomically(nodeLogFiles, this.#path(hash), (file) => file.write(bytes, 0)));
  }

  read(hash: string, offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    try {
      return bytes.subarray(0, readSync(this.#descriptor(hash), bytes, 0, length, offset));
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') throw damagedBlob(this, hash, 0, 'it is missing');
      throw storageError(thrown, `Cannot read ${this.#path(hash)}`);
    }
  }

  remove(hash: string): Promise<void> {
    this.#closeFile(hash);
    return this.#io('delete from', () => nodeLogFiles.remove(this.#path(hash)));
  }

  readRoot(): Promise<Uint8Array | null> {
    return readDurable(this.#path('checkpoint'), ROOT_BYTES);
  }

  writeRoot(bytes: Uint8Array): Promise<void> {
    return replaceDurably(this.#path('checkpoint'), bytes);
  }

  close(): void {
    for (const hash of this.#open.keys()) this.#closeFile(hash);
  }

  #descriptor(hash: string): number {
    let descriptor = this.#open.get(hash);
    if (descriptor !== undefined) return descriptor;
    if (this.#open.size >= OPEN_FILES) this.#closeFile(this.#open.keys().next().value!);
    descriptor = openSync(this.#path(hash), constants.O_RDONLY | constants.O_NOFOLLOW);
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
