/**
 * @file Encodes the responses to a lease renewal and to a small transaction by hand, because the protobuf library costs
 * several times as much. A test compares the results with those of the generated code.
 */
import type { KeyResult, TxnResult } from '@hypersync/kv-model';
import { fieldPrefix, numberField } from '@hypersync/network/protobuf';
import { NO_BYTES } from '../convert.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { encode } from '../methods.ts';
import { encodeHeaderOnly } from '../put-codec.ts';

/**
 * The most operations that are encoded here. A longer response is built in steps, so that it does not block the node.
 */
const MAX_OPERATIONS = 128;

const TXN = etcd.TxnResponseSchema.field;
const RESPONSE_PUT = etcd.ResponseOpSchema.field.responsePut.number;
const LEASE = etcd.LeaseResponseSchema.field;

const isPlainPut = (result: KeyResult): boolean =>
  result.type === 'put' && result.previous === undefined && result.truncated !== true;

const withPrefix = (field: number, content: Uint8Array): Buffer =>
  Buffer.concat([fieldPrefix(field, content.length), content]);

/**
 * Encodes a `TxnResponse` whose branch has only puts and returns no entries. Returns null for any other transaction.
 * @param header The encoded field with the response's header.
 */
export function encodePutsResponse(
  header: Uint8Array,
  { succeeded, results }: TxnResult,
  revision: number,
): Buffer | null {
  if (results.length > MAX_OPERATIONS || !results.every(isPlainPut)) return null;
  // Inside a transaction, etcd's headers hold only the revision.
  const put = withPrefix(TXN.responses.number, withPrefix(RESPONSE_PUT, encodeHeaderOnly(NO_BYTES, revision)));
  return Buffer.concat([header, numberField(TXN.succeeded.number, Number(succeeded)), ...results.map(() => put)]);
}

/** Encodes a `LeaseResponse`. `header` is the encoded field with its header. */
export function encodeLeaseResponse(header: Uint8Array, id: bigint, ttlSeconds: number): Buffer {
  const isSafe = id >= 0n && id <= Number.MAX_SAFE_INTEGER;
  const lease = isSafe ? numberField(LEASE.id.number, Number(id)) : encode(etcd.LeaseResponseSchema, { id });
  return Buffer.concat([header, lease, numberField(LEASE.ttl.number, ttlSeconds)]);
}
