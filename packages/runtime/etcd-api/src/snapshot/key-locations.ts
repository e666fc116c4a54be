import { crc32 } from 'node:zlib';
import type { BoltSource } from './bolt-reader.ts';

/** Where the current record of each key is in a database. It holds the keys, and none of the values. */
export class KeyLocations {
  /** The keys in Latin-1, so that they compare like their bytes. */
  readonly #keys: string[] = [];
  readonly #positions: number[] = [];
  readonly #lengths: number[] = [];
  readonly #checksums: number[] = [];

  add(key: Uint8Array, position: number, record: Uint8Array): void {
    this.#keys.push(Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1'));
    this.#positions.push(position);
    this.#lengths.push(record.length);
    this.#checksums.push(crc32(record));
  }

  /** Reads the records in the order of their keys. Yields null for a record that has changed since it was added. */
  *read(source: BoltSource): Generator<Buffer | null> {
    const keys = this.#keys;
    const order = Array.from(keys.keys()).sort((a, b) => (keys[a]! < keys[b]! ? -1 : 1));
    for (const index of order) {
      const record = source.read(this.#positions[index]!, this.#lengths[index]!);
      yield crc32(record) === this.#checksums[index] ? record : null;
    }
  }
}
