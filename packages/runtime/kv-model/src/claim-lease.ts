/**
 * @file The leases that stand in for the claims on locks at feature version 2. All clients must derive the same ID from
 * a name, so the mapping cannot change.
 */
import { sha256Hex, toUtf8 } from '@hypersync/base';

/** It is above the IDs that the client library and the etcd API choose. */
const FIRST_ID = 0x1f_4c_00_00_00_00_00;
const HASH_DIGITS = 10;

/** Returns the ID of the lease that the holder of a lock keeps alive besides that of its key. */
export function claimLeaseId(lockName: string): number {
  return FIRST_ID + Number.parseInt(sha256Hex(toUtf8(lockName)).slice(0, HASH_DIGITS), 16);
}

export function isClaimLeaseId(id: number): boolean {
  return id >= FIRST_ID && id < FIRST_ID + 16 ** HASH_DIGITS;
}
