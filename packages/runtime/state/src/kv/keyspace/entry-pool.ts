import type { KeyEntry } from '@hypersync/kv-model';
import type { RecordView } from '../model/record.ts';

const MAX_CHUNK_BYTES = 64 * 1024;

/** Copies the keys and values of a page into a few shared buffers, which cost much less than two for each entry. */
export class EntryPool {
  /** The chunks that are not part of Node's buffer pool. */
  readonly ownChunks: Buffer[] = [];
  #chunk: Buffer | null = null;
  #buffer: ArrayBufferLike | null = null;
  #used = 0;

  entryOf(record: RecordView): KeyEntry {
    const { keyAt, keyLength, size, createRevision, modRevision, version, lease, wideLease } = record;
    const chunk = this.#chunkWithRoom(keyLength + size);
    const start = chunk.byteOffset + this.#used;
    this.#used += record.bytes.copy(chunk, this.#used, keyAt, keyAt + keyLength + size);

    this.#buffer ??= chunk.buffer;
    const key = new Uint8Array(this.#buffer, start, keyLength);
    const value = new Uint8Array(this.#buffer, start + keyLength, size);
    const entry = { key, value, createRevision, modRevision, version, lease };
    return wideLease === undefined ? entry : { ...entry, wideLease };
  }

  /** The chunks grow with the page, and each holds a whole number of entries of this size. */
  #chunkWithRoom(bytes: number): Buffer {
    if (this.#chunk !== null && this.#used + bytes <= this.#chunk.length) return this.#chunk;
    const wanted = Math.min(2 * (this.#chunk?.length ?? 0), MAX_CHUNK_BYTES);
    this.#chunk = Buffer.allocUnsafe(bytes >= wanted ? bytes : wanted - (wanted % bytes));
    if (this.#chunk.length >= Buffer.poolSize / 2) this.ownChunks.push(this.#chunk);
    this.#buffer = null;
    this.#used = 0;
    return this.#chunk;
  }
}
