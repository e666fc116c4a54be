import { createHash } from 'node:crypto';
import { LIMITS, type Clock } from '@hypersync/base';
import { isHyperSyncError } from '@hypersync/base';
import { graceEnd, licenseState, verifyLicense, type License } from '@hypersync/entitlement';
import { TIERS, type TierId } from '@hypersync/manifest';
import { LRUCache } from 'lru-cache';
import type { Tree } from './tree/tree.ts';

/** The caller of a request. `refused` means that it sent a token that is not a currently valid license. */
export type Identity =
  | { readonly kind: 'anonymous' }
  | { readonly kind: 'refused'; readonly reason: string; readonly lapsed?: Lapsed }
  | Licensed;

interface Licensed {
  readonly kind: 'licensed';
  readonly tier: TierId;
  readonly customer: string;
  readonly serial: string;
}

/** A genuine license whose grace period has ended at `until`, in ms since the Unix epoch. */
interface Lapsed extends Licensed {
  readonly until: number;
}

/** Identifies the caller of a request from its Authorization header. */
export interface Authenticator {
  authenticate(authorization: string | undefined): Promise<Identity>;
}

type Verification = { readonly license: License } | { readonly reason: string };

const MAX_CACHED_TOKENS = 10_000;

/**
 * Creates the license authenticator for one snapshot of the tree. Signature checks are cached, but dates are checked on
 * every request. The cache is keyed by SHA-256 so that it holds no tokens, and it is discarded with the snapshot whose
 * keys and revocations it reflects.
 */
export function createAuthenticator(tree: Tree, clock: Clock): Authenticator {
  const cache = new LRUCache<string, Promise<Verification>, string>({
    max: MAX_CACHED_TOKENS,
    memoMethod: (_key, _stale, { context: token }) => verify(token, tree),
  });
  return {
    async authenticate(authorization) {
      if (authorization === undefined || authorization === '') return { kind: 'anonymous' };
      const token = tokenOf(authorization);
      if (token === undefined || token.length > LIMITS.licenseBytes) {
        return {
          kind: 'refused',
          reason: 'Send the license as a bearer token, or as the password of basic authentication.',
        };
      }
      const key = createHash('sha256').update(token).digest('base64');
      const verification = await cache.memo(key, { context: token });
      return 'license' in verification
        ? checkDates(verification.license, tree, clock)
        : { kind: 'refused', reason: verification.reason };
    },
  };
}

/** Extracts the license. Basic authentication is for mirrors that can only send a user name and a password. */
function tokenOf(authorization: string): string | undefined {
  const [, scheme, value] = /^(Bearer|Basic) +([\x21-\x7e]+) *$/i.exec(authorization) ?? [];
  if (value === undefined || scheme?.toLowerCase() === 'bearer') return value;
  return /^[^:]*:([\x21-\x7e]+)$/.exec(Buffer.from(value, 'base64').toString())?.[1];
}

async function verify(token: string, tree: Tree): Promise<Verification> {
  try {
    const license = await verifyLicense(token, tree.licenseKeys);
    if (!TIERS.includes(license.tier as TierId))
      return { reason: 'The license is for a tier that this registry does not know.' };
    return { license };
  } catch (error) {
    // Fail closed. HyperSyncError messages are safe to return, because they never quote the token.
    return { reason: isHyperSyncError(error) ? error.message : 'The license cannot be read.' };
  }
}

function checkDates(license: License, tree: Tree, clock: Clock): Identity {
  const state = licenseState(license, clock.now(), tree.latestSignedTime);
  const licensed: Licensed = {
    kind: 'licensed',
    tier: license.tier as TierId,
    customer: license.customer,
    serial: license.serial,
  };
  if (state === 'active' || state === 'grace') return licensed;
  const day = (time: number): string => new Date(time).toISOString().slice(0, 10);
  const reasons = {
    none: 'No license was provided.',
    'not-yet': `The license is not valid until ${day(license.notBefore)}.`,
    expired: `The license expired on ${day(license.expires)}, and its grace period of ${license.graceDays} days has ended.`,
    'clock-suspect':
      "The server's clock is earlier than a time that the vendor has already signed, so it cannot check licenses.",
  };
  return {
    kind: 'refused',
    reason: reasons[state],
    ...(state === 'expired' && { lapsed: { ...licensed, until: graceEnd(license) } }),
  };
}
