/** @file The text form of a maintenance window: `DAYS START LENGTH [ZONE]`, as in `sat,sun 02:00 3h Europe/Berlin`. */
import { parseDuration } from '@hypersync/base/duration';
import {
  isKnownTimeZone,
  UPGRADE_POLICY_RULES as RULES,
  WEEKDAYS,
  type MaintenanceWindow,
  type Weekday,
} from '@hypersync/host';
import { usageError } from '../../context.ts';

const EXAMPLE =
  "Write the days, the start, the length and optionally the time zone, as in --window 'sat,sun 02:00 3h Europe/Berlin'.";

const invalid = (rule: string, text: string): Error =>
  usageError(`${rule}, not ${JSON.stringify(text.slice(0, 80))}.`, EXAMPLE);

/** @throws HS-1002 if the text is not a window. */
export function parseWindow(text: string): MaintenanceWindow {
  const [days, time, length, timeZone = 'UTC', ...rest] = text.trim().split(/\s+/);
  if (days === undefined || time === undefined || length === undefined || rest.length > 0)
    throw invalid('A window must have three or four parts', text);
  const start = time.padStart(5, '0');
  if (!/^\d/.test(time) || !RULES.start.test(start))
    throw invalid('The start of a window must be a time from 00:00 to 23:59', time);
  if (!RULES.timeZone.test(timeZone) || !isKnownTimeZone(timeZone))
    throw invalid('The time zone must be an IANA name, such as UTC or America/New_York', timeZone);
  return { days: parseDays(days), start, minutes: parseLength(length), timeZone };
}

/** Returns the days in the order of the week, so that equal windows have equal records. */
function parseDays(text: string): readonly Weekday[] {
  const lower = text.toLowerCase();
  if (lower === 'daily') return WEEKDAYS;
  const chosen = new Set<number>();
  for (const range of lower.split(',')) {
    const [first = -1, last = first, ...rest] = range
      .split('-')
      .map((name) => WEEKDAYS.findIndex((day) => day === name));
    if (first < 0 || last < 0 || rest.length > 0)
      throw invalid('The days of a window must be daily, or a list such as sat,sun or mon-fri', text);
    const count = ((last - first + 7) % 7) + 1;
    for (let i = 0; i < count; i++) chosen.add((first + i) % 7);
  }
  return WEEKDAYS.filter((_, i) => chosen.has(i));
}

function parseLength(text: string): number {
  // A text that is no duration counts as 0, which the range refuses.
  const length = (parseDuration(text) ?? 0) / 60_000;
  if (!Number.isInteger(length)) throw invalid('The length of a window must be in whole minutes', text);
  const { min, max } = RULES.minutes;
  if (length >= min && length <= max) return length;
  throw invalid(`The length of a window must be from ${formatLength(min)} to ${formatLength(max)}`, text);
}

/** Formats a maintenance window in the syntax of `--window`. */
export function formatWindow({ days, start, minutes, timeZone }: MaintenanceWindow): string {
  return `${days.length === WEEKDAYS.length ? 'daily' : days.join(',')} ${start} ${formatLength(minutes)} ${timeZone}`;
}

function formatLength(length: number): string {
  const hours = Math.floor(length / 60);
  const minutes = length % 60;
  return `${hours === 0 ? '' : `${hours}h`}${minutes === 0 ? '' : `${minutes}m`}`;
}
