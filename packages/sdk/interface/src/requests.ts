/** @file The requests with which a driver reads and changes the state of a mechanism that holds its own. */
import type { ReadLevel } from './descriptor.ts';
import type { VersionVector } from './guarantee.ts';
import type { Json } from './primitives.ts';

/** One value of a key. */
export interface TypedValue {
  /** The mechanism's name for the data type, such as `pn-counter` or `event`. It is absent for plain bytes. */
  readonly type?: string;
  /** What an application reads: the bytes that it wrote, or a typed value as text or JSON. */
  readonly value: Uint8Array;
  /** What `import` needs to rebuild the value if `value` is not enough. Only a scan of the `saved` form has it. */
  readonly saved?: Uint8Array;
}

/** A key with at least one value. Of several, the last is the one for a caller that can take only one. */
export interface StateEntry {
  readonly key: string;
  readonly values: readonly TypedValue[];
}

/** Reads one key. It costs in proportion to the key's values. */
export interface GetRequest {
  readonly type: 'get';
  readonly key: string;
  readonly level: ReadLevel;
}

/**
 * Reads the keys in [from, to) in the order of their UTF-8 bytes. It costs in proportion to its result, which ends
 * before the entry that would exceed either limit, but never before the first. The limits may be as high as 2^53 - 1,
 * to export the whole state at one position. A mechanism still answers after it has sealed.
 */
export interface ScanRequest {
  readonly type: 'scan';
  readonly from: string;
  /** Null for no bound. */
  readonly to: string | null;
  readonly limit: number;
  readonly maxBytes: number;
  /** With `keys`, the entries have no values. */
  readonly form: 'keys' | 'values' | 'saved';
  readonly level: ReadLevel;
}

/** Deletes a key, whatever its types, and frees its space. A full state still accepts it. */
export interface DeleteRequest {
  readonly type: 'delete';
  readonly key: string;
  /** Under causal consistency, deletes only the siblings that a read with this context returned. */
  readonly context?: VersionVector;
}

/**
 * Replaces each key with the values that a scan of the `saved` form has returned, in this cluster or another. The
 * entries replicate as writes do. A value of an unknown type is imported as plain bytes, and a mechanism without
 * siblings takes the last value. A rejected request has changed nothing.
 */
export interface ImportRequest {
  readonly type: 'import';
  readonly entries: readonly StateEntry[];
}

/** Asks for a digest of the state. Members whose positions include the same writes return the same digest. */
export interface DigestRequest {
  readonly type: 'digest';
}

/** Calls an operation in the descriptor's `api`. The driver has checked the input against its schema. */
export interface CallRequest {
  readonly type: 'call';
  readonly name: string;
  readonly input: Readonly<Record<string, Json>>;
}

/** The descriptor's `capabilities` and `api` say which of these a mechanism accepts. */
export type StateRequest = GetRequest | ScanRequest | DeleteRequest | ImportRequest | DigestRequest | CallRequest;

interface Results {
  /** A key that does not exist has no values. */
  get: { readonly type: 'get'; readonly values: readonly TypedValue[] };
  scan: { readonly type: 'scan'; readonly entries: readonly StateEntry[]; readonly more: boolean };
  /** `deleted` says whether the key existed. */
  delete: { readonly type: 'delete'; readonly deleted: boolean };
  import: { readonly type: 'import' };
  digest: { readonly type: 'digest'; readonly digest: string };
  call: { readonly type: 'call'; readonly output: Readonly<Record<string, Json>> };
}

export type StateResult<Type extends StateRequest['type'] = StateRequest['type']> = Results[Type];
