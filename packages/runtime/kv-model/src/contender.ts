import { storeLeaseIndex } from './wide-lease.ts';

/**
 * Whether a key below `<name>/` belongs to a contender for the lock or election of that name. The rest of such a key is
 * the ID of the key's own lease in hex. etcd's clients write a signed 64-bit ID there.
 */
export function isContender(rest: Uint8Array, lease: number): boolean {
  const [, sign, digits] = /^(-?)([0-9a-f]{1,16})$/.exec(Buffer.from(rest).toString('latin1')) ?? [];
  if (digits === undefined || lease === 0) return false;
  const magnitude = BigInt(`0x${digits}`);
  return storeLeaseIndex(sign === '-' ? -magnitude : magnitude, lease) >= 0;
}
