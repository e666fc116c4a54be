import { isUint8Array } from 'node:util/types';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { kindOf } from '@hypersync/base/options';
import {
  AbiReader,
  AbiWriter,
  type Decision,
  type Descriptor,
  type Op,
  type Position,
  type ReadLevel,
} from '@hypersync/interface';
import { assertValidKey, decodeWrite, encodeWrite, type KeyWrite } from '@hypersync/kv-model';
import { escapedCommandIn } from '@hypersync/kv-model';

/**
 * Something to propose: a value, a value under a key, a point, or an operation of the mechanism interface. Strings are
 * encoded as UTF-8. The first three are converted to an operation that the mechanism supports; see `toOp`.
 */
export type Proposal = string | Uint8Array | readonly number[] | KeyedValue | Op;

/** A write to one key. */
export interface KeyedValue {
  readonly key: string;
  /** The new value. Null deletes the key, if the mechanism supports that. */
  readonly value: string | Uint8Array | null;
  /**
   * Makes the write conditional on the key having this value, or being absent if null. Requires total order. The result
   * says whether the condition held.
   */
  readonly expected?: string | Uint8Array | null;
  /**
   * The position of an earlier read. If the mechanism keeps siblings, the write replaces exactly those that the read
   * returned. The default is those that the node has now.
   */
  readonly seen?: Position;
}

/** The key under which a plain value is stored by mechanisms that have only keyed operations. */
export const DEFAULT_KEY = 'value';

/**
 * Converts a proposal to an operation that the mechanism supports.
 *
 * - A plain value is appended (total order), published (gossip), or else written under `DEFAULT_KEY`.
 * - A keyed value becomes a write to the built-in state (total order), or a `write`, `put` or `mutate` operation.
 * - Approximate agreement takes a point, as numbers or as text such as `[0.5, 2]`.
 *
 * @throws HS-2019 if the mechanism does not support the operation.
 * @throws HS-1008 if the value exceeds `LIMITS.proposalBytes` or the key exceeds `maxKeyBytes`.
 */
export function toOp(descriptor: Descriptor, proposal: Proposal, maxKeyBytes: number = LIMITS.keyBytes): Op {
  const isKeyed = typeof proposal === 'object' && 'key' in proposal;
  if (isKeyed) checkKey(proposal, maxKeyBytes); // The key is checked first, because not every string can be encoded.
  const op = operationOf(descriptor, proposal);
  const write = isKeyed ? null : writtenBy(op);
  if (write !== null) checkKey(write, maxKeyBytes);
  const kinds: readonly string[] = descriptor.operations;
  if (!kinds.includes(op.kind)) throw unsupported(descriptor, `the operation "${op.kind}"`, kinds);
  const size = 'value' in op && op.value instanceof Uint8Array ? op.value.length : 0;
  if (size > LIMITS.proposalBytes) {
    throw new HyperSyncError(
      codes.limitExceeded,
      `The proposal has ${size} bytes, which exceeds the limit of ${LIMITS.proposalBytes}.`,
      { details: { limit: 'proposalBytes' } },
    );
  }
  return op;
}

/** Validates a key. Deletes have no length limit, so that any existing key can be removed. */
function checkKey(write: { readonly key: string; readonly value?: unknown }, maxBytes: number): void {
  assertValidKey(write.key, write.value === null ? Number.MAX_SAFE_INTEGER : maxBytes);
}

/**
 * Extracts the proposed key and value from a decision, reversing `toOp`. The key is empty for a plain value, and the
 * value is null for a delete. The decision may come from an epoch before that of `descriptor`.
 */
export function proposed(
  descriptor: Descriptor,
  { position, key, value, change }: Decision,
): { key: string; value: Uint8Array | null } {
  if (position.class === 'total-order') {
    const write = decodeWrite(value);
    return write === null
      ? { key: '', value: escapedCommandIn(value) ?? value }
      : { key: write.key, value: write.value };
  }
  if (change === 'delete') return { key, value: null };
  if (position.class === 'approximate') return { key: '', value: readable(descriptor, [value])[0]! };
  return { key, value: readable(descriptor, [value])[0]! };
}

/** Converts values returned by a mechanism back to the form in which they were proposed. */
export function readable(descriptor: Descriptor, values: readonly Uint8Array[]): readonly Uint8Array[] {
  if (descriptor.guarantee === 'approximate') return values.map(pointAsText);
  const kinds: readonly string[] = descriptor.operations;
  return kinds.includes('mutate') ? values.map((value) => readRegisterSet(value) ?? value) : values;
}

/**
 * Returns the requested read level, or the mechanism's strongest.
 *
 * @throws HS-2019 if the mechanism does not support it.
 */
export function toLevel(descriptor: Descriptor, wanted: ReadLevel | undefined): ReadLevel {
  const level = wanted ?? descriptor.reads[0];
  if (level === undefined || !descriptor.reads.includes(level)) {
    throw unsupported(descriptor, `the read level "${level ?? '(none)'}"`, descriptor.reads);
  }
  return level;
}

/** Decodes a key write from an appended value, which a client may have encoded itself. */
function writtenBy(op: Op): KeyWrite | null {
  return op.kind === 'append' ? decodeWrite(op.value) : null;
}

