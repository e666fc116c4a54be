/**
 * @file The data model of the built-in store, as requests and responses that do not depend on a transport. Keys and
 * values are bytes, and keys are ordered bytewise. A lease ID is a positive safe integer, and 0 means no lease.
 */
import type { Position } from '@hypersync/interface';

/** One key, or with `end` the keys from `key` up to but excluding `end`. An empty `end` means no upper bound. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

/**
 * An etcd lease ID that is not a positive safe integer, in decimal, so that JSON can hold it. `narrowLeaseId` maps it
 * to the ID of the lease in the store. Only the etcd API and backups transmit it.
 */
export type WideLeaseId = string;

/** A value in a mechanism without total order. */
export interface Sibling {
  /** The mechanism's data type, such as `pn-counter`. The value is then text or JSON. Absent for plain bytes. */
  readonly type?: string;
  readonly value: Uint8Array;
}

/** A key with its value, as of some revision. */
export interface KeyEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision that last changed the key. */
  readonly modRevision: number;
  /** The number of writes since the key was created, starting at 1. */
  readonly version: number;
  readonly lease: number;
  /** The lease's ID in the etcd API, if that differs from `lease`. `etcdLeaseId` returns the etcd ID in either case. */
  readonly wideLease?: WideLeaseId | undefined;
  /** The data type of `value`, as in {@link Sibling}. */
  readonly type?: string;
  /** The other values, if concurrent writes have left several. */
  readonly siblings?: readonly Sibling[];
}

/** Reads one key or a range of keys. */
export interface RangeRequest extends KeyRange {
  readonly type: 'range';
  /** Reads the keys as they were at this revision. Absent or 0 means the current one. */
  readonly revision?: number | undefined;
  /** The most entries to return. `LIMITS.rangeKeys` and `LIMITS.rangeBytes` apply as well. */
  readonly limit?: number | undefined;
  /** Returns empty values. */
  readonly keysOnly?: boolean | undefined;
  /** Also counts all keys in the range, whatever the limit. Not available inside a transaction. */
  readonly count?: boolean | undefined;
}

/** Writes one key. */
export interface PutRequest {
  readonly type: 'put';
  readonly key: Uint8Array;
  /** Absent keeps the value of the key, which must exist. */
  readonly value?: Uint8Array | undefined;
  /** The lease to attach the key to. `keep` keeps the lease of an existing key. Absent or 0 detaches the key. */
  readonly lease?: number | 'keep' | undefined;
  /** Returns the entry that was replaced. */
  readonly previous?: boolean | undefined;
}

/** Deletes one key or a range of keys. */
export interface DeleteRequest extends KeyRange {
  readonly type: 'delete';
  /** Deletes at most this many keys, in order. Without it, more than `LIMITS.requestKeys` keys are refused. */
  readonly limit?: number | undefined;
  /** Returns the entries that were deleted. */
  readonly previous?: boolean | undefined;
  /** Confirms a range that selects every key, which is refused otherwise. */
  readonly all?: boolean | undefined;
}

export const COMPARISON_OPERATORS = ['=', '!=', '<', '>'] as const;
export const COMPARISON_TARGETS = ['value', 'version', 'createRevision', 'modRevision', 'lease'] as const;

/**
 * A condition that every key in the range must meet. If there is none, numbers compare as 0, and a comparison of the
 * value fails.
 */
export type Comparison = KeyRange & { readonly operator: (typeof COMPARISON_OPERATORS)[number] } & (
    | { readonly target: 'value'; readonly operand: Uint8Array }
    | {
        readonly target: Exclude<(typeof COMPARISON_TARGETS)[number], 'value'>;
        readonly operand: number;
        /** For a lease, compares etcd's IDs with this signed 64-bit decimal instead. */
        readonly wideOperand?: string | undefined;
      }
  );

/**
 * Runs `success` if all comparisons hold, and otherwise `failure`, atomically and under one revision. The comparisons
 * of nested transactions also see the state before the first write. No key may be both put and otherwise written.
 */
export interface TxnRequest {
  readonly type: 'txn';
  readonly compare: readonly Comparison[];
  readonly success: readonly KeyRequest[];
  readonly failure: readonly KeyRequest[];
}

/** A request that may be part of a transaction. */
export type KeyRequest = RangeRequest | PutRequest | DeleteRequest | TxnRequest;

