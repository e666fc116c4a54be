import { concatBytes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { hashKey, shortKey } from './hash-key.ts';
import { rootOf } from './hash-tree.ts';

/**
 * `append` is delivered; `read` only marks a place in the order (a linearizable read); `stop` ends the epoch; `accuse` holds
 * evidence against a member, for mechanisms whose log decides upon it, and means nothing to the others.
 */
export type OperationKind = 'append' | 'read' | 'stop' | 'accuse';

/** What one client asked for. `session` 0 means that no retry can be recognised. */
export interface Operation {
  readonly kind: OperationKind;
  readonly session: number;
  readonly sequence: number;
  /** The value proposed; for `stop` the encoded sign; for `accuse` the evidence; empty for `read`. */
  readonly value: Uint8Array;
}

/**
 * Operations that one node accepted from its clients, signed once for all: what leaders put into blocks. The signature
 * keeps a faulty leader from inventing operations in another node's name; (incarnation, number) make a replay visible.
 */
export interface Bundle {
  readonly origin: NodeId;
  /** Grows with every restart of the origin; numbers start again at 1. */
  readonly incarnation: number;
  readonly number: number;
  readonly operations: readonly Operation[];
  /** SHA-256 of everything above, of the operations by the root of their hash tree: so one of them can be shown without the others. */
  readonly id: Uint8Array;
  readonly key: string;
  /** Encoded size with the signature, bytes. */
  readonly size: number;
  readonly signature: Uint8Array;
}

export interface BundleLimits {
  /** Largest value of one operation, bytes. */
  readonly maxValueBytes: number;
  /** Largest bundle, bytes; a single operation of the largest value must fit. */
  readonly maxBundleBytes: number;
}

/** Operations in one bundle. */
export const MAX_OPERATIONS = 1024;
/** What a bundle takes beside its values: names, numbers, signature. */
export const BUNDLE_OVERHEAD = 256;
/** What an operation takes beside its value. */
export const OPERATION_OVERHEAD = 24;

const KINDS: readonly OperationKind[] = ['append', 'read', 'stop', 'accuse'];
const MAX_SIGNATURE = 8192;
const STATEMENT_TAG = 0x42;

function writeBody(writer: ByteWriter, bundle: Pick<Bundle, 'origin' | 'incarnation' | 'number' | 'operations'>): void {
  writer.string(bundle.origin).varint(bundle.incarnation).varint(bundle.number);
  writer.list(bundle.operations, (w, operation) => {
    w.u8(KINDS.indexOf(operation.kind)).varint(operation.session).varint(operation.sequence).bytes(operation.value);
  });
}

/** Without a signature yet: `signature` is empty until the origin has signed `bundleStatement(id)`. */
export function makeBundle(
  origin: NodeId,
  incarnation: number,
  number: number,
  operations: readonly Operation[],
  signature: Uint8Array = new Uint8Array(0),
): Bundle {
  const writer = new ByteWriter(256);
  writeBody(writer, { origin, incarnation, number, operations });
  const size = writer.length + signature.length + 2;
  const leaves = operations.map(operationLeaf);
  const id = bundleIdFrom({ origin, incarnation, number }, operations.length, rootOf(leaves));
  const bundle = { origin, incarnation, number, operations, id, key: hashKey(id), size, signature };
  LEAVES.set(bundle, concatBytes(leaves));
  return bundle;
}

const LEAF_TAG = 0;

/** Hash of an operation, under a tag that no inner hash of a tree has. */
export function operationLeaf({ kind, session, sequence, value }: Operation): Uint8Array {
  const writer = new ByteWriter(value.length + 32).u8(LEAF_TAG).u8(KINDS.indexOf(kind));
  return writer.varint(session).varint(sequence).bytes(value).hash();
}

/** `root`: of the hash tree of so many operations. */
export function bundleIdFrom(
  { origin, incarnation, number }: Pick<Bundle, 'origin' | 'incarnation' | 'number'>,
  count: number,
  root: Uint8Array,
): Uint8Array {
  return new ByteWriter(128).string(origin).varint(incarnation).varint(number).varint(count).raw(root).hash();
}

/** Hashing is dear: made once, and used for the id, for certificates, and to know retries by. */
const LEAVES = new WeakMap<object, Uint8Array>();

/** The hash of each operation, in order. */
export function leavesOf(bundle: Bundle): readonly Uint8Array[] {
  const leaves = LEAVES.get(bundle) ?? concatBytes(bundle.operations.map(operationLeaf));
  LEAVES.set(bundle, leaves);
  return bundle.operations.length === 1
    ? [leaves]
    : bundle.operations.map((_, i) => leaves.subarray(32 * i, 32 * i + 32));
}

/** With their values in one buffer, which keeps nothing else of the message that they came in: each buffer in a log makes full collections longer. */
function detached(operations: readonly Operation[]): readonly Operation[] {
  const values = concatBytes(operations.map(({ value }) => value));
  let at = 0;
  return operations.map(({ kind, session, sequence, value: { length } }) => {
    const value = length === values.length ? values : values.subarray(at, (at += length));
    return { kind, session, sequence, value };
  });
}

/** What the origin signs. */
export function bundleStatement(id: Uint8Array): Uint8Array {
  return new ByteWriter(33).u8(STATEMENT_TAG).raw(id).finish();
}

/** What has to be verified before a bundle that a peer sent is taken. */
export function bundleSigned({ origin, id, signature }: Bundle): Signed {
  return { signer: origin, payload: bundleStatement(id), signature };
}

/** The id inside a statement made by `bundleStatement`; null for any other payload. */
export function bundleIdOf(statement: Uint8Array): Uint8Array | null {
  return statement.length === 33 && statement[0] === STATEMENT_TAG ? statement.slice(1) : null;
}

export function writeBundle(writer: ByteWriter, bundle: Bundle): void {
  writeBody(writer, bundle);
  writer.bytes(bundle.signature);
}

/** Bounded; anything wrong fails the reader. The id is computed, never taken from the wire; the signature is not checked here. */
export function readBundle(reader: ByteReader, limits: BundleLimits): Bundle {
  const origin = reader.string(64);
  const incarnation = reader.varint();
  const number = reader.varint();
  let room = limits.maxBundleBytes;
  const operations = reader.list(MAX_OPERATIONS, (r) => {
    const operation = readOperation(r, limits.maxValueBytes);
    room -= operation.value.length + OPERATION_OVERHEAD;
    if (room < 0) r.fail();
    return operation;
  });
  const signature = reader.bytes(MAX_SIGNATURE);
  if (operations.length === 0 || number < 1 || origin === '') reader.fail();
  return makeBundle(origin, incarnation, number, detached(operations), signature);
}

function readOperation(reader: ByteReader, maxValueBytes: number): Operation {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  const session = reader.varint();
  const sequence = reader.varint();
  return { kind: kind ?? 'append', session, sequence, value: reader.part(maxValueBytes) };
}

/** `retryKey` of each operation of the bundle. */
export function retryKeysOf(bundle: Bundle): readonly (string | null)[] {
  const leaves = leavesOf(bundle);
  return bundle.operations.map((operation, i) => (mayRepeat(operation) ? shortKey(leaves[i]!) : null));
}

const mayRepeat = ({ kind, session }: Operation): boolean => session !== 0 && kind === 'append';

/**
 * Identity of an operation across retries: the same wish of the same session with the same value; null without a session. Whoever
 * finds two operations of one key can make the second of them a repetition, both being theirs; nobody finds one to another's.
 */
export function retryKey(operation: Operation): string | null {
  return mayRepeat(operation) ? shortKey(operationLeaf(operation)) : null;
}
