/** @file Replaces the saved license with another, if the installed tier and this host's nodes can run with it. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { decide, signedLicense, type HeldLicense, type License, type LicenseKeySet } from '@hypersync/entitlement';
import { parseTier, tierCovers, TIERS, type TierId } from '@hypersync/manifest';
import type { TrustedCatalog } from '@hypersync/trust';
import type { Context } from '../context.ts';
import { AFTER_TRIAL, describeMismatch, downgradeAdvice, verifyWithAdvice } from '../diagnosis/license-advice.ts';
import { installedTier } from '../installed.ts';
import { checkLicenseForNodes } from '../nodes/stranding.ts';
import { storedCatalog } from '../sources/revocations.ts';
import {
  cachedSuccessors,
  describeReplacement,
  followLicense,
  sourceOf,
  type LicenseLine,
  type SuccessorSource,
} from '../sources/successors.ts';
import { refuseOldLicense, saveLicense } from '../sources/used-licenses.ts';
import { completeCommands, suggest } from '../suggest.ts';
import { withRefreshedCatalog } from './refresh.ts';

/** What this host knows from the vendor's signed metadata. */
export interface SignedFacts extends SuccessorSource {
  /** The installed tier. */
  readonly tier: TierId;
}

/** Reads the facts from the newest catalog that is stored on this host, which the caller may have opened already. */
export async function readSignedFacts(context: Context, stored?: TrustedCatalog): Promise<SignedFacts> {
  const catalog = stored ?? (await storedCatalog(context));
  const tier = installedTier(context);
  if (catalog === null || tier === null) {
    const message = `${context.store.root} has no signed metadata that this installer can verify.`;
    const hint = 'Add --refresh or --offline BUNDLE, or run hyper-install status to see what is damaged.';
    throw new HyperSyncError(codes.malformedMetadata, message, { hint });
  }
  return { ...sourceOf(catalog), lookUp: cachedSuccessors(context), tier };
}

/** Refreshes this host's metadata, with the shards that hold the successors of the saved license and of `given`. */
export function fetchSuccessors(context: Context, given: string | null = null): Promise<void> {
  return withRefreshedCatalog(context, async (catalog) => {
    const source = sourceOf(catalog);
    for (const token of [context.store.readLicense(), given]) await followToken(context, token, source);
  });
}

/** Returns the terms of the saved license, even if it is revoked, or null unless a published key has signed it. */
export function savedTerms({ store }: Context, keys: LicenseKeySet): License | null {
  const token = store.readLicense();
  return token === null ? null : signedLicense(token, keys);
}

/** Follows the saved license. Returns null if there is no valid one, because such a license has no successor. */
export function followSaved(context: Context, known: SuccessorSource): Promise<LicenseLine | null> {
  return followToken(context, context.store.readLicense(), known);
}

async function followToken(
  context: Context,
  token: string | null,
  known: SuccessorSource,
): Promise<LicenseLine | null> {
  const license = token === null ? null : signedLicense(token, known.keys);
  if (token === null || license === null || known.keys.revokedSerials.includes(license.serial)) return null;
  return followLicense(context, { token, license }, known);
}

/**
 * Checks that a verified license may take the place of the saved one, and returns the warnings about this host's nodes.
 * @throws HS-1310 if it is superseded, HS-1301 to HS-1305 if it does not allow an upgrade of the installed tier now, or
 * HS-1652 if a node could not start with it.
 */
async function checkLicense(context: Context, license: License, known: SignedFacts): Promise<readonly string[]> {
  refuseOldLicense(context, license, known.keys);
  if (!tierCovers(parseTier(license.tier), known.tier)) {
    const hint = downgradeAdvice(context, license);
    throw new HyperSyncError(codes.notEntitled, describeMismatch(license, known.tier), { hint });
  }
  refuseOutOfDate(context, license, known);
  const { refusal, warnings } = await checkLicenseForNodes(context, license);
  if (refusal !== null) throw refusal;
  return warnings;
}

