/** @file Reads the durations that the programs take as flags and arguments. */
import { parseDuration } from '../duration.ts';
import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';

const UNIT_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const;
const UNIT_NAMES = { d: 'days', s: 'seconds', ms: 'milliseconds' } as const;

type Unit = keyof typeof UNIT_NAMES;

export interface DurationRule {
  /** The unit of the result and of the limits. The duration must be a whole number of it. */
  readonly unit: Unit;
  /** Defaults to 1. */
  readonly least?: number;
  readonly most?: number;
  /** The unit of a bare number, for a flag that takes one. Otherwise a bare number is refused. */
  readonly bare?: Unit;
}

/** Returns a duration in ms, or null if the text is none. A bare number counts in the unit `bare`. */
export function readDuration(text: string, bare?: Unit): number | null {
  return parseDuration(bare !== undefined && /^[\d.]+$/.test(text) ? text + bare : text);
}

/**
 * Parses a duration, and returns it in the rule's unit. `name` names it in an error.
 * @throws HS-1002 unless it meets the rule.
 */
export function durationFlag(text: string, name: string, { unit, least = 1, most, bare }: DurationRule): number {
  const amount = (readDuration(text, bare) ?? NaN) / UNIT_MS[unit];
  const isInRange = amount >= least && amount <= (most ?? Number.MAX_SAFE_INTEGER);
  if (isInRange && Number.isInteger(amount)) return amount;

  const range =
    most === undefined ? `of at least ${format(least, unit)}` : `from ${format(least, unit)} to ${format(most, unit)}`;
  const wanted = isInRange ? `a whole number of ${UNIT_NAMES[unit]}` : `a duration ${range}`;
  throw new HyperSyncError(codes.invalidUsage, `${name} must be ${wanted}, not ${JSON.stringify(text.slice(0, 40))}.`, {
    hint: isInRange
      ? `Round it, as in ${format(Math.ceil(amount), unit)}.`
      : 'Write a number and one of the units ms, s, m, h and d, as in 30s, 1h30m or 90d.',
  });
}

/** Uses the largest unit that needs no fraction. */
function format(amount: number, unit: Unit): string {
  const ms = amount * UNIT_MS[unit];
  const [name, size] = Object.entries(UNIT_MS).find(([, one]) => ms >= one && ms % one === 0) ?? [unit, UNIT_MS[unit]];
  return `${ms / size}${name}`;
}
