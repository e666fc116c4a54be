/** Number of recent values to keep in order. */
const RECENT = 256;
/** Limit on the total size of the recent values. */
export const RECENT_BYTES = 1024 * 1024;

/**
 * Bytes stored as a Latin-1 string. A view would keep its whole buffer alive, and a separate buffer costs 200 bytes
 * more.
 */
export type Packed = string;

/** Copies bytes into a string. */
export const pack = ({ buffer, byteOffset, length }: Uint8Array): Packed =>
  Buffer.from(buffer, byteOffset, length).toString('latin1');
/** Copies a packed string into bytes. */
export const unpack = (packed: Packed): Uint8Array => new Uint8Array(Buffer.from(packed, 'latin1'));

/** The most recently decided values, oldest first: at least the last 256, or as many as fit into 1 MiB. */
export class RecentValues {
  #values: Packed[] = [];
  #bytes = 0;

  get all(): readonly Packed[] {
    return this.#values;
  }

  /** The values within the limits. Unlike `all`, they depend only on the values added. */
  get latest(): Packed[] {
    const values = this.#values;
    let bytes = 0;
    let first = values.length;
    while (first > 0 && values.length - first < RECENT) {
      bytes += values[first - 1]!.length;
      if (bytes > RECENT_BYTES) break;
      first--;
    }
    return values.slice(first);
  }

  add(value: Uint8Array): Packed {
    const packed = pack(value);
    this.#values.push(packed);
    this.#bytes += value.length;
    if (this.#values.length > 2 * RECENT || this.#bytes > 2 * RECENT_BYTES) this.set(this.latest);
    return packed;
  }

  set(values: Packed[]): void {
    this.#values = values;
    this.#bytes = values.reduce((sum, { length }) => sum + length, 0);
  }
}
