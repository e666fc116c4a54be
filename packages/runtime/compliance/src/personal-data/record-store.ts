/** A key and its value in the replicated store. */
export interface StoredRecord {
  readonly key: string;
  readonly value: Uint8Array;
  /** The revision of its last write. */
  readonly revision: number;
}

export interface RecordPage {
  readonly records: readonly StoredRecord[];
  readonly more: boolean;
}

export interface ListOptions {
  readonly after: string;
  readonly keysOnly?: boolean;
  /** Reads this member's copy, which may lag, without asking the cluster. */
  readonly local?: boolean;
}

/** Collects the keys of the records that are written or deleted below a prefix, by whatever means. */
export interface ChangeFeed {
  /** Resolves once `take` covers everything that was decided before this call. */
  catchUp(): Promise<void>;
  /**
   * Returns the keys that have changed since the last call, or null if they are unknown, as at first and after a
   * restore.
   */
  take(): readonly string[] | null;
  close(): void;
}

/** The operations of the replicated store that personal data needs. They are linearizable by default. */
export interface RecordStore {
  /** Throws the reason if the cluster cannot store records. */
  checkAvailable(): void;
  get(key: string): Promise<StoredRecord | undefined>;
  /** Returns the first records with this prefix whose keys are greater than `after`. */
  list(prefix: string, options: ListOptions): Promise<RecordPage>;
  /** Writes a record and deletes the `replaced` ones, atomically. */
  put(key: string, value: Uint8Array, replaced: readonly string[]): Promise<void>;
  /** Deletes all records with this prefix, and returns their number. */
  deletePrefix(prefix: string): Promise<number>;
  /**
   * Follows the changes below a prefix. Without this method, each count of the values whose key is missing lists all
   * records.
   */
  follow?(prefix: string): ChangeFeed;
}

/** Yields all records with a prefix. */
export async function* recordsIn(
  store: RecordStore,
  prefix: string,
  options: Omit<ListOptions, 'after'>,
): AsyncGenerator<StoredRecord> {
  for (let after = ''; ;) {
    const { records, more } = await store.list(prefix, { ...options, after });
    yield* records;
    if (!more) return;
    after = records.at(-1)!.key;
  }
}
