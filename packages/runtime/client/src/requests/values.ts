/** @file The reads and writes of single keys, which do not need the built-in store. */
import { LIMITS } from '@hypersync/base';
import { type OptionRules } from '@hypersync/base/options';
import type { NodeId, Position } from '@hypersync/interface';
import type { CommittedAnswer, ProposeRequest } from '@hypersync/network';
import { COMMAND, RECEIPT } from '../arguments/options.ts';
import { checkTextKey, type TypedValue } from '../keys.ts';
import type { CommandOptions, ReceiptOptions } from '../store-access.ts';
import { bytesOf, comparisonOf, type Value, type Writable } from '../value.ts';

/** The options of a write to one key. */
export interface WriteOptions extends CommandOptions {
  /**
   * Compare-and-set: write only if the key holds this value, or, for null, only if it has no value. Requires total
   * order.
   */
  readonly expected?: Writable | undefined;
}

export const WRITE: OptionRules<WriteOptions> = { expected: 'any', ...COMMAND };

export const WRITE_WITH_RECEIPT: OptionRules<WriteOptions & ReceiptOptions> = { ...WRITE, ...RECEIPT };

/** Result of a write. */
export interface Written<T> {
  /** False only if the `expected` comparison failed. Every other failure is thrown. */
  readonly success: boolean;
  readonly value: T;
  /**
   * After a failed comparison, what the key held when the node replied; null if it had no value. It is absent if
   * `faulty` is above 0.
   */
  readonly current?: Value | null;
  /** What `apply` has returned, if the cluster runs an application's state machine. */
  readonly result?: Value;
  readonly position: Position;
  /**
   * Under a Byzantine mechanism, the receipt of the write, for `verifyReceipt`. It contains neither the key nor the
   * value, unless the option `receipt` is set. Otherwise it is the mechanism's own proof, which is usually empty.
   */
  readonly certificate: Uint8Array;
  readonly node: NodeId;
}

/** Result of `submit` with the option `receipt`. */
export interface Submitted {
  readonly result: Value | null;
  readonly receipt: Uint8Array;
}

/** Result of a read. */
export interface Found {
  /** The newest value; undefined if the key has none. */
  readonly value: Value | undefined;
  /** All values. There are several if the mechanism keeps concurrent writes as siblings. */
  readonly values: readonly Value[];
  /** Present if `values` holds a replicated data type in its binary encoding: the values as text or JSON. */
  readonly typed?: readonly TypedValue[];
  readonly position: Position;
  readonly node: NodeId;
}

type Write = Omit<ProposeRequest, 'session'>;

/** The result of a conditional write is this one byte if its comparison held. */
const COMPARISON_HELD = 1;

/** Returns the proposal that writes a key, with a comparison if the options have `expected`. */
export function putRequest(key: string, value: Writable, options: WriteOptions): Write {
  checkTextKey(key, LIMITS.storeKeyBytes);
  const { expected } = comparisonOf(options);
  const put = { key, value: bytesOf(value) };
  return expected === undefined ? put : { ...put, kind: 'compare', ...(expected && { expected }) };
}

/** Returns the proposal that deletes a key, with a comparison if the options have `expected`. */
export function deleteRequest(key: string, options: WriteOptions): Write {
  checkTextKey(key, LIMITS.storeKeyBytes);
  const { expected } = comparisonOf(options);
  const kind = expected === undefined ? 'delete' : 'compare-delete';
  return { key, value: new Uint8Array(), kind, ...(expected && { expected }) };
}

/** Returns false only for a conditional write whose comparison failed. */
export function tookEffect({ kind }: Write, { result }: CommittedAnswer): boolean {
  const isConditional = kind === 'compare' || kind === 'compare-delete';
  return !isConditional || result?.[0] === COMPARISON_HELD;
}
