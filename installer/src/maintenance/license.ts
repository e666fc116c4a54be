import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import {
  decide,
  graceEnd,
  licenseDates,
  licenseState,
  parseLicenseKeys,
  signedLicense,
  type License,
  type LicenseKeySet,
} from '@hypersync/entitlement';
import { parseTier, tierCovers, tierName, TIERS, type TierId } from '@hypersync/manifest';
import { parseSecret, readSecretFile } from '@hypersync/registry-client';
import { storedCatalog } from '../sources/revocations.ts';
import { type Context } from '../context.ts';
import { AFTER_TRIAL, describeMismatch, downgradeAdvice, verifyWithAdvice } from '../diagnosis/license-advice.ts';
import { warnIfUnlicensed } from '../diagnosis/saved-license.ts';
import { FREE_TIER, activeManifest, installedTier } from '../installed.ts';
import { refuseStranding } from '../nodes/stranding.ts';
import type { Settings } from '../settings.ts';
import { refuseOldLicense, saveLicense } from '../sources/used-licenses.ts';
import { suggest } from '../suggest.ts';
import { requireInstallation, withRefreshedCatalog } from './refresh.ts';

/** What this host knows from the vendor's signed metadata. */
interface SignedFacts {
  readonly keys: LicenseKeySet;
  readonly latestSignedTime: number;
  readonly tier: TierId;
}

/**
 * `hyper-install license`: shows the saved license, or replaces it with the one in the settings. Unless `refresh` is
 * set, it uses only the signed metadata on this host. It changes no generation.
 */
export async function license(
  context: Context,
  { replace, force, refresh }: Readonly<Record<'replace' | 'force' | 'refresh', boolean>>,
): Promise<number> {
  const { settings, store } = context;
  requireInstallation(context);
  const token = replace && settings.license !== null ? await readToken(settings.license) : null;
  if (refresh) await withRefreshedCatalog(context, async () => {});
  if (token === null) return show(context, await readSignedFacts(context));
  return store.write(
    'license',
    async (session) => {
      const known = await readSignedFacts(context);
      const renewed = await verifyNew(token, known.keys, { refresh, bundle: settings.offline });
      const kept = store.readLicense();
      const before = kept === null ? null : signedLicense(kept, known.keys);
      refuseOldLicense(context, renewed, known.keys);
      if (before !== null && !force) refuseOtherCustomer(renewed, before);
      refuseUnusable(context, renewed, known);
      const manifest = activeManifest(context);
      const lock = session.state.generations.find(({ current }) => current)?.lock ?? null;
      if (manifest !== null && lock !== null)
        await refuseStranding(context, { manifest, mechanisms: Object.keys(lock.plugins), license: renewed });
      if (kept !== token) await saveLicense(context, session, token, known.keys);
      for (const message of replacementWarnings(context, renewed, before))
        context.report.progress({ event: 'warning', message });
      return print(context, known, renewed, kept !== token);
    },
    { waitMs: settings.waitMs },
  );
}

/** Reads the license that the settings name. */
export async function readToken(given: NonNullable<Settings['license']>): Promise<string> {
  const secret = 'file' in given ? await readSecretFile(given.file) : parseSecret(given.text, given.source);
  return secret.reveal().trim();
}

async function readSignedFacts(context: Context): Promise<SignedFacts> {
  const { store } = context;
  const catalog = await storedCatalog(context);
  const tier = installedTier(context);
  if (catalog === null || tier === null) {
    const message = `${store.root} has no signed metadata that this installer can verify.`;
    const hint = 'Add --refresh or --offline BUNDLE, or run hyper-install status to see what is damaged.';
    throw new HyperSyncError(codes.malformedMetadata, message, { hint });
  }
  const keys = parseLicenseKeys(catalog.licenseKeys, 'license-keys.json');
  return { keys, latestSignedTime: catalog.latestSignedTime, tier };
}

async function show(context: Context, known: SignedFacts): Promise<number> {
  const token = context.store.readLicense();
  if (token !== null) {
    const saved = await verifyWithAdvice(token, known.keys);
    await warnIfUnlicensed(context, known.tier);
    return print(context, known, saved, false);
  }
  if (known.tier === FREE_TIER) return print(context, known, null, false);
  throw new HyperSyncError(codes.notEntitled, `There is no saved license in ${context.store.root}.`);
}

