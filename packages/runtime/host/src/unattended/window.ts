/** @file Turns a maintenance window, which is given in local time, into instants. */
import { WEEKDAYS, type MaintenanceWindow } from '../epoch/upgrade-policy.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;

/** One occurrence of a window, in ms since the Unix epoch. It includes `opens` and excludes `closes`. */
export interface Opening {
  readonly opens: number;
  readonly closes: number;
}

/**
 * Returns the occurrence that is open at `now`, or else the next one. Of two that overlap, it returns the later.
 *
 * A start time that a daylight-saving change repeats counts the first time. One that it skips moves forward by the
 * length of the gap.
 *
 * @throws RangeError if the time zone is unknown.
 */
export function openingAt({ days, start, minutes, timeZone }: MaintenanceWindow, now: number): Opening {
  const offsetAt = offsetsOf(timeZone);
  const startMs = (Number(start.slice(0, 2)) * 60 + Number(start.slice(3))) * MINUTE_MS;
  // Local dates and times are represented by the instants that have the same reading in UTC.
  const today = Math.floor((now + offsetAt(now)) / DAY_MS) * DAY_MS;
  let open: Opening | null = null;
  // A window of 24 hours can span the whole of a day that has only 23.
  for (let date = today - 2 * DAY_MS; ; date += DAY_MS) {
    // `getUTCDay` counts from Sunday, and `WEEKDAYS` from Monday.
    const weekday = WEEKDAYS[(new Date(date).getUTCDay() + 6) % 7];
    if (!days.some((day) => day === weekday)) continue;
    const opens = instantOf(date + startMs, offsetAt);
    const opening = { opens, closes: opens + minutes * MINUTE_MS };
    if (opens > now) return open ?? opening;
    if (now < opening.closes) open = opening;
  }
}

function instantOf(local: number, offsetAt: (instant: number) => number): number {
  const byEarlierOffset = local - offsetAt(local - DAY_MS);
  const byLaterOffset = local - offsetAt(local + DAY_MS);
  const readsAsLocal = (instant: number): boolean => instant + offsetAt(instant) === local;
  return [byEarlierOffset, byLaterOffset].find(readsAsLocal) ?? byEarlierOffset;
}

/** Returns a function that gives the zone's offset from UTC at an instant, in ms. */
function offsetsOf(timeZone: string): (instant: number) => number {
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  return (instant) => {
    const [, sign = '+', hours = '0', minutes = '0'] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(instant)) ?? [];
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
  };
}
