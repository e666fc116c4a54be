/**
 * @file The leases that stand in for the claims on locks at feature version 2. All clients must derive the same ID from
 * a name, so the mapping cannot change.
 */
import { sha256Hex, toUtf8 } from '@hypersync/base';

/** The lowest ID of a claim lease. It is above the IDs that the client library and the etcd API choose. */
const FIRST_ID = 0x1f_4c_00_00_00_00_00;
const HASH_DIGITS = 10;

/** Returns the ID of a lock's claim lease. The holder keeps this lease alive in addition to the lease of its key. */
export function claimLeaseId(lockName: string): number {
  return FIRST_ID + Number.parseInt(sha256Hex(toUtf8(lockName)).slice(0, HASH_DIGITS), 16);
}

/** Whether a lease ID is in the range that is reserved for claim leases. */
export function isClaimLeaseId(id: number): boolean {
  return id >= FIRST_ID && id < FIRST_ID + 16 ** HASH_DIGITS;
}
