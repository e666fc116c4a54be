/** @file What an updater does differently when its cluster names a tier or a license. */
import type { OfferedTier } from '@hypersync/base/updater';
import { parseLicenseKeys, signedLicense, supersedes } from '@hypersync/entitlement';
import { parseTier, tierCovers, TIERS } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { installedTier } from '../installed.ts';
import { readToken } from '../maintenance/license.ts';
import { targetOf, type Plan } from '../planning/plan.ts';
import type { Origin } from '../sources/origin.ts';
import { storedCatalog } from '../sources/revocations.ts';

/** Describes the planned tier to the cluster, which checks its mechanism and its size against that. */
export function offeredTier(origin: Origin, plan: Plan): OfferedTier {
  const { manifest, mechanisms } = targetOf(origin, plan);
  const limits = [manifest.maxNodes, origin.license?.nodes ?? 0].filter((limit) => limit > 0);
  return {
    id: manifest.tier,
    maxNodes: limits.length === 0 ? 0 : Math.min(...limits),
    mechanisms: manifest.plugins
      .filter(({ mechanism }) => mechanisms.includes(mechanism.id))
      .map(({ mechanism: { id }, profile: { minNodes, maxNodes } }) => ({ id, minNodes, maxNodes })),
  };
}

/**
 * Returns a context that uses the license that the cluster has sent, or else the saved one, which follows the
 * cluster's. The license in the updater's own settings counts only if it is newer than the saved one.
 */
export async function withClusterLicense(context: Context, sent: string | undefined): Promise<Context> {
  const { settings, store } = context;
  if (sent !== undefined)
    return { ...context, settings: { ...settings, license: { text: sent, source: '--license' } } };
  const saved = store.readLicense();
  const catalog = settings.license === null || saved === null ? null : await storedCatalog(context);
  if (settings.license === null || saved === null || catalog === null) return context;
  const keys = parseLicenseKeys(catalog.licenseKeys, 'license-keys.json');
  const [own, present] = [signedLicense(await readToken(settings.license), keys), signedLicense(saved, keys)];
  const isNewer = own === null || present === null || supersedes(own, present, TIERS);
  return isNewer ? context : { ...context, settings: { ...settings, license: null } };
}

/**
 * Withholds a license that does not cover the installed tier from being saved, because the node must be able to restart
 * with that tier until the last member has left it. The present license, unless revoked, covers both tiers.
 */
export function withLicenseToSave(context: Context, origin: Origin): Origin {
  const { license, licenseKeys } = origin;
  const [installed, saved] = [installedTier(context), context.store.readLicense()];
  const present = saved === null ? null : signedLicense(saved, licenseKeys);
  if (license === null || installed === null || present === null) return origin;
  const isKept =
    !tierCovers(parseTier(license.tier), installed) && !licenseKeys.revokedSerials.includes(present.serial);
  return isKept ? { ...origin, savesToken: false } : origin;
}
