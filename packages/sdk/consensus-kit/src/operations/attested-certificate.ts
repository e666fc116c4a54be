/**
 * @file The certificate that hosts up to release 0.5.0 issued when the mechanism had none: statements that a value was
 * decided, signed by members with more than a third of the epoch's weight, and so by an honest one. It starts with a
 * zero byte, where a mechanism's certificate has the length of its proof.
 */
import type { Epoch, NodeId } from '@hypersync/interface';
import { MAX_ID_BYTES, signedBytes } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { sha256 } from '../sha256.ts';
import type { WeightTable } from '../weights.ts';

const DOMAIN = 'hypersync/decided/1';
const MARKER = 0;
const MAX_SIGNATURE_BYTES = 64;

/** Returns the bytes that a member signs to attest that these members decided a value in an epoch. */
export function attestedStatement(epoch: Epoch, { members }: WeightTable, value: Uint8Array): Uint8Array {
  const payload = new ByteWriter(256)
    .list(members, (w, { id, weight }) => void w.string(id).varint(weight))
    .raw(sha256(value));
  return signedBytes({ domain: DOMAIN, epoch }, payload.finish());
}

/** Returns the signatures to verify; null if the certificate is of another kind, malformed or names a non-member. */
export function readAttestations(
  certificate: Uint8Array,
  members: WeightTable,
): ReadonlyMap<NodeId, Uint8Array> | null {
  if (certificate[0] !== MARKER) return null;
  const reader = new ByteReader(certificate.subarray(1));
  const signatures = new Map(
    reader.list(members.size, (r) => [r.string(MAX_ID_BYTES), r.bytes(MAX_SIGNATURE_BYTES)] as const),
  );
  return reader.done() && [...signatures.keys()].every((id) => members.has(id)) ? signatures : null;
}
