import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { rangeOfDot } from '../delta.ts';
import type { Entry } from '../entry.ts';
import type { Plan } from './plan.ts';

/**
 * Plans an update of a G-Counter or PN-Counter. Each member has one entry, its share, with the totals of its increments
 * and decrements. Only that member replaces it, so duplicate deltas are harmless.
 */
export function planCounter(entries: readonly Entry[], amount: number, self: number): Plan | null {
  const own = entries.filter((entry) => entry.author === self);
  const [before] = own;
  const { plus, minus } = before === undefined ? { plus: 0, minus: 0 } : readShare(before.payload);
  const share = { plus: plus + Math.max(amount, 0), minus: minus + Math.max(-amount, 0) };
  if (!Number.isSafeInteger(share.plus) || !Number.isSafeInteger(share.minus)) return null;
  const payload = new ByteWriter().varint(share.plus).varint(share.minus).finish();
  return { add: { field: '', payload }, remove: own.map(rangeOfDot) };
}

/** Returns the sum of all shares, saturating at ±(2^53 - 1). */
export function counterTotal(entries: readonly Entry[]): number {
  let total = 0n;
  for (const entry of entries) {
    const { plus, minus } = readShare(entry.payload);
    total += BigInt(plus) - BigInt(minus);
  }
  const most = BigInt(Number.MAX_SAFE_INTEGER);
  return Number(total > most ? most : total < -most ? -most : total);
}

/** Merges all shares into one, for the transfer to the next epoch. */
export function joinedShares(entries: readonly Entry[]): Uint8Array {
  const total = counterTotal(entries);
  return new ByteWriter().varint(Math.max(total, 0)).varint(Math.max(-total, 0)).finish();
}

function readShare(payload: Uint8Array): { readonly plus: number; readonly minus: number } {
  const reader = new ByteReader(payload);
  return { plus: reader.varint(), minus: reader.varint() };
}