/** Creates a lease. */
export interface GrantRequest {
  readonly type: 'grant';
  /** The caller chooses the ID, normally at random. */
  readonly lease: number;
  /** The ID by which etcd's clients know the lease. It must map to `lease`. */
  readonly wideLease?: WideLeaseId | undefined;
  readonly ttlSeconds: number;
  /** Defers compaction past the revision of the response while the lease lives, for a long read such as a backup. */
  readonly holdsHistory?: boolean | undefined;
}

/**
 * Asks for the claim on a lock, or renews it. A lock has at most one claim. It outlasts the holder's key and lease, and
 * ends one TTL after its last renewal, or with a revocation that says `holderStopped`.
 */
export interface ClaimRequest {
  /** The contender's key, which must be attached to the lease. The name of the lock ends at its last slash. */
  readonly key: Uint8Array;
  /** The create revision that the key must have. */
  readonly fencingToken: number;
  /** Whether the contender already acts under this token. */
  readonly isHolder: boolean;
}

export const CLAIM_STATES = ['lost', 'held', 'blocked', 'restored'] as const;

export type ClaimResult =
  /**
   * With `lost`, the key is gone or has another lease or create revision. With `restored`, it comes from a backup and
   * must be created again, because a holder may have had a greater token since.
   */
  | { readonly state: 'held' | 'lost' | 'restored' }
  /** The holder of another lease has the claim, for about `remainingMs` more unless it renews the claim. */
  | { readonly state: 'blocked'; readonly lease: number; readonly remainingMs: number };

/** Renews a lease for its full TTL. */
export interface KeepAliveRequest {
  readonly type: 'keep-alive';
  readonly lease: number;
  /** Also renews the lease's claim on a lock, or tries to take it. */
  readonly claim?: ClaimRequest | undefined;
}

/** Ends a lease, and deletes its keys. */
export interface RevokeRequest {
  readonly type: 'revoke';
  readonly lease: number;
  /** Also ends the lease's claim on a lock, even if the lease is gone. */
  readonly holderStopped?: boolean | undefined;
}

/**
 * The client on whose behalf a node makes a request about leases, under an access policy. A grant gives the lease this
 * owner. To any other request, a lease with another owner does not exist.
 */
export interface LeaseActor {
  /** Such as `tenant:acme` or `client:backup`. */
  readonly owner: string;
  /** For a revocation, the keys that the client may delete. It is refused if the lease has any other. */
  readonly deletable?: readonly KeyRange[] | undefined;
}

/**
 * Starts a restore, or resumes the one with the same `id` and mode. Nothing is visible before `restore-commit`. The ID
 * is also a lease: revoking it, or letting it expire, abandons the restore.
 */
export interface RestoreBeginRequest {
  readonly type: 'restore-begin';
  readonly id: number;
  /** Replaces all keys and leases, and keeps the saved revisions and versions. Otherwise the entries are merged. */
  readonly exact: boolean;
  /** The revision of the backup, or 0 if it has none. */
  readonly revision: number;
}

