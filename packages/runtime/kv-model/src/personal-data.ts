/** @file Requests for personal data and their results, as every protocol carries them. Times are in Unix ms. */

export type PersonalOperation = 'put' | 'get' | 'delete' | 'list' | 'export' | 'retention' | 'erase';

/** A request about the personal data of one subject. */
export interface PersonalDataRequest {
  readonly operation: PersonalOperation;
  readonly subject: string;
  /** The tenant that the subject belongs to. The default is the client's tenant. */
  readonly tenant?: string | undefined;
  /** Required for `put`, `get` and `delete`. Otherwise the default is all purposes. */
  readonly purpose?: string | undefined;
  /** For `put`, `get` and `delete`. */
  readonly name?: string | undefined;
  /** For `put`. */
  readonly value?: Uint8Array | undefined;
  /**
   * The retention period. `put` starts or extends the period. `retention` sets it, or without this field keeps the data
   * indefinitely.
   */
  readonly retainSeconds?: number | undefined;
  /** For `list` and `export`: the `next` of the previous page. */
  readonly after?: string | undefined;
}

/** How long a subject's data is kept for one purpose. */
export interface PersonalRetention {
  readonly purpose: string;
  /** When the data of the subject and purpose is erased; null if it is kept. */
  readonly expiresAt: number | null;
}

/** One personal value. */
export interface PersonalEntry extends PersonalRetention {
  readonly name: string;
  /** Empty in the result of `list`. */
  readonly value: Uint8Array;
  /** The size of the value. */
  readonly bytes: number;
  readonly writtenAt: number;
}

/** The result of any operation on personal data. The fields that do not concern the operation are empty. */
export interface PersonalDataResult {
  /** For `get`, `list` and `export`. */
  readonly values: readonly PersonalEntry[];
  /** For `list` and `export`: null on the last page. */
  readonly next: string | null;
  /** For `put` and `retention`. */
  readonly purposes: readonly PersonalRetention[];
  /** For `delete`: whether the value existed. */
  readonly deleted: boolean;
  /** For `erase`: the keys that it destroyed. */
  readonly keyIds: readonly string[];
  /** For `erase`: the members that may still hold a destroyed key. */
  readonly unconfirmed: readonly string[];
  /** For `erase`: the IDs of the key backups that may still hold a destroyed key. Empty for the client of a tenant. */
  readonly outdatedBackups: readonly string[];
  /** For `list`, `export` and `erase`: the values in the cluster whose key is missing. They may be the subject's. */
  readonly missingValues: number;
}
