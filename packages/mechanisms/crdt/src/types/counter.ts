/**
 * @file G-Counters and PN-Counters. Each writer has one entry, its share, with the totals of its increments and
 * decrements. Only that writer replaces it, so duplicate deltas are harmless.
 *
 * A replacement would bring back the totals that a concurrent removal has observed. A member that removes another
 * writer's share therefore leaves a reset: an entry with those totals, whose field is the index of that writer. The
 * writer folds it into its share, if that has survived, and removes it.
 *
 * An imported total is a further share that nobody replaces, so it can be removed without the increments that follow.
 */
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { COUNTERS } from '../address.ts';
import { rangeOfDot } from '../delta.ts';
import { isReset, type Entry, type NewEntry } from '../entry.ts';
import { pack, unpack, type Packed } from '../packed.ts';
import type { Author, Plan } from './plan.ts';

/** The origin of an imported share. No dot has this counter. */
const IMPORTED = 0;

/** One writer's part of a counter. `plus` and `minus` are the totals of its increments and decrements. */
export interface Share {
  readonly plus: number;
  readonly minus: number;
  /** The counter of the dot at which the totals started from zero. */
  readonly origin: number;
  /** The parts of the totals that no longer count. */
  readonly voidPlus: number;
  readonly voidMinus: number;
  /** The counter of the last dot that a removal has observed. */
  readonly resetAt: number;
}

/** Plans an update. Returns null if a total would overflow. */
export function planCounter(entries: readonly Entry[], amount: number, { self, resetsCounters }: Author): Plan | null {
  const own = entries.filter((entry) => entry.author === self && isWritableShare(entry));
  if (!Number.isSafeInteger(amount)) return null;
  if (own.length === 0) return { add: { field: '', payload: firstShare(amount) }, remove: [] };

  const before = readShare(own[0]!);
  const plus = before.plus + Math.max(amount, 0);
  const minus = before.minus + Math.max(-amount, 0);
  if (!Number.isSafeInteger(plus) || !Number.isSafeInteger(minus)) return null;
  const payload = resetsCounters ? encodeShare({ ...before, plus, minus }) : encodeNumbers([plus, minus]);
  return { add: { field: '', payload }, remove: own.map(rangeOfDot) };
}

/** Returns the sum of all shares, saturating at ±(2^53 - 1). */
export function counterTotal(entries: readonly Entry[]): number {
  let total = 0n;
  for (const entry of entries) {
    if (isReset(entry)) continue;
    const { plus, minus, voidPlus, voidMinus } = shareAfterResets(entry, entries);
    total += BigInt(plus - voidPlus) - BigInt(minus - voidMinus);
  }
  const most = BigInt(Number.MAX_SAFE_INTEGER);
  return Number(total > most ? most : total < -most ? -most : total);
}

/** Returns the payload of a share that starts with this total. */
export function firstShare(total: number): Packed {
  return encodeNumbers([Math.max(total, 0), Math.max(-total, 0)]);
}

/** Returns the payload of a share that holds an imported total. */
export function importedShare(total: number): Packed {
  const plus = Math.max(total, 0);
  const minus = Math.max(-total, 0);
  return encodeShare({ plus, minus, origin: IMPORTED, voidPlus: 0, voidMinus: 0, resetAt: 0 });
}

/** Whether the entry is a share that its writer's next update replaces. */
export function isWritableShare(entry: Entry): boolean {
  return COUNTERS.includes(entry.type) && !isReset(entry) && readShare(entry).origin !== IMPORTED;
}

/** Returns the reset that accompanies the removal of a share. */
export function resetOf(entry: Entry): NewEntry {
  return {
    ...entry,
    field: String(entry.author),
    payload: encodeShare({ ...readShare(entry), resetAt: entry.counter }),
  };
}

/** Whether `reset` is for an earlier version of the share in `entry`. */
export function isResetOf(reset: Entry, entry: Entry): boolean {
  return reset.field === String(entry.author) && !isReset(entry) && readShare(reset).origin === readShare(entry).origin;
}

/** Returns a share with the resets among the counter's entries applied. */
export function shareAfterResets(entry: Entry, entries: readonly Entry[]): Share {
  let share = readShare(entry);
  for (const other of entries) {
    if (!isResetOf(other, entry)) continue;
    const { plus, minus, resetAt } = readShare(other);
    const voided = withVoid(share, Math.max(0, plus - share.voidPlus), Math.max(0, minus - share.voidMinus));
    share = { ...voided, resetAt: Math.max(share.resetAt, resetAt) };
  }
  return share;
}

/** Returns a share in which further increments and decrements do not count. */
export function withVoid(share: Share, plus: number, minus: number): Share {
  const voidPlus = Math.min(share.plus, share.voidPlus + plus);
  const voidMinus = Math.min(share.minus, share.voidMinus + minus);
  return { ...share, voidPlus, voidMinus };
}

export function encodeShare({ plus, minus, origin, voidPlus, voidMinus, resetAt }: Share): Packed {
  return encodeNumbers([plus, minus, origin, voidPlus, voidMinus, resetAt]);
}

function encodeNumbers(numbers: readonly number[]): Packed {
  const writer = new ByteWriter();
  for (const number of numbers) writer.varint(number);
  return pack(writer.finish());
}

export function readShare({ payload, counter }: Entry): Share {
  const reader = new ByteReader(unpack(payload));
  const plus = reader.varint();
  const minus = reader.varint();
  if (reader.done()) return { plus, minus, origin: counter, voidPlus: 0, voidMinus: 0, resetAt: 0 };
  const origin = reader.varint();
  return { plus, minus, origin, voidPlus: reader.varint(), voidMinus: reader.varint(), resetAt: reader.varint() };
}
