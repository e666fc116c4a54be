import { refOf, type BlobRef, type CheckpointLog } from '@hypersync/state';

export const CHUNK_BYTES = 512 * 1024;

/**
 * A blob that is being downloaded. Its chunks can be saved beside the complete blobs, under names derived from its
 * hash. No checkpoint refers to them, so any that are left behind are collected as garbage.
 */
export class PartialBlob {
  readonly #log: CheckpointLog;
  readonly ref: BlobRef;
  readonly content: Buffer;
  /** The bytes of `content` that are filled. Nothing is verified before all are. */
  length = 0;
  #saved = 0;

  constructor(log: CheckpointLog, ref: BlobRef) {
    this.#log = log;
    this.ref = ref;
    this.content = Buffer.allocUnsafe(ref.size);
  }

  get nextChunkBytes(): number {
    return Math.min(CHUNK_BYTES, this.ref.size - this.length);
  }

  append(chunk: Uint8Array): void {
    this.content.set(chunk, this.length);
    this.length += chunk.length;
  }

  /** Reads the chunks that an earlier download has saved. */
  async load(): Promise<void> {
    while (this.nextChunkBytes === CHUNK_BYTES && this.#log.has(this.#chunkAt(this.length))) {
      const chunk = await this.#log.blobs.readStored(this.#chunkAt(this.length));
      if (chunk === null) return;
      this.append(chunk);
      this.#saved = this.length;
    }
  }

  async save(): Promise<void> {
    for (; this.#saved + CHUNK_BYTES <= this.length; this.#saved += CHUNK_BYTES) {
      const chunk = Buffer.from(this.content.subarray(this.#saved, this.#saved + CHUNK_BYTES));
      await this.#log.add(this.#chunkAt(this.#saved), chunk);
    }
  }

  /** Forgets all chunks, and deletes the saved ones. */
  async clear(): Promise<void> {
    const saved = this.#saved;
    this.length = 0;
    this.#saved = 0;
    for (let offset = 0; offset < saved; offset += CHUNK_BYTES) await this.#log.removeUnused(this.#chunkAt(offset));
  }

  #chunkAt(offset: number): BlobRef {
    // Reversed, the name is not the hash of any content that somebody could know.
    const digest = Buffer.from(refOf(Buffer.from(`${this.ref.hash} ${offset}`)).hash, 'hex');
    return { hash: digest.reverse().toString('hex'), size: CHUNK_BYTES };
  }
}
