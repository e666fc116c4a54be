/** @file What to do when a trial has ended, or a license is for a lower tier than the installed one. */
import { codes, HyperSyncError, isHyperSyncError, shellWord } from '@hypersync/base';
import { isInContainer, steps } from '@hypersync/base/steps';
import { signedLicense, verifyLicense, type License, type LicenseKeySet } from '@hypersync/entitlement';
import { parseTier, tierName, type TierId } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { suggest } from '../suggest.ts';
import { sourceOptions } from './repair-hint.ts';

/** The advice for an expired license on a host without an installation. */
export const RENEW_OR_REPLACE =
  'Ask your vendor for a renewed license, and pass it with --license FILE. If this host replaces a lost member, pass --replacement, and --release NUMBER with the release that hypersync status shows on a member.';

/** The advice after a trial. The host has no record of the paid license, so the tier and file are placeholders. */
export const AFTER_TRIAL =
  'This license is a trial. To return to your paid license, name its tier and file: hyper-install --tier TIER --license FILE';

/** Like `verifyLicense`, but the error for a revoked trial points to the paid license. */
export async function verifyWithAdvice(token: string, keys: LicenseKeySet): Promise<License> {
  try {
    return await verifyLicense(token, keys);
  } catch (thrown) {
    const isRevoked = isHyperSyncError(thrown) && thrown.code === codes.licenseRevoked;
    if (!isRevoked || signedLicense(token, keys)?.trial !== true) throw thrown;
    const hint = `Running nodes keep running, but cannot start again with this license. ${AFTER_TRIAL}`;
    throw new HyperSyncError(thrown.code, thrown.message, { hint, details: thrown.details });
  }
}

/** Says that a license is for another tier than the installed one. */
export function describeMismatch({ serial, tier }: License, installed: TierId): string {
  return `License ${serial} is for ${tierName(parseTier(tier))}, but ${tierName(installed)} is installed.`;
}

/** Says how to install the tier of a license in place of a higher one. */
export function downgradeAdvice(context: Context, license: License): string {
  const tier = parseTier(license.tier);
  const command = suggest(context, '--tier', tier, ...sourceOptions(context), '--yes');
  const offline = context.settings.offline === null ? ' (with --offline BUNDLE if there is no network)' : '';
  return changeTierAdvice(context, tier, `and remove the mechanisms that it lacks${offline}, run: ${command}`);
}

/** Says how to install the tier of a saved license in place of a lower one. */
export function upgradeAdvice(context: Context, license: License): string {
  const tier = parseTier(license.tier);
  return changeTierAdvice(context, tier, `and add its mechanisms, run: ${suggest(context, '--tier', tier)}`);
}

/** Names the step for a cluster, and then the one for this host alone. In a container, the two are the same. */
function changeTierAdvice({ settings: { license, offline } }: Context, tier: TierId, onThisHost: string): string {
  if (isInContainer()) return `To move to ${tierName(tier)} ${onThisHost}`;
  const file = license !== null && 'file' in license ? shellWord(license.file) : undefined;
  const bundle =
    offline === null ? '' : `A bundle holds one tier, so first replace ${offline} with one of ${tierName(tier)}. `;
  return `${bundle}To move a cluster to ${tierName(tier)}, ${steps().changeTier(tier, file)}. To move a host without a node ${onThisHost}`;
}
