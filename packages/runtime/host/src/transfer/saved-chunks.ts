import { refOf, type BlobRef, type CheckpointLog } from '@hypersync/state';
import { CHUNK_BYTES } from './download.ts';

/**
 * The chunks of a blob that is being downloaded. They are saved beside the complete blobs, under names derived from its
 * hash. No checkpoint refers to them, so any that are left behind are collected as garbage.
 */
export class SavedChunks {
  readonly #log: CheckpointLog;
  readonly #hash: string;
  #length = 0;

  constructor(log: CheckpointLog, hash: string) {
    this.#log = log;
    this.#hash = hash;
  }

  /** Yields the chunks that an earlier download has saved, as far as they fit into a blob of this size. */
  async *load(size: number): AsyncGenerator<Uint8Array> {
    while (this.#length + CHUNK_BYTES <= size && this.#log.has(this.#chunkAt(this.#length))) {
      const chunk = await this.#log.blobs.readStored(this.#chunkAt(this.#length));
      if (chunk === null) return;
      this.#length += CHUNK_BYTES;
      yield chunk;
    }
  }

  /** Saves what is new. If less has been received than is saved, the download has started over. */
  async save(received: Uint8Array): Promise<void> {
    if (received.length < this.#length) await this.clear();
    for (; this.#length + CHUNK_BYTES <= received.length; this.#length += CHUNK_BYTES) {
      const chunk = Buffer.from(received.subarray(this.#length, this.#length + CHUNK_BYTES));
      await this.#log.add(this.#chunkAt(this.#length), chunk);
    }
  }

  async clear(): Promise<void> {
    const saved = this.#length;
    this.#length = 0;
    for (let offset = 0; offset < saved; offset += CHUNK_BYTES) await this.#log.removeUnused(this.#chunkAt(offset));
  }

  #chunkAt(offset: number): BlobRef {
    // The digest is reversed, so that nobody can construct a blob whose hash is this name.
    const digest = Buffer.from(refOf(Buffer.from(`${this.#hash} ${offset}`)).hash, 'hex');
    return { hash: digest.reverse().toString('hex'), size: CHUNK_BYTES };
  }
}
