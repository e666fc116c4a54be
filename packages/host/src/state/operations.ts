import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import {
  BorderReader,
  BorderWriter,
  type Decision,
  type Descriptor,
  type Op,
  type Position,
  type ReadLevel,
} from '@hypersync/interface';
import { decodeWrite, demandKey, encodeWrite, type KeyWrite } from '@hypersync/network';

/**
 * What an application proposes: a value, a value under a key, numbers, or an operation exactly as the interface has it. Text
 * is UTF-8. How the first three become an operation depends on what the mechanism can do; see `toOp`.
 */
export type Proposal = string | Uint8Array | readonly number[] | KeyedValue | Op;

export interface KeyedValue {
  readonly key: string;
  /** Null takes the key away, where the mechanism can. */
  readonly value: string | Uint8Array | null;
  /** Total order: only if the key holds this (null: nothing); the answer says whether it did. */
  readonly expected?: string | Uint8Array | null;
  /** Of a read: where the mechanism keeps siblings, exactly those that it showed are replaced. Default: those that the node shows now. */
  readonly seen?: Position;
}

/** Where a value without a key goes in mechanisms that have only keys. */
export const DEFAULT_KEY = 'value';

/**
 * Value: appended (total order) or published (gossip), else written under `DEFAULT_KEY`. Keyed: set in the built-in state
 * (total order), written, put, or set as a register (mutate). Approximate agreement takes a point: numbers, or text such as
 * `[0.5, 2]`. Throws HS-2019 for what the mechanism cannot do, HS-1008
 * for more than `LIMITS.proposalBytes`, or `LIMITS.keyBytes` of a key.
 */
export function toOp(descriptor: Descriptor, proposal: Proposal): Op {
  const isKeyed = typeof proposal === 'object' && 'key' in proposal;
  if (isKeyed) demandKeyOf(proposal); // before it is encoded: not every text can be
  const op = operationOf(descriptor, proposal);
  const write = isKeyed ? null : writtenBy(op);
  if (write !== null) demandKeyOf(write);
  const kinds: readonly string[] = descriptor.operations;
  if (!kinds.includes(op.kind)) throw unsupported(descriptor, `operation ${op.kind}`, kinds);
  const size = 'value' in op && op.value instanceof Uint8Array ? op.value.length : 0;
  if (size > LIMITS.proposalBytes) {
    throw new HyperSyncError(codes.limitExceeded, `The proposal has ${size} bytes, more than ${LIMITS.proposalBytes}.`);
  }
  return op;
}

/** Whatever is there can be taken away. */
function demandKeyOf(write: { readonly key: string; readonly value?: unknown }): void {
  demandKey(write.key, write.value === null ? Number.MAX_SAFE_INTEGER : undefined);
}

/**
 * What was proposed, out of a decision: the inverse of `toOp` for values and keyed values. The key is empty without one, the value null where
 * the key went. The decision may be older than the mechanism that `descriptor` is of.
 */
export function proposed(
  descriptor: Descriptor,
  { position, key, value }: Decision,
): { key: string; value: Uint8Array | null } {
  if (position.class === 'total-order') {
    const write = decodeWrite(value);
    return write === null ? { key: '', value } : { key: write.key, value: write.value };
  }
  if (position.class === 'approximate') return { key: '', value: readable(descriptor, [value])[0]! };
  return { key, value: readable(descriptor, [value])[0]! };
}

/** Values as they were proposed, out of the answer to a read. */
export function readable(descriptor: Descriptor, values: readonly Uint8Array[]): readonly Uint8Array[] {
  if (descriptor.guarantee === 'approximate') return values.map(pointAsText);
  const kinds: readonly string[] = descriptor.operations;
  return kinds.includes('mutate') ? values.map((value) => readRegisterSet(value) ?? value) : values;
}

/** The level asked for, or the strongest that the mechanism has. Throws HS-2019. */
export function toLevel(descriptor: Descriptor, wanted: ReadLevel | undefined): ReadLevel {
  const level = wanted ?? descriptor.reads[0];
  if (level === undefined || !descriptor.reads.includes(level)) {
    throw unsupported(descriptor, `read level ${level ?? '(none)'}`, descriptor.reads);
  }
  return level;
}

/** A client may have encoded the write itself. */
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
  if (expected !== undefined) throw unsupported(descriptor, 'comparison before a write', descriptor.operations);
  if (value === null) return { kind: 'delete', key };
  const bytes = bytesOf(value);
  switch (descriptor.guarantee) {
    case 'register':
      return { kind: 'write', key, value: bytes };
    case 'causal':
      return { kind: 'put', key, value: bytes, context: seen?.class === 'causal' ? seen.context : null };
    case 'convergent': {
      const kinds: readonly string[] = descriptor.operations;
      return kinds.includes('put')
        ? { kind: 'put', key, value: bytes }
        : { kind: 'mutate', key, value: registerSet(bytes) };
    }
    case 'approximate':
      throw unsupported(descriptor, 'operation on a key', descriptor.operations);
  }
}

function writeOf({ key, value, expected }: KeyedValue): KeyWrite {
  const held = expected === undefined ? {} : { expected: expected === null ? null : bytesOf(expected) };
  return { key, value: value === null ? null : bytesOf(value), ...held };
}

/** A point as people write it. */
function pointOf(descriptor: Descriptor, text: string): readonly number[] {
  const coordinates = text.replace(/^\s*\[(.*)\]\s*$/s, '$1').split(',');
  const point = coordinates.map((word) => (word.trim() === '' ? Number.NaN : Number(word)));
  if (point.every((coordinate) => Number.isFinite(coordinate))) return point;
  throw new HyperSyncError(
    codes.unsupportedOperation,
    `${descriptor.id} agrees on points, and ${JSON.stringify(text)} is none.`,
    {
      hint: 'Write its coordinates, such as "[0.5, 2]", as many as the configuration\'s dimension.',
    },
  );
}

function pointAsText(value: Uint8Array): Uint8Array {
  const point = readCoordinates(value);
  return point === null ? value : toUtf8(`[${point.join(', ')}]`);
}

/** The output of an approximate agreement; null for bytes that are none. */
export function readCoordinates(value: Uint8Array): readonly number[] | null {
  if (value.length === 0 || value.length % 8 !== 0) return null;
  const view = new DataView(value.buffer, value.byteOffset, value.byteLength);
  return Array.from({ length: value.length / 8 }, (_, i) => view.getFloat64(8 * i));
}

/** The mutation that every replicated data type knows (`ConvergentOp`). */
function registerSet(value: Uint8Array): Uint8Array {
  const writer = new BorderWriter(value.length + 16);
  writer.byte(2);
  writer.byte(1);
  writer.bytes(value);
  return writer.written();
}

function readRegisterSet(mutation: Uint8Array): Uint8Array | null {
  if (mutation[0] !== 2 || mutation[1] !== 1) return null;
  try {
    const reader = new BorderReader(mutation.subarray(2), false);
    const value = reader.bytes();
    reader.end();
    return value;
  } catch {
    return null;
  }
}

function bytesOf(value: string | Uint8Array): Uint8Array {
  return typeof value === 'string' ? toUtf8(value) : value;
}

function unsupported(descriptor: Descriptor, what: string, has: readonly string[]): HyperSyncError {
  return new HyperSyncError(codes.unsupportedOperation, `${descriptor.id} has no ${what}.`, {
    hint: `It has: ${has.join(', ')}.`,
    details: { mechanism: descriptor.id, has },
  });
}
