/** @file Compares a license with those that the installation has used. */
import { refuseSuperseded, signedLicense, type License, type LicenseKeySet } from '@hypersync/entitlement';
import { TIERS } from '@hypersync/manifest';
import type { WriteSession } from '@hypersync/store';
import type { Context } from '../context.ts';

/** Throws HS-1310 if the installation has used a license that supersedes this one. */
export function refuseOldLicense({ store }: Context, license: License, keys: LicenseKeySet): void {
  for (const used of [store.readLicense(), store.readLicense('displaced')]) {
    if (used !== null) refuseSuperseded(license, used, keys, TIERS);
  }
}

/**
 * Saves a license. A trial may displace a license with a higher sequence number. That one is kept too, so that what it
 * supersedes stays refused.
 */
export async function saveLicense(
  { store }: Context,
  session: WriteSession,
  token: string,
  keys: LicenseKeySet,
): Promise<void> {
  // A license without a valid signature or a sequence number supersedes nothing.
  const sequenceOf = (signed: string): number => signedLicense(signed, keys)?.sequence ?? 0;
  const kept = store.readLicense();
  if (kept !== null && signedLicense(token, keys)?.trial === true && sequenceOf(kept) > sequenceOf(token))
    await session.keepLicense(kept, 'displaced');
  await session.keepLicense(token);
}
