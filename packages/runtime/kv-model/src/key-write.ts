import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import type { Comparison, TxnRequest } from './model.ts';

/**
 * A write starts with a byte that cannot start UTF-8 text. Any other value is ordered but changes no key. 0xfc is
 * reserved for state transfer between members.
 */
const PUT = 0xff;
const DELETE = 0xfe;
const COMPARE_PUT = 0xfd;
const COMPARE_DELETE = 0xfb;
const MARKS: readonly (number | undefined)[] = [PUT, DELETE, COMPARE_PUT, COMPARE_DELETE];

/** A write to one key of the built-in key-value state. */
export interface KeyWrite {
  readonly key: string;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
  /**
   * Write only if the key holds this value, or, for null, only if it has no value. If absent, the write is
   * unconditional.
   */
  readonly expected?: Uint8Array | null;
}

const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);

/**
 * Encodes a write as the value that a total-order cluster decides. The result is in the Node.js buffer pool, so copy it
 * before keeping it for long.
 */
export function encodeWrite({ key, value, expected }: KeyWrite): Uint8Array {
  writer.reset();
  if (expected === undefined) writer.byte(value === null ? DELETE : PUT);
  else writer.byte(value === null ? COMPARE_DELETE : COMPARE_PUT);
  writer.text(key);
  if (expected !== undefined) writer.flag(expected !== null);
  if (expected != null) writer.bytes(expected);
  const { buffer, byteOffset, length } = Buffer.allocUnsafe(writer.length + (value?.length ?? 0));
  const bytes = new Uint8Array(buffer, byteOffset, length);
  bytes.set(writer.written());
  if (value !== null) bytes.set(value, writer.length);
  return bytes;
}

/**
 * Decodes the output of `encodeWrite`. Returns null for any other value, even one that happens to start with a marker
 * byte.
 */
export function decodeWrite(bytes: Uint8Array): KeyWrite | null {
  const mark = bytes[0];
  if (!MARKS.includes(mark)) return null;
  try {
    const reader = new AbiReader(bytes, false);
    reader.byte();
    const key = reader.text();
    if (mark === PUT) return { key, value: reader.rest() };
    const compares = mark === COMPARE_PUT || mark === COMPARE_DELETE;
    const held = compares ? { expected: reader.flag() ? reader.bytes() : null } : {};
    if (mark === COMPARE_PUT) return { key, value: reader.rest(), ...held };
    reader.end();
    return { key, value: null, ...held };
  } catch {
    // The reader works on memory alone, so any error means that the bytes are not a write.
    return null;
  }
}

/**
 * Checks that a key is valid for every mechanism, so that it survives any migration.
 * @throws HS-2019 for malformed Unicode, HS-1008 if the key is too long.
 */
export function assertValidKey(key: string, maxBytes: number = LIMITS.keyBytes): void {
  if (!key.isWellFormed())
    throw new HyperSyncError(
      codes.unsupportedOperation,
      'The key is not valid Unicode: it contains a lone surrogate.',
      {
        hint: 'Cut text between characters, or replace the surrogate with toWellFormed().',
      },
    );
  const size = Buffer.byteLength(key);
  if (size > maxBytes)
    throw new HyperSyncError(codes.limitExceeded, `The key is ${size} bytes long; the limit is ${maxBytes}.`);
}

/** A UTF-16 code unit has at most three bytes, so a write with values of this length fits with any valid key. */
export const SMALL_WRITE_LENGTH = LIMITS.proposalBytes / 4;

/** Whether a write does not fit into one log entry. It then becomes a transaction, which can span several. */
export function isLargeWrite(write: KeyWrite): boolean {
  if ((write.value?.length ?? 0) + (write.expected?.length ?? 0) <= SMALL_WRITE_LENGTH) return false;
  return encodeWrite({ ...write, value: null }).length + (write.value?.length ?? 0) > LIMITS.proposalBytes;
}

/** Returns a transaction that has the effect of a write, and succeeds if its comparison holds. */
export function transactionOf({ key: text, value, expected }: KeyWrite): TxnRequest {
  const key = toUtf8(text);
  return {
    type: 'txn',
    compare: expected === undefined ? [] : [comparisonOf(key, expected)],
    success: [value === null ? { type: 'delete', key } : { type: 'put', key, value }],
    failure: [],
  };
}

function comparisonOf(key: Uint8Array, expected: Uint8Array | null): Comparison {
  if (expected === null) return { key, target: 'version', operator: '=', operand: 0 };
  return { key, target: 'value', operator: '=', operand: expected };
}
