/** @file The policy of unattended upgrades, as the epoch record holds it. */

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Weekday = (typeof WEEKDAYS)[number];

/** A weekly period in which an unattended upgrade may begin. */
export interface MaintenanceWindow {
  /** The days on which the window opens. A window may close on the next day. */
  readonly days: readonly Weekday[];
  /** The local time at which the window opens, as `HH:MM`. */
  readonly start: string;
  /** The window's length in elapsed time, which a change of the local time does not affect. */
  readonly minutes: number;
  /** An IANA time zone, such as `Europe/Berlin`. */
  readonly timeZone: string;
}

/** When and how a cluster upgrades itself without an operator. */
export interface UpgradePolicy {
  readonly channel: string;
  readonly window: MaintenanceWindow;
  /** Whether a recall of the running version starts an upgrade at once, or waits for the window. */
  readonly onRecall: 'now' | 'window';
  /** Lets a member restart although the others are no quorum without it. */
  readonly allowDowntime: boolean;
  /** How long a restarted member must stay healthy. The default is that of an upgrade by hand. */
  readonly soakSeconds?: number;
}

/** The pattern or range that each field of a policy must match. */
export const UPGRADE_POLICY_RULES = {
  channel: /^[a-z][a-z0-9-]{0,31}$/,
  start: /^([01][0-9]|2[0-3]):[0-5][0-9]$/,
  timeZone: /^[A-Za-z][A-Za-z0-9_+/-]{0,63}$/,
  minutes: { min: 15, max: 24 * 60 },
  soakSeconds: { min: 0, max: 3600 },
} as const;

/**
 * Checks the form of a policy. It does not look up the time zone: members may have different time zone databases, and
 * must all accept the same records.
 */
export function isUpgradePolicy(value: unknown): value is UpgradePolicy {
  const { channel, window, onRecall, allowDowntime, soakSeconds, ...unknown } = fieldsOf(value);
  return (
    Object.keys(unknown).length === 0 &&
    matches(channel, UPGRADE_POLICY_RULES.channel) &&
    isWindow(window) &&
    (onRecall === 'now' || onRecall === 'window') &&
    typeof allowDowntime === 'boolean' &&
    (soakSeconds === undefined || isWithin(soakSeconds, UPGRADE_POLICY_RULES.soakSeconds))
  );
}

function isWindow(value: unknown): boolean {
  const { days, start, minutes, timeZone, ...unknown } = fieldsOf(value);
  return (
    Object.keys(unknown).length === 0 &&
    Array.isArray(days) &&
    days.length > 0 &&
    WEEKDAYS.filter((day) => days.includes(day)).length === days.length &&
    matches(start, UPGRADE_POLICY_RULES.start) &&
    isWithin(minutes, UPGRADE_POLICY_RULES.minutes) &&
    matches(timeZone, UPGRADE_POLICY_RULES.timeZone)
  );
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? { ...value } : {};

const matches = (value: unknown, pattern: RegExp): boolean => typeof value === 'string' && pattern.test(value);

const isWithin = (value: unknown, { min, max }: { readonly min: number; readonly max: number }): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;

/** Whether this runtime's time zone database has the zone. */
export function isKnownTimeZone(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions();
    return true;
  } catch (thrown) {
    if (thrown instanceof RangeError) return false;
    throw thrown;
  }
}
