/** @file Decides which of a customer's licenses replace which. `tiers` is ordered from lowest to highest. */
import { codes, HyperSyncError } from '@hypersync/base';
import { licensee, signedLicense, type License, type LicenseKeySet } from './license.ts';

type Grant = Pick<License, 'tier' | 'notBefore' | 'expires'>;

const SHORT_TERM_MS = 90 * 86_400_000;

/**
 * Checks whether `grant` looks like a trial beside a paid license. A trial grants a higher tier, lasts at most 90 days,
 * and is shorter than the paid license.
 */
export function looksLikeTrial(grant: Grant, paid: Grant, tiers: readonly string[]): boolean {
  const term = grant.expires - grant.notBefore;
  const isShort = term <= SHORT_TERM_MS && term < paid.expires - paid.notBefore;
  return hasHigherTier(grant, paid, tiers) && isShort;
}

/**
 * Checks whether an installation that has used `later` refuses `license`. A trial has the same sequence number as the
 * customer's paid license, so the trial supersedes only the licenses that the paid license supersedes.
 */
export function supersedes(later: License, license: License, tiers: readonly string[]): boolean {
  if (later.customer !== license.customer || later.sequence <= license.sequence) return false;
  if (license.trial === true) return later.trial === false && !hasHigherTier(license, later, tiers);

  // Releases up to 0.3.0 did not mark a trial, and gave it the next number.
  const isUnmarkedSuccessor = later.trial === undefined && later.sequence === license.sequence + 1;
  return !(isUnmarkedSuccessor && looksLikeTrial(later, license, tiers));
}

/**
 * Throws HS-1310 if `kept`, a token that the installation used before, supersedes the license. This stops an old file
 * from restoring rights that a reissue removed (attack L05).
 *
 * `kept` counts even if it is revoked. It is ignored if no published key signed it, because otherwise a stolen key
 * could be used to lock a customer out.
 */
export function refuseSuperseded(
  license: License,
  kept: string,
  keys: LicenseKeySet,
  tiers: readonly string[] = [],
): void {
  const later = signedLicense(kept, keys);
  if (later === null || !supersedes(later, license, tiers)) return;
  throw new HyperSyncError(
    codes.licenseSuperseded,
    `License ${license.serial} of ${licensee(license)} has sequence number ${license.sequence}, but this installation has already used number ${later.sequence} (${later.serial}).`,
    {
      details: { serial: license.serial, sequence: license.sequence, later: later.sequence },
      ...(keys.revokedSerials.includes(later.serial) && {
        hint: `${later.serial} is revoked, so ask your vendor for a new license. Running nodes are not affected.`,
      }),
    },
  );
}

function hasHigherTier(one: Grant, other: Grant, tiers: readonly string[]): boolean {
  return tiers.indexOf(one.tier) > tiers.indexOf(other.tier);
}
