/**
 * @file The lease IDs of etcd, which are signed 64-bit integers. The store and its clients know every lease by a safe
 * integer, so a lease whose etcd ID is not one has both. The mapping can change only with the cluster feature version.
 */
import type { KeyEntry, WideLeaseId } from './model.ts';

/** The store IDs of wide leases start here, above the IDs that the etcd API chooses. */
export const FIRST_NARROWED_ID = 2 ** 52 + 1;

/** The largest prime below 2^52. IDs that differ in one bit, or by less than this, never share a store ID. */
const MODULUS = 2n ** 52n - 47n;

/** Whether an etcd lease ID differs from its store ID. */
export function isWideLeaseId(id: bigint): boolean {
  return id < 0n || id >= Number.MAX_SAFE_INTEGER;
}

/** Returns the store ID for an etcd lease ID. It is never the largest safe integer. */
export function narrowLeaseId(id: bigint): number {
  return isWideLeaseId(id) ? FIRST_NARROWED_ID + Number(BigInt.asUintN(64, id) % MODULUS) : Number(id);
}

/** Returns the ID by which etcd's clients know the lease of an entry, or 0. */
export function etcdLeaseId({ lease, wideLease }: Pick<KeyEntry, 'lease' | 'wideLease'>): bigint {
  return BigInt(wideLease ?? lease);
}

/** Whether a value is a signed 64-bit integer in canonical decimal form. */
export function isInt64Text(text: unknown): text is string {
  return (
    typeof text === 'string' && /^(0|-?[1-9]\d{0,18})$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text)
  );
}

/** Whether a value is a wide ID that maps to this store ID. */
export function isWideIdOf(text: unknown, lease: number): text is WideLeaseId {
  return isInt64Text(text) && isWideLeaseId(BigInt(text)) && narrowLeaseId(BigInt(text)) === lease;
}
