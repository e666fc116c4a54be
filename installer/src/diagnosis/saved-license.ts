/** @file Checks the saved license against the installed tier, using only what is stored on this host. */
import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { parseLicenseKeys, type License } from '@hypersync/entitlement';
import { parseTier, tierCovers, tierName, type TierId } from '@hypersync/manifest';
import type { TrustedCatalog } from '@hypersync/trust';
import { verifyGeneration } from '../commands/verify.ts';
import type { Context } from '../context.ts';
import { FREE_TIER } from '../installed.ts';
import { describeWaiting, followSaved, judgeLicenses, readSignedFacts } from '../maintenance/renewal.ts';
import { storedCatalog } from '../sources/revocations.ts';
import { suggest } from '../suggest.ts';
import { licenseFinding } from './expiry.ts';
import { completeFinding, failure, pass, type Finding } from './findings.ts';
import { describeMismatch, downgradeAdvice, verifyWithAdvice } from './license-advice.ts';
import { withRepairHint } from './repair-hint.ts';

/** The result of checking the saved license. */
interface LicenseCheck {
  /** The verified license, or null if the tier needs none or the check has failed. The finding says which. */
  readonly license: License | null;
  readonly finding: Finding;
}

/**
 * Verifies the saved license, if the installed tier needs one. An error becomes a finding with the error's own code,
 * so a license that cannot be read is never reported as missing.
 */
export async function checkSavedLicense(
  context: Context,
  tier: TierId,
  catalog: TrustedCatalog,
): Promise<LicenseCheck> {
  if (tier === FREE_TIER) return { license: null, finding: pass('license', `license: ${tierName(tier)} needs none`) };
  try {
    const license = await readVerifiedLicense(context, catalog);
    const finding = tierCovers(parseTier(license.tier), tier)
      ? ((await successorFinding(context, catalog)) ?? licenseFinding(license, context.environment.clock.now()))
      : await lowerTierFinding(context, license, tier);
    return { license, finding };
  } catch (thrown) {
    return { license: null, finding: errorFinding(context, thrown) };
  }
}

/**
 * Warns if the saved license is missing, invalid or for a lower tier, or if it cannot be checked. The function never
 * rejects, because its callers have already done their work.
 */
export async function warnIfUnlicensed(context: Context, tier: TierId): Promise<void> {
  if (tier === FREE_TIER) return;
  const warn = (message: string): void => context.report.progress({ event: 'warning', message });
  try {
    const catalog = await storedCatalog(context);
    if (catalog === null) return;
    const { finding } = await checkSavedLicense(context, tier, catalog);
    const { status, message, fix } = completeFinding(context, finding);
    if (status === 'fail') warn(`${message} ${fix}`);
  } catch (thrown) {
    warn(`the saved license could not be checked: ${errorFrom(thrown).message}`);
  }
}

async function readVerifiedLicense({ store }: Context, catalog: TrustedCatalog): Promise<License> {
  const token = store.readLicense();
  if (token === null) throw new HyperSyncError(codes.notEntitled, `There is no saved license in ${store.root}.`);
  return verifyWithAdvice(token, parseLicenseKeys(catalog.licenseKeys, 'license-keys.json'));
}

/** Warns of a started successor that this host knows of and has not saved, and names the next step. */
async function successorFinding(context: Context, catalog: TrustedCatalog): Promise<Finding | null> {
  const known = await readSignedFacts(context, catalog);
  const [saved, ...successors] = (await followSaved(context, known)) ?? [];
  const waiting = saved && describeWaiting(context, saved.license, await judgeLicenses(context, successors, known));
  // It is no failure, because the nodes run on and can start again.
  return waiting ? { ...failure('license', waiting.problem), status: 'warn' } : null;
}

/** Reports an error as a failure. A denied read is only a warning, because the license is private to its owner. */
function errorFinding(context: Context, thrown: unknown): Finding {
  const finding = failure('license', withRepairHint(context, thrown));
  if (finding.code !== codes.fileUnreadable) return finding;
  return { ...finding, status: 'warn', fix: 'To see the license, run this command as the owner of the installation.' };
}

/** Reports a license for a lower tier than the installed one, and says how to return to the licensed tier. */
async function lowerTierFinding(context: Context, license: License, installed: TierId): Promise<Finding> {
  const licensed = parseTier(license.tier);
  const generation = await findUsableGeneration(context, licensed);
  const hint =
    generation === null
      ? downgradeAdvice(context, license)
      : `To return to ${tierName(licensed)}, run: ${suggest(context, 'rollback', '--to', generation)}`;
  const message = `${describeMismatch(license, installed)} Upgrades and new nodes need a license for ${tierName(installed)}.`;
  return failure('license', new HyperSyncError(codes.notEntitled, message, { hint }));
}

/** Finds the generation of a tier that verifies and is nearest to the active one. Activating it needs no registry. */
async function findUsableGeneration(context: Context, tier: TierId): Promise<number | null> {
  const { current, generations } = context.store.state();
  const distance = (id: number): number => Math.abs(id - (current ?? 0));
  const candidates = generations.filter(({ healthy, lock }) => healthy && lock?.tier === tier).map(({ id }) => id);
  for (const id of candidates.toSorted((a, b) => distance(a) - distance(b) || b - a)) {
    try {
      await verifyGeneration(context, id);
      return id;
    } catch (thrown) {
      // A damaged or recalled generation is skipped. A disk error says nothing about the generation.
      if (!isHyperSyncError(thrown) || thrown.code === codes.diskError) throw thrown;
    }
  }
  return null;
}
