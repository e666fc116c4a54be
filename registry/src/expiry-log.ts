import type { Clock } from '@hypersync/base';
import { describeExpiry, expiriesOf } from './tree/expiry.ts';
import type { RegistryLogger } from './logger.ts';
import type { SignedRole } from './tree/signed-roles.ts';

const REPEAT_MS = 24 * 3_600_000;

/**
 * Returns a function that logs the roles that are expiring or have expired. It logs each again when its version or
 * state changes, and otherwise once a day.
 */
export function createExpiryLog(clock: Clock, logger: RegistryLogger): (roles: readonly SignedRole[]) => void {
  const logged = new Map<string, { readonly about: string; readonly at: number }>();
  return (roles) => {
    const now = clock.now();
    for (const expiry of expiriesOf(roles, now)) {
      const about = `${expiry.version} ${expiry.state}`;
      const last = logged.get(expiry.role);
      if (expiry.state === 'ok' || (last?.about === about && now - last.at < REPEAT_MS)) continue;
      logged.set(expiry.role, { about, at: now });
      logger[expiry.state === 'expired' ? 'error' : 'warn'](expiry, describeExpiry(expiry, now));
    }
  };
}
