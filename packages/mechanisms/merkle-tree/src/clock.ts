/** @file A hybrid logical clock (Kulkarni et al. 2014) in one number, which counts 10 µs ticks since the Unix epoch. */
import type { Micros } from '@hypersync/interface';
import { MAX_CLOCK } from './row.ts';

const MICROS_PER_TICK = 10;
/** A version that is more than five seconds ahead of the local time comes from a wrong clock. */
const MAX_LEAD = 5_000_000 / MICROS_PER_TICK;

/** Converts a `clock` input to ticks. The cap leaves room to count on from any time. */
export function ticksOf(earliest: Micros, latest: Micros): number {
  const ticks = Math.floor((earliest + latest) / 2 / MICROS_PER_TICK);
  return Math.max(0, Math.min(ticks, MAX_CLOCK / 2));
}

/** Returns `counter`, or 0 if it is too far ahead to follow. A `wall` of 0 means that the time is unknown. */
export function plausible(counter: number, wall: number): number {
  return counter <= (wall === 0 ? MAX_CLOCK : wall + MAX_LEAD) ? counter : 0;
}