/** Continues the stream of `encodeSavedEntry` results, which may be cut anywhere. Any other offset is ignored. */
export interface RestoreChunkRequest {
  readonly type: 'restore-chunk';
  readonly id: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** A request that goes through the log. */
export type StoreCommand =
  | PutRequest
  | DeleteRequest
  | TxnRequest
  | GrantRequest
  | KeepAliveRequest
  | RevokeRequest
  /** Discards the history before `revision`. */
  | { readonly type: 'compact'; readonly revision: number }
  | RestoreBeginRequest
  | RestoreChunkRequest
  /** Makes the restore take effect, if `length` bytes have arrived. */
  | { readonly type: 'restore-commit'; readonly id: number; readonly length: number }
  /**
   * Makes a store without keys continue from `revision`, without history. It changes no other store. A restore that
   * writes the keys one by one begins with it, so that fencing tokens keep growing.
   */
  | { readonly type: 'skip-revisions'; readonly revision: number };

/** A request that one node answers from its state, after a read barrier. */
export type StoreQuery =
  | RangeRequest
  | {
      readonly type: 'lease';
      readonly lease: number;
      readonly keys?: boolean | undefined;
      /** Lists only the keys after this one. Only a node's own `store` supports it. */
      readonly after?: Uint8Array | undefined;
    }
  | { readonly type: 'leases' };

export type StoreRequest = StoreCommand | StoreQuery;

/** Whether a request only reads, and so does not go through the log. */
export function isStoreQuery(request: StoreRequest): request is StoreQuery {
  return request.type === 'range' || request.type === 'lease' || request.type === 'leases';
}

export interface RangeResult<Entry = KeyEntry> {
  readonly type: 'range';
  readonly entries: readonly Entry[];
  /** Whether the range has further keys. To continue, repeat the request from `keyAfter` the last entry. */
  readonly more: boolean;
  readonly count?: number | undefined;
}

export interface PutResult<Entry = KeyEntry> {
  readonly type: 'put';
  readonly previous?: Entry | undefined;
  /** Set if `previous` is missing because the response reached its size limit. */
  readonly truncated?: boolean | undefined;
}

export interface DeleteResult<Entry = KeyEntry> {
  readonly type: 'delete';
  readonly deleted: number;
  /** Whether `limit` left keys in the range. */
  readonly more: boolean;
  /** Fewer than `deleted` if they were not requested, or the response reached its size limit. */
  readonly previous: readonly Entry[];
}

export interface TxnResult<Entry = KeyEntry> {
  readonly type: 'txn';
  readonly succeeded: boolean;
  readonly results: readonly KeyResult<Entry>[];
}

export type KeyResult<Entry = KeyEntry> =
  | RangeResult<Entry>
  | PutResult<Entry>
  | DeleteResult<Entry>
  | TxnResult<Entry>;

export interface LeaseInfo {
  readonly lease: number;
  readonly wideLease?: WideLeaseId | undefined;
  readonly ttlSeconds: number;
  /** The time left as the answering node measures it. */
  readonly remainingSeconds: number;
}

export type StoreResult<Entry = KeyEntry> =
  | KeyResult<Entry>
  | { readonly type: 'grant'; readonly lease: number; readonly ttlSeconds: number }
  | { readonly type: 'keep-alive'; readonly lease: number; readonly ttlSeconds: number; readonly claim?: ClaimResult }
  | { readonly type: 'revoke'; readonly deleted: number }
  | { readonly type: 'compact' }
  | { readonly type: 'skip-revisions' }
  /** `offset` is the number of bytes received so far, from which the sender continues. */
  | { readonly type: 'restore-begin'; readonly offset: number }
  | { readonly type: 'restore-chunk'; readonly offset: number }
  | { readonly type: 'restore-commit'; readonly keys: number }
  /** `more` says that `keys` reached the size limit of a response. */
  | (LeaseInfo & { readonly type: 'lease'; readonly keys: readonly Uint8Array[]; readonly more: boolean })
  | { readonly type: 'leases'; readonly leases: readonly LeaseInfo[] };

/**
 * The response to a request, with the store's revision after it. Revision 0 means that the mechanism or the feature
 * version has no revisions; the numbers in entries are then 0 too.
 */
export type StoreResponse<Request extends StoreRequest = StoreRequest> = Extract<
  StoreResult,
  { readonly type: Request['type'] }
> & {
  readonly revision: number;
  /** Present under causal consistency, to extend the client's session token. */
  readonly position?: Position<'causal'>;
  /** Present if the request has asked for a receipt. */
  readonly receipt?: Uint8Array;
};

/** The receipt that a write asks for. A `multi-signed` one also has ML-DSA signatures. */
export type ReceiptKind = true | 'multi-signed';

export interface KeyWatchRequest extends KeyRange {
  /** The first revision to report. Absent or 0 means the next one. */
  readonly revision?: number | undefined;
  /** Includes the entry that each change replaced. */
  readonly previous?: boolean | undefined;
  /** Sends a batch without changes after this long without one, in ms. Absent or 0 sends none. */
  readonly progressMs?: number | undefined;
}

export interface KeyChange {
  readonly type: 'put' | 'delete';
  /** For a delete, only `key` and `modRevision` are meaningful. */
  readonly entry: KeyEntry;
  readonly previous?: KeyEntry | undefined;
}

/**
 * Changes in the order in which they happened. The first batch of a watch is always empty, and confirms that the watch
 * has started.
 */
export interface KeyWatchBatch {
  readonly changes: readonly KeyChange[];
  /**
   * All changes up to this revision have now been reported, so a watch resumes at the next one. Changes of a later
   * revision are the start of one that is too large for a batch.
   */
  readonly revision: number;
}

/** Returns the range of all keys that start with `prefix`. */
export function prefixRange(prefix: Uint8Array): KeyRange {
  const last = prefix.findLastIndex((byte) => byte !== 0xff);
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  if (last >= 0) end[last]!++;
  return { key: prefix, end };
}

/** Returns the smallest key that is greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** Whether a key is in a range. */
export function rangeContains({ key: start, end }: KeyRange, key: Uint8Array): boolean {
  if (end === undefined) return Buffer.compare(start, key) === 0;
  return Buffer.compare(start, key) <= 0 && (end.length === 0 || Buffer.compare(key, end) < 0);
}
