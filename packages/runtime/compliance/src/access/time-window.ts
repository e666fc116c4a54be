import { parseInstant } from '@hypersync/base';
import type { TimeWindowEntry } from '@hypersync/settings/access-policy-file';

/** Whether a time, in ms since the Unix epoch, is inside a window. */
export type TimeWindow = (now: number) => boolean;

/** Throws the error for a key of the entry. */
type Reject = (key: keyof TimeWindowEntry, message: string, fix: string) => never;

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

/**
 * Compiles a window. A window that ends before it starts runs past midnight, and belongs to the day on which it starts.
 */
export function compileWindow(entry: TimeWindowEntry, reject: Reject): TimeWindow {
  const { days = DAYS, from = '00:00', to = '24:00' } = entry;
  const first = instantOf(entry, 'not_before', reject) ?? Number.NEGATIVE_INFINITY;
  const end = instantOf(entry, 'not_after', reject) ?? Number.POSITIVE_INFINITY;
  if (first >= end) reject('not_after', 'is not later than not_before.', 'Correct one of the two times.');
  if (from === to) reject(entry.to ? 'to' : 'from', 'makes the window empty.', 'For whole days, omit both times.');
  const format = formatIn(entry.zone, reject);
  return (now) => {
    if (now < first || now >= end) return false;
    const { weekday, hour, minute } = Object.fromEntries(format.formatToParts(now).map((one) => [one.type, one.value]));
    const [today, time] = [weekday!.toLowerCase(), `${hour}:${minute}`];
    if (from < to) return days.includes(today) && time >= from && time < to;
    if (time >= from) return days.includes(today);
    const yesterday = DAYS.at(DAYS.indexOf(today) - 1)!;
    return time < to && days.includes(yesterday);
  };
}

function instantOf(entry: TimeWindowEntry, key: 'not_before' | 'not_after', reject: Reject): number | undefined {
  const text = entry[key];
  if (text === undefined) return undefined;
  return parseInstant(text) ?? reject(key, 'is not a valid time.', 'Write it like 2030-01-31T17:00:00Z.');
}

function formatIn(timeZone: string, reject: Reject): Intl.DateTimeFormat {
  try {
    const fields = { weekday: 'short', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const;
    return new Intl.DateTimeFormat('en-US', { timeZone, ...fields });
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown;
    return reject('zone', 'is not a known time zone.', 'Use a name of the IANA database, such as Europe/Berlin.');
  }
}
