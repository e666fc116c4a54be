import type { SignedRole } from './signed-roles.ts';

export type ExpiryState = 'ok' | 'expiring' | 'expired';

/** When the metadata of one TUF role expires. */
export interface Expiry {
  readonly role: string;
  readonly version: number;
  /** The expiry time, in ISO 8601 format. */
  readonly expires: string;
  readonly state: ExpiryState;
}

const DAY = 86_400_000;

/**
 * How many days before its expiry a role counts as expiring. The publisher renews metadata when half of its lifetime is
 * left. These periods are about a third of the lifetime, so a warning means that a metadata renewal was missed.
 */
const WARNING_DAYS: Readonly<Record<string, number>> = { timestamp: 10, snapshot: 20, root: 120 };
const TARGETS_WARNING_DAYS = 60;

/** Lists the expiry of each role, soonest first. */
export function expiriesOf(roles: readonly SignedRole[], now: number): readonly Expiry[] {
  return roles
    .toSorted((a, b) => a.expires - b.expires)
    .map(({ role, version, expires }) => {
      const warnFrom = expires - (WARNING_DAYS[role] ?? TARGETS_WARNING_DAYS) * DAY;
      const state = now >= expires ? 'expired' : now >= warnFrom ? 'expiring' : 'ok';
      return { role, version, expires: new Date(expires).toISOString().replace('.000Z', 'Z'), state };
    });
}

/** Returns the most urgent state among the roles. */
export function worstState(expiries: readonly Expiry[]): ExpiryState {
  return (['expired', 'expiring'] as const).find((worst) => expiries.some(({ state }) => state === worst)) ?? 'ok';
}

/** Describes an expiry in one sentence. If the metadata needs renewing, a second sentence says how. */
export function describeExpiry({ role, expires, state }: Expiry, now: number): string {
  const hasOfflineKeys = role === 'root' || role === 'targets';
  const remedy = `${hasOfflineKeys ? `Mount the ${role} keys and run` : 'Run'} hyper-publish publish --renew.`;
  if (state === 'expired') return `The ${role} metadata expired on ${expires}, so installers reject it. ${remedy}`;
  const days = Math.floor((Date.parse(expires) - now) / DAY);
  const left = days === 0 ? 'less than a day' : days === 1 ? '1 day' : `${days} days`;
  return `The ${role} metadata expires on ${expires}, in ${left}.${state === 'ok' ? '' : ` ${remedy}`}`;
}
