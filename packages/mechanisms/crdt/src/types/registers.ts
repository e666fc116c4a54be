import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { rangeOfDot } from '../delta.ts';
import type { Entry } from '../entry.ts';
import type { MutationOf } from '../mutation.ts';
import { finishPacked, pack, unpack, type Packed } from '../packed.ts';
import type { CrdtValue } from '../value.ts';
import type { Plan } from './plan.ts';

type RegisterMutation = MutationOf<'lww-register' | 'mv-register'>;

/** Plans a write to a multi-value register. It replaces the observed values, and concurrent writes are all kept. */
export function planMvRegister(entries: readonly Entry[], mutation: RegisterMutation): Plan {
  const remove = entries.map(rangeOfDot);
  return mutation.action === 'clear' ? { remove } : { add: { field: '', payload: pack(mutation.value) }, remove };
}

export function mvRegisterValue(entries: readonly Entry[]): CrdtValue {
  return { type: 'mv-register', values: entries.map((entry) => unpack(entry.payload).slice()) };
}

/** One day in microseconds, more than any time zone error. A timestamp further ahead is treated as a faulty clock's. */
const MAX_CLOCK_SKEW = 86_400_000_000;

/**
 * Plans a write to a last-writer-wins register. It is stored like a multi-value register, but a read returns only the
 * write with the latest timestamp, with ties broken by dot.
 *
 * Timestamps come from a hybrid logical clock per register (Kulkarni et al. 2014): at least `wall`, and greater than
 * those of the replaced writes. A write therefore beats everything that they beat, even if the local clock is behind.
 * Timestamps more than `MAX_CLOCK_SKEW` ahead are ignored here. Such a write still beats concurrent ones, but the next
 * write returns the register to real time.
 * @param wall Wall clock in microseconds since 1970, or 0 if there is none.
 */
export function planLwwRegister(entries: readonly Entry[], mutation: RegisterMutation, wall: number): Plan {
  const remove = entries.map(rangeOfDot);
  if (mutation.action === 'clear') return { remove };
  return { add: { field: '', payload: registerPayload(nextStamp(entries, wall), mutation.value) }, remove };
}

/** Returns the timestamp of a write that replaces these entries. */
export function nextStamp(entries: readonly Entry[], wall: number): number {
  const followed = entries.map(readStamp).filter((stamp) => wall === 0 || stamp <= wall + MAX_CLOCK_SKEW);
  return Math.min(Math.max(wall, ...followed.map((each) => each + 1)), Number.MAX_SAFE_INTEGER);
}

export function registerPayload(stamp: number, value: Uint8Array): Packed {
  return finishPacked(new ByteWriter(16 + value.length).varint(stamp).raw(value));
}

/** Returns the value of a last-writer-wins register with at least one entry. The caller must not change it. */
export function lastWritten(entries: readonly Entry[]): Uint8Array {
  const winner = entries.reduce((best, entry) => (readStamp(entry) >= readStamp(best) ? entry : best));
  const payload = unpack(winner.payload);
  const reader = new ByteReader(payload);
  reader.varint();
  return payload.subarray(reader.offset);
}

export function readStamp(entry: Entry): number {
  return new ByteReader(unpack(entry.payload)).varint();
}