async function verifyNew(
  token: string,
  keys: LicenseKeySet,
  { refresh, bundle }: { readonly refresh: boolean; readonly bundle: string | null },
): Promise<License> {
  try {
    return await verifyWithAdvice(token, keys);
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.details['reason'] !== 'unknown-key') throw thrown;
    if (refresh && bundle === null) throw thrown;
    if (refresh) {
      throw new HyperSyncError(
        thrown.code,
        `The license is signed by a key that neither this host nor ${bundle} knows.`,
        {
          hint: 'Your vendor may have changed its key. Get a bundle that was made after the change, and pass it to --offline.',
          cause: thrown,
        },
      );
    }
    throw new HyperSyncError(thrown.code, 'The license is signed by a key that this host does not know.', {
      hint: 'Your vendor may have changed its key. Add --refresh to fetch the current keys, or --offline with a bundle that was made after the change.',
      cause: thrown,
    });
  }
}

function refuseOtherCustomer(renewed: License, before: License): void {
  if (renewed.customer === before.customer) return;
  const message = `License ${renewed.serial} is for ${renewed.customer}, but this installation is licensed to ${before.customer}.`;
  throw new HyperSyncError(codes.licenseOfOtherCustomer, message);
}

/** Refuses a license with which the installed tier could not be upgraded now. */
function refuseUnusable(context: Context, renewed: License, { tier, latestSignedTime }: SignedFacts): void {
  const licensed = parseTier(renewed.tier);
  if (!tierCovers(licensed, tier)) {
    const hint = downgradeAdvice(context, renewed);
    throw new HyperSyncError(codes.notEntitled, describeMismatch(renewed, tier), { hint });
  }
  const now = context.environment.clock.now();
  const decision = decide({ license: renewed, tier: licensed, action: 'upgrade', now, latestSignedTime, tiers: TIERS });
  if (decision.code === null) return;
  const isEndedTrial = renewed.trial === true && decision.state === 'expired';
  throw new HyperSyncError(decision.code, decision.reason, isEndedTrial ? { hint: AFTER_TRIAL } : {});
}

function replacementWarnings(context: Context, renewed: License, before: License | null): readonly string[] {
  const found: string[] = [];
  if (before !== null && renewed.nodes > 0 && (before.nodes === 0 || renewed.nodes < before.nodes)) {
    found.push(
      `this license lowers the node limit to ${renewed.nodes}. Running nodes keep the old limit, but a node of a larger cluster cannot be restarted.`,
    );
  }
  if (renewed.floor > (activeManifest(context)?.release ?? Infinity)) {
    found.push(
      `with this license, an upgrade or a repair needs a registry or bundle that has reached release ${renewed.floor}.`,
    );
  }
  return found;
}

function print(context: Context, known: SignedFacts, saved: License | null, changed: boolean): number {
  const { environment, store, report } = context;
  const head = { schemaVersion: 1, kind: 'installed-license', root: store.root, changed } as const;
  if (saved === null) {
    report.result({ ...head, license: null }, `There is no saved license, and ${tierName(known.tier)} needs none.`);
    return 0;
  }
  const now = environment.clock.now();
  const { customer, serial, tier, nodes } = saved;
  const dates = { expires: new Date(saved.expires).toISOString(), graceEnds: new Date(graceEnd(saved)).toISOString() };
  const state = licenseState(saved, now, known.latestSignedTime);
  const limit = nodes === 0 ? 'the node limit of the tier' : `a node limit of ${nodes}`;
  const lines = [
    `License ${serial} ${changed ? 'is saved. It covers' : 'covers'} ${tierName(parseTier(tier))}, with ${limit}.`,
    licenseDates(saved, now),
    ...(changed && tier !== known.tier ? [`To install that tier, run: ${suggest(context, '--tier', tier)}`] : []),
  ];
  report.result({ ...head, license: { customer, serial, tier, nodes, state, ...dates } }, lines.join('\n'));
  return 0;
}
