/**
 * @file The lease IDs of etcd, which are signed 64-bit integers. The store and its clients know every lease by a safe
 * integer, so a lease whose etcd ID is not one has both. The mapping can change only with the cluster feature version.
 *
 * Several etcd IDs map to one store ID. A lease whose store ID is taken gets an alternative.
 */
import type { KeyEntry, WideLeaseId } from './model.ts';

/** The store IDs of wide leases start here, above the IDs that the etcd API chooses. */
export const FIRST_NARROWED_ID = 2 ** 52 + 1;

/** The largest prime below 2^52. IDs that differ in one bit, or by less than this, never share a store ID. */
const MODULUS = 2n ** 52n - 47n;

/** The number of store IDs that one etcd ID can have. A record of the store has five bits for the index. */
const ALTERNATIVES = 32;

/** Any large number would do. It keeps the alternatives of an ID away from the IDs that follow it. */
const STRIDE = 0x9e3779b97f4a7n;

/** Whether an etcd lease ID differs from its store ID. */
export function isWideLeaseId(id: bigint): boolean {
  return id < 0n || id >= Number.MAX_SAFE_INTEGER;
}

/** Returns the store ID for an etcd lease ID. It is never the largest safe integer. */
export function narrowLeaseId(id: bigint): number {
  return isWideLeaseId(id) ? FIRST_NARROWED_ID + Number(BigInt.asUintN(64, id) % MODULUS) : Number(id);
}

/**
 * Returns the store ID at `index` among those that an etcd ID can have. The first is its `narrowLeaseId`. IDs
 * that share the first have different strides, so their alternatives differ.
 */
export function storeLeaseId(id: bigint, index: number): number {
  const first = narrowLeaseId(id);
  if (index === 0) return first;
  const stride = (BigInt.asUintN(64, id) / MODULUS + 1n) * STRIDE;
  return FIRST_NARROWED_ID + Number((BigInt(first - FIRST_NARROWED_ID) + BigInt(index) * stride) % MODULUS);
}

/** Yields the store IDs that an etcd ID can have, in the order in which a grant tries them. */
function* storeLeaseIds(id: bigint): Generator<number> {
  const count = narrowLeaseId(id) < FIRST_NARROWED_ID ? 1 : ALTERNATIVES;
  for (let index = 0; index < count; index++) yield storeLeaseId(id, index);
}

/** Returns the index of a store ID among those of an etcd ID, or -1. */
export function storeLeaseIndex(id: bigint, lease: number): number {
  return narrowLeaseId(id) === lease ? 0 : [...storeLeaseIds(id)].indexOf(lease);
}

/**
 * Returns the store ID of the lease with this etcd ID. If there is no such lease, returns the store ID that a grant
 * would give it, or undefined if other leases have taken all candidates.
 * @param etcdIdAt Returns the etcd ID of the lease that has a store ID, if there is one.
 */
export function placeLease(id: bigint, etcdIdAt: (lease: number) => bigint | undefined): number | undefined {
  let free: number | undefined;
  for (const lease of storeLeaseIds(id)) {
    const holder = etcdIdAt(lease);
    if (holder === id) return lease;
    if (holder === undefined) free ??= lease;
  }
  return free;
}

/** Returns what a lease with these two IDs stores as its wide ID. */
export function wideIdFor(id: bigint, lease: number): WideLeaseId | undefined {
  return id === BigInt(lease) ? undefined : String(id);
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

/** Whether a value is an etcd ID that differs from this store ID and can have it. */
export function isWideIdOf(text: unknown, lease: number): text is WideLeaseId {
  return isInt64Text(text) && text !== String(lease) && storeLeaseIndex(BigInt(text), lease) >= 0;
}
