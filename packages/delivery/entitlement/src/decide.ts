import { codes } from '@hypersync/base';
import { expiryOf, hasEnd, licensee, type License } from './license.ts';

/**
 * The validity of a license at a given time. `clock-suspect` means that the system clock is earlier than the latest
 * signed time that this host has seen.
 */
export type LicenseState = 'none' | 'not-yet' | 'active' | 'grace' | 'expired' | 'clock-suspect';

/** An action that a license may allow. `run` and `diagnose` are always allowed. */
export type LicenseAction = 'fetch' | 'install' | 'upgrade' | 'scale-out' | 'replace' | 'run' | 'diagnose';

/** The result of {@link decide}. `code` is set if the action is not allowed. */
export interface Decision {
  readonly allowed: boolean;
  readonly code:
    | typeof codes.notEntitled
    | typeof codes.licenseNotYetValid
    | typeof codes.licenseExpired
    | typeof codes.licenseClockBehind
    | typeof codes.licenseInGracePeriod
    | null;
  readonly reason: string;
  readonly state: LicenseState;
  /** Slugs of the tiers that the license covers. It always includes the lowest tier. */
  readonly covers: readonly string[];
}

const DAY_MS = 86_400_000;
/** Allowed skew between this clock and the vendor's. */
const CLOCK_TOLERANCE_MS = 5 * 60_000;

/**
 * Computes the state of a license at time `now`, in ms since the Unix epoch.
 * @param latestSignedTime The latest time in signed metadata that this host has accepted, or 0.
 */
export function licenseState(license: License | null, now: number, latestSignedTime: number): LicenseState {
  if (license === null) return 'none';
  if (now + CLOCK_TOLERANCE_MS < Math.max(latestSignedTime, license.issuedAt)) return 'clock-suspect';
  if (now + CLOCK_TOLERANCE_MS < license.notBefore) return 'not-yet';
  if (now < license.expires) return 'active';
  return now < graceEnd(license) ? 'grace' : 'expired';
}

/** Returns the time at which a license's grace period ends, in ms since the Unix epoch. */
export const graceEnd = (license: License): number => license.expires + license.graceDays * DAY_MS;

/** Returns a license's expiry and the end of its grace period in ISO 8601. Both are null if it has no end. */
export function endDates(license: License): { readonly expires: string | null; readonly graceEnds: string | null } {
  return { expires: expiryOf(license), graceEnds: hasEnd(license) ? new Date(graceEnd(license)).toISOString() : null };
}

/** Says in one sentence when a license expires or expired. A license in its grace period is called expired. */
export function licenseDates(license: License, now: number): string {
  if (now < license.expires) return explain('active', license);
  return explain(now < graceEnd(license) ? 'grace' : 'expired', license);
}

/** The actions allowed in each state, in addition to `run` and `diagnose`. Expiry never stops a running node. */
const ALLOWED: Readonly<Record<Exclude<LicenseState, 'none'>, readonly LicenseAction[]>> = {
  active: ['fetch', 'install', 'upgrade', 'scale-out', 'replace'],
  grace: ['fetch', 'upgrade', 'scale-out', 'replace'],
  expired: ['replace'],
  'not-yet': [],
  'clock-suspect': [],
};

const REFUSAL = {
  grace: codes.licenseInGracePeriod,
  expired: codes.licenseExpired,
  'not-yet': codes.licenseNotYetValid,
  'clock-suspect': codes.licenseClockBehind,
  active: codes.notEntitled,
} as const;

/**
 * Decides whether a license allows an action on a tier. `tiers` is ordered from lowest to highest, and the lowest needs
 * no license.
 */
export function decide(request: {
  license: License | null;
  tier: string;
  action: LicenseAction;
  now: number;
  latestSignedTime: number;
  tiers: readonly string[];
}): Decision {
  const { license, tier, action, tiers } = request;
  const state = licenseState(license, request.now, request.latestSignedTime);
  const rank = tiers.indexOf(tier);
  const held = license === null ? 0 : Math.max(0, tiers.indexOf(license.tier));
  const covers = tiers.slice(0, held + 1);
  const yes = (reason: string): Decision => ({ allowed: true, code: null, reason, state, covers });
  const no = (code: NonNullable<Decision['code']>, reason: string): Decision => ({
    allowed: false,
    code,
    reason,
    state,
    covers,
  });

  if (action === 'run' || action === 'diagnose')
    return yes('Running and diagnostics do not depend on the license dates.');
  if (rank < 0) return no(codes.notEntitled, `There is no tier ${JSON.stringify(tier)}.`);
  if (rank === 0) return yes(`Tier ${tier} needs no license.`);
  if (license === null || state === 'none')
    return no(
      codes.notEntitled,
      `Tier ${tier} requires a license; only ${covers.join(', ')} is available without one.`,
    );
  if (!covers.includes(tier)) {
    return no(
      codes.notEntitled,
      `The license of ${licensee(license)} is for tier ${license.tier} and covers ${covers.join(', ')}, not ${tier}.`,
    );
  }
  if (ALLOWED[state].includes(action)) {
    return yes(
      state !== 'active' ? explain(state, license) : `The license of ${licensee(license)} covers tier ${tier}.`,
    );
  }
  return no(REFUSAL[state], `${explain(state, license)} The action "${action}" is not allowed.`);
}

function explain(state: Exclude<LicenseState, 'none'>, license: License): string {
  const day = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
  switch (state) {
    case 'active':
      return `The license of ${licensee(license)} ${hasEnd(license) ? `is valid until ${day(license.expires)}` : 'has no end date'}.`;
    case 'grace':
      return `The license of ${licensee(license)} expired on ${day(license.expires)}; its grace period ends on ${day(graceEnd(license))}.`;
    case 'expired':
      return `The license of ${licensee(license)} expired on ${day(license.expires)}, and its grace period of ${license.graceDays} days has ended.`;
    case 'not-yet':
      return `The license of ${licensee(license)} is not valid until ${day(license.notBefore)}.`;
    case 'clock-suspect':
      return 'The system clock is earlier than a time that the vendor has already signed.';
  }
}
