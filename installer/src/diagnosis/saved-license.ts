/** @file Checks the saved license against the installed tier, from what is stored on this host. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { parseLicenseKeys, type License } from '@hypersync/entitlement';
import { parseTier, tierCovers, tierName, TIERS, type TierId } from '@hypersync/manifest';
import { newestCatalog } from '@hypersync/store';
import type { TrustedCatalog } from '@hypersync/trust';
import { verifyGeneration } from '../commands/verify.ts';
import { anchorOf, type Context } from '../context.ts';
import { suggest } from '../suggest.ts';
import { licenseFinding } from './expiry.ts';
import { completeFinding, failure, pass, type Finding } from './findings.ts';
import { describeMismatch, downgradeAdvice, verifyWithAdvice } from './license-advice.ts';
import { withRepairHint } from './repair-hint.ts';

/** Verifies the saved license, if the installed tier needs one. */
export async function savedLicense(
  context: Context,
  tier: TierId,
  catalog: TrustedCatalog,
): Promise<{ readonly license: License | null; readonly finding: Finding }> {
  if (tier === TIERS[0]) return { license: null, finding: pass('license', `license: ${tierName(tier)} needs none`) };
  try {
    const token = context.store.readLicense();
    if (token === null)
      throw new HyperSyncError(codes.notEntitled, `There is no saved license in ${context.store.root}.`);
    const license = await verifyWithAdvice(token, parseLicenseKeys(catalog.licenseKeys, 'license-keys.json'));
    if (!tierCovers(parseTier(license.tier), tier)) return { license, finding: await mismatch(context, license, tier) };
    return { license, finding: licenseFinding(license, context.environment.clock.now()) };
  } catch (thrown) {
    const finding = failure('license', withRepairHint(context, thrown));
    const isPrivate = isHyperSyncError(thrown) && thrown.code === codes.fileUnreadable;
    const fix = 'To see the license, run this command as the owner of the installation.';
    return { license: null, finding: isPrivate ? { ...finding, status: 'warn', fix } : finding };
  }
}

/** Warns if the saved license is missing, invalid or for a lower tier. It never fails the command. */
export async function warnIfUnlicensed(context: Context, tier: TierId): Promise<void> {
  if (tier === TIERS[0]) return;
  const { environment, store, report } = context;
  const place = { root: store.root, anchor: anchorOf(context), fs: environment.fs };
  const catalog = await newestCatalog(place).catch(() => null);
  if (catalog === null) return;
  const { finding } = await savedLicense(context, tier, catalog);
  const { status, message, fix } = completeFinding(context, finding);
  if (status === 'fail') report.progress({ event: 'warning', message: `${message} ${fix}` });
}

async function mismatch(context: Context, license: License, installed: TierId): Promise<Finding> {
  const licensed = parseTier(license.tier);
  const generation = await findGeneration(context, licensed);
  const hint =
    generation === null
      ? downgradeAdvice(context, license)
      : `To return to ${tierName(licensed)}, run: ${suggest(context, 'rollback', '--to', generation)}`;
  const message = `${describeMismatch(license, installed)} Upgrades and new nodes need a license for ${tierName(installed)}.`;
  return failure('license', new HyperSyncError(codes.notEntitled, message, { hint }));
}

/** Finds the usable generation of a tier that is nearest to the active one. Activating it needs no registry. */
async function findGeneration(context: Context, tier: TierId): Promise<number | null> {
  const { current, generations } = context.store.state();
  const distance = (id: number): number => Math.abs(id - (current ?? 0));
  const candidates = generations.filter(({ healthy, lock }) => healthy && lock?.tier === tier).map(({ id }) => id);
  for (const id of candidates.toSorted((a, b) => distance(a) - distance(b) || b - a)) {
    const verified = await verifyGeneration(context, id).catch(() => null);
    if (verified !== null) return id;
  }
  return null;
}
