/** @file Conversions between etcd's keys and 64-bit numbers and those of the store. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { etcdLeaseId, type KeyEntry, type KeyRange } from '@hypersync/kv-model';
import { etcdError } from './errors.ts';
import type { KeyValueSchema } from './generated/rpc_pb.ts';

export const NO_BYTES = new Uint8Array();

/** A number that no revision or version reaches, and that is never the ID of a lease. */
export const UNREACHED = Number.MAX_SAFE_INTEGER;

/** Converts a revision or a limit to a number. As in etcd, a negative value means the same as 0. */
export function clamp(value: bigint): number {
  return Math.min(Math.max(Number(value), 0), UNREACHED);
}

/** Converts a key range. In etcd, an empty end selects one key, and an end of one zero byte means no upper bound. */
export function rangeOf({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): KeyRange {
  if (key.length === 0) throw etcdError('emptyKey');
  if (rangeEnd.length === 0) return { key };
  return { key, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? NO_BYTES : rangeEnd };
}

/** Converts an entry of the store to etcd's `KeyValue`. */
export function keyValueOf(entry: KeyEntry): MessageInitShape<typeof KeyValueSchema> {
  return {
    key: entry.key,
    value: entry.value,
    createRevision: BigInt(entry.createRevision),
    modRevision: BigInt(entry.modRevision),
    version: BigInt(entry.version),
    lease: etcdLeaseId(entry),
  };
}

/** Returns the bytes in an entry's key and value. */
export function sizeOf({ key, value }: KeyEntry): number {
  return key.length + value.length;
}
