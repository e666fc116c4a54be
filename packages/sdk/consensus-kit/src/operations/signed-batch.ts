import { concatBytes } from '@hypersync/base';
import { NO_SESSION_ID, type NodeId } from '@hypersync/interface';
import { hashTree } from '@hypersync/interface/hash-tree';
import { MAX_ID_BYTES, MAX_SIGNATURE, type Signed } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { sha256 } from '../sha256.ts';
import { hashKey, shortKey } from './hash-key.ts';

/**
 * The kinds of operation in a log.
 *
 * - `append`: A value that is delivered to the application.
 * - `read`: Marks the position of a linearizable read.
 * - `stop`: A request to end the epoch.
 * - `accuse`: Evidence against a member. Mechanisms that do not commit evidence this way ignore it.
 */
export type OperationKind = 'append' | 'read' | 'stop' | 'accuse';

/** One client request. Session 0 disables deduplication. */
export interface Operation {
  readonly kind: OperationKind;
  readonly session: number;
  readonly sequence: number;
  /** The proposed value, the encoded stop sign or the evidence. Empty for `read`. */
  readonly value: Uint8Array;
}

/**
 * Operations that one node, the origin, accepted from its clients, under a single signature. Leaders put these batches
 * into blocks. The signature stops a faulty leader from forging operations in another node's name, and the run number
 * and batch number identify replays. The mechanisms also call a signed batch a bundle.
 */
export interface SignedBatch {
  readonly origin: NodeId;
  /** The origin's run number, which increases with every restart. `number` starts at 1 in each run. */
  readonly incarnation: number;
  readonly number: number;
  readonly operations: readonly Operation[];
  /**
   * SHA-256 of the fields above. It covers the operations through their Merkle root, so that one operation can be
   * proved without the others.
   */
  readonly id: Uint8Array;
  /** `id` in hex, for use as a map key. */
  readonly key: string;
  /** Encoded size including the signature, in bytes. */
  readonly size: number;
  readonly signature: Uint8Array;
}

/** Size limits for signed batches. */
export interface SignedBatchLimits {
  /** Maximum size of an operation's value, in bytes. */
  readonly maxValueBytes: number;
  /** Maximum size of a batch, in bytes. One operation with the largest value must fit. */
  readonly maxBundleBytes: number;
}

/** Maximum number of operations in a batch. */
export const MAX_OPERATIONS = 1024;
/** Bytes reserved per batch for its header and signature. */
export const BATCH_OVERHEAD = 256;
/** Bytes reserved per operation in addition to its value. */
export const OPERATION_OVERHEAD = 24;

const KINDS: readonly OperationKind[] = ['append', 'read', 'stop', 'accuse'];
const STATEMENT_TAG = 0x42;

function writeBody(
  writer: ByteWriter,
  batch: Pick<SignedBatch, 'origin' | 'incarnation' | 'number' | 'operations'>,
): void {
  writer.string(batch.origin).varint(batch.incarnation).varint(batch.number);
  writer.list(batch.operations, (w, operation) => {
    w.u8(KINDS.indexOf(operation.kind)).varint(operation.session).varint(operation.sequence).bytes(operation.value);
  });
}

/**
 * Creates a batch and computes its ID.
 * @param signature The origin's signature of `batchStatement(id)`, or empty if it has not signed yet.
 */
export function makeSignedBatch(
  origin: NodeId,
  incarnation: number,
  number: number,
  operations: readonly Operation[],
  signature: Uint8Array = new Uint8Array(0),
): SignedBatch {
  const writer = new ByteWriter(256);
  writeBody(writer, { origin, incarnation, number, operations });
  const size = writer.length + signature.length + 2;
  const leaves = operations.map(operationLeaf);
  const id = computeBatchId({ origin, incarnation, number }, operations.length, hashTree(sha256, leaves).root);
  const batch = { origin, incarnation, number, operations, id, key: hashKey(id), size, signature };
  LEAVES.set(batch, concatBytes(leaves));
  return batch;
}

const LEAF_TAG = 0;

/** Returns an operation's Merkle leaf. Its tag differs from that of inner nodes. */
export function operationLeaf({ kind, session, sequence, value }: Operation): Uint8Array {
  const writer = new ByteWriter(value.length + 32).u8(LEAF_TAG).u8(KINDS.indexOf(kind));
  return writer.varint(session).varint(sequence).bytes(value).hash();
}

