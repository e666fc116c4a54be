import type { DurableImage, StoreOp } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';

/** The key of the run number. Released versions store it under this name. */
const RUN_NUMBER = 'incarnation';
/** The key that is present if the replica has stopped signing. */
const BROKEN = 'broken';
/** The number of hexadecimal digits in the largest safe integer. */
const KEY_DIGITS = 14;

/** Formats a number as a part of a storage key, so that the keys sort in numeric order. */
export function sortableKey(value: number): string {
  return value.toString(16).padStart(KEY_DIGITS, '0');
}

/** Returns the write that stores the number of the current run. */
export function runNumberWrite(runNumber: number): StoreOp {
  return { op: 'put', key: RUN_NUMBER, value: new ByteWriter(8).varint(runNumber).finish() };
}

/** Returns the write that records that a replica has stopped signing. */
export function brokenWrite(): StoreOp {
  return { op: 'put', key: BROKEN, value: new Uint8Array([1]) };
}

/**
 * Decodes the entries that a replica stored in its earlier runs. A malformed entry throws a RangeError and is never
 * skipped, because a replica that forgot its votes could equivocate.
 */
export class StoredImage {
  readonly #mechanism: string;
  readonly #image: DurableImage;

  /** @param mechanism The mechanism's ID, for error messages. */
  constructor(mechanism: string, image: DurableImage) {
    this.#mechanism = mechanism;
    this.#image = image;
  }

  /** The number of the previous run, or 0 before the first run. */
  get lastRunNumber(): number {
    return this.one(RUN_NUMBER, (reader) => reader.varint()) ?? 0;
  }

  /** Whether an earlier run called `QuorumState.stopSigning`. */
  get isBroken(): boolean {
    return this.#image.has(BROKEN);
  }

  /** Decodes the entry with this key, or returns null if there is no such entry. */
  one<T>(key: string, read: (reader: ByteReader) => T): T | null {
    const bytes = this.#image.get(key);
    return bytes === undefined ? null : this.decode(key, bytes, read);
  }

  /** Decodes the entries whose keys start with `prefix`, in key order. */
  all<T>(prefix: string, read: (reader: ByteReader, key: string) => T): T[] {
    return this.entries(prefix).map(([key, bytes]) => this.decode(key, bytes, (reader) => read(reader, key)));
  }

  /** Returns the undecoded entries whose keys start with `prefix`, in key order. */
  entries(prefix: string): [key: string, bytes: Uint8Array][] {
    return [...this.#image].filter(([key]) => key.startsWith(prefix));
  }

  /** Decodes bytes from the entry with this key. `read` must consume all of them. */
  decode<T>(key: string, bytes: Uint8Array, read: (reader: ByteReader) => T): T {
    const reader = new ByteReader(bytes);
    const value = read(reader);
    return reader.done() ? value : this.reject(key);
  }

  /** Throws the error for a malformed entry. */
  reject(key: string): never {
    throw new RangeError(`${this.#mechanism}: the stored entry "${key}" is damaged or belongs to another cluster`);
  }
}
