/** @file The field numbers of client.proto that the hand-written codecs use, by message. */

export const ANSWER = { id: 1, committed: 2, values: 3, executed: 7, keyChanges: 8 } as const;
export const ANSWERS = { answers: 1 } as const;
export const COMMITTED = { position: 1, result: 2, certificate: 3, node: 4, current: 5 } as const;
export const COMPARISON = { operator: 3, value: 4, version: 5, createRevision: 6, modRevision: 7, lease: 8 } as const;
export const CURRENT = { value: 1 } as const;
export const DELETE_REQUEST = { limit: 3, previous: 4, all: 5 } as const;
export const DELETE_RESULT = { deleted: 1, more: 2, previous: 3 } as const;
export const EXECUTE = { session: 1, sequence: 2, repeats: 3, level: 4, after: 5, range: 6, put: 7 } as const;
export const EXECUTED = { revision: 1, position: 2, range: 6, put: 7 } as const;
export const KEEP_ALIVE_REQUEST = { lease: 1 } as const;
export const KEY_CHANGE = { deleted: 1, entry: 2, previous: 3 } as const;
export const KEY_CHANGES = { changes: 1, revision: 2 } as const;
export const KEY_ENTRY = {
  key: 1,
  value: 2,
  createRevision: 3,
  modRevision: 4,
  version: 5,
  lease: 6,
  type: 7,
  siblings: 8,
} as const;
/** The first fields of `RangeRequest`, `DeleteRequest` and `Comparison`. */
export const KEY_RANGE = { key: 1, end: 2 } as const;
/** The field for each type of operation in `KeyRequest`, and for its result in `KeyResult`. */
export const OPERATION_FIELDS = { range: 1, put: 2, delete: 3, txn: 4 } as const;
export const PROPOSE = {
  session: 1,
  sequence: 2,
  kind: 3,
  key: 4,
  value: 5,
  expected: 6,
  seen: 7,
  repeats: 8,
  after: 9,
  receipt: 10,
} as const;
export const PUT_REQUEST = { key: 1, value: 2, lease: 3, previous: 4, keepValue: 5, keepLease: 6 } as const;
export const PUT_RESULT = { previous: 1, truncated: 2 } as const;
export const RANGE_REQUEST = { key: 1, end: 2, revision: 3, limit: 4, keysOnly: 5, count: 6 } as const;
export const RANGE_RESULT = { entries: 1, more: 2, count: 3 } as const;
export const READ = { key: 1, level: 2, after: 3 } as const;
export const RENEWAL_RESULT = { lease: 1, ttlSeconds: 2 } as const;
export const REQUEST = { id: 1, propose: 2, read: 3, execute: 8 } as const;
export const TXN_REQUEST = { compare: 1, success: 2, failure: 3 } as const;
export const TXN_RESULT = { succeeded: 1, results: 2 } as const;
export const VALUES = { position: 1, values: 2, node: 3, typed: 4 } as const;