/** Computes a batch's ID from its header and the Merkle root of its `count` operations. */
export function computeBatchId(
  { origin, incarnation, number }: Pick<SignedBatch, 'origin' | 'incarnation' | 'number'>,
  count: number,
  root: Uint8Array,
): Uint8Array {
  return new ByteWriter(128).string(origin).varint(incarnation).varint(number).varint(count).raw(root).hash();
}

/** Caches each batch's leaf hashes, which its ID, its certificates and deduplication all need. */
const LEAVES = new WeakMap<object, Uint8Array>();

/** Returns the hash of each operation, in order. */
export function leavesOf(batch: SignedBatch): readonly Uint8Array[] {
  const leaves = LEAVES.get(batch) ?? concatBytes(batch.operations.map(operationLeaf));
  LEAVES.set(batch, leaves);
  return batch.operations.length === 1
    ? [leaves]
    : batch.operations.map((_, i) => leaves.subarray(32 * i, 32 * i + 32));
}

/**
 * Copies the operations' values into one buffer, so that they do not keep the whole message in memory. Using one buffer
 * matters, because every buffer held in a log makes full garbage collections longer.
 */
function detached(operations: readonly Operation[]): readonly Operation[] {
  const values = concatBytes(operations.map(({ value }) => value));
  let at = 0;
  return operations.map(({ kind, session, sequence, value: { length } }) => {
    const value = length === values.length ? values : values.subarray(at, (at += length));
    return { kind, session, sequence, value };
  });
}

/** Returns the payload that the origin signs for a batch. */
export function batchStatement(id: Uint8Array): Uint8Array {
  return new ByteWriter(33).u8(STATEMENT_TAG).raw(id).finish();
}

/** Returns the signed statement to verify before accepting a batch from a peer. */
export function batchSignature({ origin, id, signature }: SignedBatch): Signed {
  return { signer: origin, payload: batchStatement(id), signature };
}

/** Extracts the ID from a `batchStatement` payload. Returns null for any other payload. */
export function batchIdOf(statement: Uint8Array): Uint8Array | null {
  return statement.length === 33 && statement[0] === STATEMENT_TAG ? statement.slice(1) : null;
}

/** Encodes a batch with its signature. */
export function writeSignedBatch(writer: ByteWriter, batch: SignedBatch): void {
  writeBody(writer, batch);
  writer.bytes(batch.signature);
}

/**
 * Decodes a batch and computes its ID. Malformed or oversized input fails the reader. The caller must verify the
 * signature.
 */
export function readSignedBatch(reader: ByteReader, limits: SignedBatchLimits): SignedBatch {
  const origin = reader.string(MAX_ID_BYTES);
  const incarnation = reader.varint();
  const number = reader.varint();
  let remaining = limits.maxBundleBytes;
  const operations = reader.list(MAX_OPERATIONS, (r) => {
    const operation = readOperation(r, limits.maxValueBytes);
    remaining -= operation.value.length + OPERATION_OVERHEAD;
    if (remaining < 0) r.fail();
    return operation;
  });
  const signature = reader.bytes(MAX_SIGNATURE);
  if (operations.length === 0 || number < 1 || origin === '') reader.fail();
  return makeSignedBatch(origin, incarnation, number, detached(operations), signature);
}

function readOperation(reader: ByteReader, maxValueBytes: number): Operation {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  const session = reader.varint();
  const sequence = reader.varint();
  return { kind: kind ?? 'append', session, sequence, value: reader.part(maxValueBytes) };
}

/** Returns the `retryKey` of each operation in a batch. */
export function retryKeysOf(batch: SignedBatch): readonly (string | null)[] {
  const leaves = leavesOf(batch);
  return batch.operations.map((operation, i) => (isDeduplicated(operation) ? shortKey(leaves[i]!) : null));
}

const isDeduplicated = ({ kind, session }: Operation): boolean => session !== NO_SESSION_ID && kind === 'append';

/**
 * Returns the deduplication key of an `append`, or null for other kinds and for session 0. It is a truncated hash of
 * the session, sequence number and value. An attacker who finds a collision can only make one of its own operations
 * count as a retry of another. Suppressing someone else's operation would take a second preimage.
 */
export function retryKey(operation: Operation): string | null {
  return isDeduplicated(operation) ? shortKey(operationLeaf(operation)) : null;
}
