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

/** The operations of the replicated store that personal data needs. All of them are linearizable. */
export interface RecordStore {
  /** Throws the reason if the cluster cannot store records. */
  checkAvailable(): void;
  get(key: string): Promise<StoredRecord | undefined>;
  /** Returns the first records with this prefix whose keys are greater than `after`. */
  list(prefix: string, options: { readonly after: string; readonly keysOnly?: boolean }): Promise<RecordPage>;
  /** Writes a record and deletes the `replaced` ones, atomically. */
  put(key: string, value: Uint8Array, replaced: readonly string[]): Promise<void>;
  /** Deletes all records with this prefix, and returns their number. */
  deletePrefix(prefix: string): Promise<number>;
}