/** Refuses a license with which its own tier could not be upgraded now. */
export function refuseOutOfDate(context: Context, license: License, { latestSignedTime }: SuccessorSource): void {
  const now = context.environment.clock.now();
  const decision = decide({ license, tier: license.tier, action: 'upgrade', now, latestSignedTime, tiers: TIERS });
  if (decision.code === null) return;
  const isEndedTrial = license.trial === true && decision.state === 'expired';
  throw new HyperSyncError(decision.code, decision.reason, isEndedTrial ? { hint: AFTER_TRIAL } : {});
}

/** What a host can do with some licenses that follow each other. */
export interface Verdict {
  /** The last one that the host can use, if any. */
  readonly usable: (HeldLicense & { readonly warnings: readonly string[] }) | null;
  /** The last one and why the host cannot use it, or null if it can. */
  readonly refused: (HeldLicense & { readonly reason: HyperSyncError }) | null;
}

/** Tries licenses from the last to the first. It changes nothing and takes no lock. */
export async function judgeLicenses(
  context: Context,
  licenses: readonly HeldLicense[],
  known: SignedFacts,
): Promise<Verdict> {
  let refused: Verdict['refused'] = null;
  for (const held of licenses.toReversed()) {
    try {
      return { usable: { ...held, warnings: await checkLicense(context, held.license, known) }, refused };
    } catch (reason) {
      if (!isHyperSyncError(reason) || reason.code === codes.diskError) throw reason;
      refused ??= { ...held, reason };
    }
  }
  return { usable: null, refused };
}

/** A started successor that is not saved. The hint of the problem is the next step. */
export interface Waiting {
  readonly license: License;
  readonly problem: HyperSyncError;
}

/** Explains the verdict on the successors of a license that the host keeps. Returns null if there are none. */
export function describeWaiting(context: Context, kept: License, { usable, refused }: Verdict): Waiting | null {
  if (refused !== null) {
    const { license, reason } = refused;
    const message = `${describeReplacement(kept, license)} This host keeps ${kept.serial}. ${reason.message}`;
    return {
      license,
      problem: new HyperSyncError(reason.code, message, { hint: completeCommands(context, reason.hint) }),
    };
  }
  if (usable === null) return null;
  const { license } = usable;
  const hint = `To save it, run: ${suggest(context, 'license', '--refresh')}`;
  return {
    license,
    problem: new HyperSyncError(codes.licenseSuperseded, describeReplacement(kept, license), { hint }),
  };
}

/**
 * The result of {@link adoptLicense}. With `overtaken`, nothing was changed, because the saved license is no longer the
 * one that was to be replaced.
 */
export type Adoption = 'saved' | 'already-saved' | 'overtaken';

/**
 * Verifies a token against the metadata on this host, and saves it under the installation's lock. It makes the checks
 * of `hyper-install license`, except the one for another customer.
 * @param options.replaces The serial number that the saved license must still have. If no valid license key has signed
 * the saved license, or there is none, any value will do.
 * @throws HS-13xx if the license is invalid or does not fit, HS-1652 if a node could not start with it, or HS-1502.
 */
export function adoptLicense(
  context: Context,
  token: string,
  { replaces }: { readonly replaces: string | null },
): Promise<Adoption> {
  const { settings, store } = context;
  return store.write(
    'license',
    async (session): Promise<Adoption> => {
      if (store.readLicense() === token.trim()) return 'already-saved';
      const known = await readSignedFacts(context);
      const license = await verifyWithAdvice(token, known.keys);
      const saved = savedTerms(context, known.keys);
      if (saved !== null && saved.serial !== replaces) return 'overtaken';
      await checkLicense(context, license, known);
      await saveLicense(context, session, token.trim(), known.keys);
      return 'saved';
    },
    { waitMs: settings.waitMs },
  );
}
