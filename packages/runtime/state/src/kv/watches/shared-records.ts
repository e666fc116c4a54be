import type { KeyChange, KeyEntry } from '@hypersync/kv-model';

/** The cache has room for the records of the largest batch, which the watchers of a range read one after the other. */
const CAPACITY_BYTES = 4 * 1024 * 1024;
/** About the memory of a record, besides its key and its value. */
const OVERHEAD_BYTES = 512;

/** A record that has been read and converted once for all watchers. */
export class SharedRecord {
  readonly entry: KeyEntry;
  readonly key: string;
  /** The length of the value, which is negative for a delete. */
  readonly size: number;
  readonly modRevision: number;
  readonly version: number;
  /** The locator of the key's previous record. */
  readonly previous: number;
  #change: KeyChange | undefined;
  #changeWithPrevious: KeyChange | undefined;

  constructor({ key, size, previous }: Pick<SharedRecord, 'key' | 'size' | 'previous'>, entry: KeyEntry) {
    this.entry = entry;
    this.key = key;
    this.size = size;
    this.modRevision = entry.modRevision;
    this.version = entry.version;
    this.previous = previous;
  }

  /** Returns the same object to every caller, who can therefore remember its encoding in a `WeakMap`. */
  toChange(replaced: SharedRecord | null): KeyChange {
    const { entry } = this;
    const type = this.size < 0 ? 'delete' : 'put';
    if (replaced === null) return (this.#change ??= { type, entry });
    return (this.#changeWithPrevious ??= { type, entry, previous: replaced.entry });
  }
}

/**
 * A cache of records by locator, so that the watchers of a key read each record once. It is emptied when it is full.
 */
export class SharedRecords {
  readonly #records = new Map<number, SharedRecord>();
  #bytes = 0;

  get(locator: number): SharedRecord | undefined {
    return this.#records.get(locator);
  }

  add(locator: number, record: SharedRecord): void {
    if (this.#bytes >= CAPACITY_BYTES) this.clear();
    this.#records.set(locator, record);
    this.#bytes += OVERHEAD_BYTES + 2 * record.key.length + record.entry.value.length;
  }

  clear(): void {
    if (this.#bytes > 0) this.#records.clear();
    this.#bytes = 0;
  }
}