function operationOf(descriptor: Descriptor, proposal: Proposal): Op {
  if (Array.isArray(proposal)) return { kind: 'input', value: proposal };
  if (typeof proposal === 'object' && 'kind' in proposal) return proposal;
  if (typeof proposal === 'object' && 'key' in proposal) return keyed(descriptor, proposal);
  const value = bytesOf(proposal as string | Uint8Array);
  if (descriptor.guarantee === 'approximate')
    return { kind: 'input', value: pointOf(descriptor, Buffer.from(value).toString()) };
  if (descriptor.guarantee === 'total-order') return { kind: 'append', value };
  const kinds: readonly string[] = descriptor.operations;
  if (kinds.includes('publish')) return { kind: 'publish', value };
  return keyed(descriptor, { key: DEFAULT_KEY, value });
}

function keyed(descriptor: Descriptor, proposal: KeyedValue): Op {
  const { key, value, expected, seen } = proposal;
  if (descriptor.guarantee === 'total-order') return { kind: 'append', value: encodeWrite(writeOf(proposal)) };
  if (expected !== undefined) throw unsupported(descriptor, 'conditional writes', descriptor.operations, NO_CONDITIONS);
  if (value === null) return { kind: 'delete', key };
  const bytes = bytesOf(value);
  switch (descriptor.guarantee) {
    case 'register':
      return { kind: 'write', key, value: bytes };
    case 'causal':
      return { kind: 'put', key, value: bytes, context: seen?.class === 'causal' ? seen.context : null };
    case 'convergent': {
      const kinds: readonly string[] = descriptor.operations;
      if (kinds.includes('put')) return { kind: 'put', key, value: bytes };
      if (kinds.includes('mutate')) return { kind: 'mutate', key, value: registerSet(bytes) };
      if (key === '') return { kind: 'publish', value: bytes };
      throw new HyperSyncError(
        codes.unsupportedOperation,
        `Mechanism "${descriptor.id}" broadcasts values and does not store them under keys. Omit the key, or give an empty one.`,
        {
          hint: 'Run hypersync put "" VALUE, or migrate to a mechanism with keys, such as crdt or raft.',
          details: { mechanism: descriptor.id, has: kinds },
        },
      );
    }
    case 'approximate':
      throw unsupported(descriptor, 'operations on keys', descriptor.operations, NO_KEYS);
  }
}

/** Converts a keyed proposal to a write of the built-in state. */
export function writeOf({ key, value, expected }: KeyedValue): KeyWrite {
  const held = expected === undefined ? {} : { expected: expected === null ? null : bytesOf(expected) };
  return { key, value: value === null ? null : bytesOf(value), ...held };
}

/** Parses a point from comma-separated coordinates, with or without brackets. */
function pointOf(descriptor: Descriptor, text: string): readonly number[] {
  const coordinates = text.replace(/^\s*\[(.*)\]\s*$/s, '$1').split(',');
  const point = coordinates.map((word) => (word.trim() === '' ? Number.NaN : Number(word)));
  if (point.every((coordinate) => Number.isFinite(coordinate))) return point;
  throw new HyperSyncError(
    codes.unsupportedOperation,
    `Mechanism "${descriptor.id}" agrees on points, but ${JSON.stringify(text)} is not a point.`,
    {
      hint: 'Give its coordinates, such as "[0.5, 2]". Their number must match the "dimension" setting.',
    },
  );
}

function pointAsText(value: Uint8Array): Uint8Array {
  const point = readCoordinates(value);
  return point === null ? value : toUtf8(`[${point.join(', ')}]`);
}

/** Decodes an output of approximate agreement (big-endian doubles). Returns null if it is malformed. */
export function readCoordinates(value: Uint8Array): readonly number[] | null {
  if (value.length === 0 || value.length % 8 !== 0) return null;
  const view = new DataView(value.buffer, value.byteOffset, value.byteLength);
  return Array.from({ length: value.length / 8 }, (_, i) => view.getFloat64(8 * i));
}

/** Encodes the "set register" mutation (`ConvergentOp`), which every mechanism with replicated data types supports. */
function registerSet(value: Uint8Array): Uint8Array {
  const writer = new AbiWriter(value.length + 16);
  writer.byte(2);
  writer.byte(1);
  writer.bytes(value);
  return writer.written();
}

function readRegisterSet(mutation: Uint8Array): Uint8Array | null {
  if (mutation[0] !== 2 || mutation[1] !== 1) return null;
  try {
    const reader = new AbiReader(mutation.subarray(2), false);
    const value = reader.bytes();
    reader.end();
    return value;
  } catch {
    // The reader works on memory alone, so any error means that this is a different mutation.
    return null;
  }
}

function bytesOf(value: string | Uint8Array): Uint8Array {
  if (typeof value === 'string') return toUtf8(value);
  if (isUint8Array(value)) return value;
  throw new HyperSyncError(codes.invalidArgument, `A value must be a string or a Uint8Array, not ${kindOf(value)}.`, {
    hint: 'Encode the value, for example with JSON.stringify.',
  });
}

const NO_CONDITIONS = 'Write without a condition, or migrate to a mechanism with total order.';
const NO_KEYS = 'Run hypersync operations to list what the mechanism offers instead.';

function unsupported(
  descriptor: Descriptor,
  what: string,
  has: readonly string[],
  hint = `It supports: ${has.join(', ')}.`,
): HyperSyncError {
  return new HyperSyncError(codes.unsupportedOperation, `Mechanism "${descriptor.id}" does not support ${what}.`, {
    hint,
    details: { mechanism: descriptor.id, has },
  });
}
