/** @file Follows a license to the ones that the vendor has published in its place. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import {
  openSuccessors,
  parseLicenseKeys,
  replacedAt,
  startedSuccessors,
  wasInForce,
  type HeldLicense,
  type License,
  type LicenseAction,
  type LicenseKeySet,
  type SuccessorLookup,
} from '@hypersync/entitlement';
import {
  parseSuccessorShard,
  parseTier,
  shardOf,
  successorFileName,
  tierCovers,
  tierName,
  type TierId,
} from '@hypersync/manifest';
import { fileMetadataStore } from '@hypersync/store';
import type { TrustedCatalog } from '@hypersync/trust';
import type { Context } from '../context.ts';
import { installedTier } from '../installed.ts';

/** What following a license needs of the vendor's signed metadata. */
export interface SuccessorSource {
  readonly keys: LicenseKeySet;
  readonly latestSignedTime: number;
  readonly lookUp: SuccessorLookup;
}

/** Returns the license keys of a catalog, and looks successors up in its source. */
export function sourceOf({ licenseKeys, latestSignedTime, successors }: TrustedCatalog): SuccessorSource {
  const keys = parseLicenseKeys(licenseKeys, 'license-keys.json');
  return { keys, latestSignedTime, lookUp: successors.entriesNear };
}

/** A license and its started successors, oldest first. The terms of the last one apply. */
export type LicenseLine = readonly [HeldLicense, ...HeldLicense[]];

/**
 * Follows a verified license to the last successor that has started.
 * @param saved The installation's token. If it is among the successors, the line begins with it instead.
 */
export async function followLicense(
  { environment }: Pick<Context, 'environment'>,
  first: HeldLicense,
  source: SuccessorSource,
  saved: string | null = null,
): Promise<LicenseLine> {
  const successors = await openSuccessors(first, source.keys, source.lookUp);
  const adopted = successors.find(({ token }) => token === saved);
  if (adopted !== undefined) return followLicense({ environment }, adopted, source);
  return [first, ...startedSuccessors(successors, Math.max(environment.clock.now(), source.latestSignedTime))];
}

/**
 * Looks successors up in the shards that this host has fetched before. They may be older than its snapshot, which is
 * harmless: a successor is a signed license, and is checked against the newest revocations.
 */
export function cachedSuccessors({ environment, store }: Context): SuccessorLookup {
  const trust = fileMetadataStore(`${store.root}/trust`, environment.fs);
  return async (name) => {
    const file = successorFileName(shardOf(name));
    const bytes = await trust.read(file);
    try {
      return bytes === null ? [] : parseSuccessorShard(bytes, file).entries;
    } catch (thrown) {
      // The next refresh replaces a damaged copy.
      if (isHyperSyncError(thrown)) return [];
      throw thrown;
    }
  };
}

/** The licenses of a session. */
export interface SessionLicense {
  /** The license to save, with which the nodes start. */
  readonly held: HeldLicense;
  /** The license whose dates decide what the session may do. */
  readonly deciding: License;
  /** Set if the tier is covered only by a replaced license, which gets no release after `at`. */
  readonly replaced?: { readonly by: License; readonly at: number };
}

/**
 * Chooses among a line for a session of a tier. The last license applies, except that a host which has the tier, or
 * replaces a member that had it, keeps a license with which its nodes can start.
 * @throws HS-1301 if a new host asks for a tier that only a replaced license covers.
 */
export async function chooseLicense(
  context: Context,
  line: LicenseLine,
  tier: TierId,
  action: LicenseAction,
): Promise<SessionLicense> {
  const last = line.at(-1) ?? line[0];
  if (line.length === 1) return { held: last, deciding: last.license };
  const covering = line.filter(({ license }, index) => {
    const next = line[index + 1]?.license;
    return tierCovers(parseTier(license.tier), tier) && (next === undefined || wasInForce(license, next));
  });
  const newest = covering.at(-1);
  if (newest === undefined) return { held: last, deciding: last.license };
  const held = await lastThatFits(context, covering, tier, action);
  const by = line[line.indexOf(newest) + 1]?.license;
  if (by === undefined) return { held: held ?? newest, deciding: newest.license };
  if (action === 'install' || action === 'fetch') throw replacedError(newest.license, last.license, tier);
  const replaced = { by: last.license, at: replacedAt(newest.license, by) };
  return { held: held ?? newest, deciding: newest.license, replaced };
}

/** Finds the last license whose node limit does not keep this host's nodes from starting. */
async function lastThatFits(
  context: Context,
  licenses: readonly HeldLicense[],
  tier: TierId,
  action: LicenseAction,
): Promise<HeldLicense | undefined> {
  const limitOf = (one: HeldLicense | undefined): number => one?.license.nodes || Infinity;
  for (const one of licenses.toReversed()) {
    if (limitOf(one) >= limitOf(licenses[0])) return one;
    // The size of a lost member's cluster is not known here. The updater adopts the successor later if it fits.
    if (action === 'replace') continue;
    if (installedTier(context) !== tier) return one;
    const { checkLicenseForNodes } = await import('../nodes/stranding.ts');
    if ((await checkLicenseForNodes(context, one.license)).refusal === null) return one;
  }
  return undefined;
}

/** Says which license has taken the place of another. */
export function describeReplacement({ serial }: License, successor: License): string {
  const limit = successor.nodes === 0 ? '' : ` with a node limit of ${successor.nodes}`;
  const terms = `${tierName(parseTier(successor.tier))}${limit}`;
  return `Your vendor has replaced license ${serial} with ${successor.serial}, which is for ${terms}.`;
}

function replacedError(license: License, successor: License, tier: TierId): HyperSyncError {
  const message = `${describeReplacement(license, successor)} It does not cover ${tierName(tier)}.`;
  return new HyperSyncError(codes.notEntitled, message, {
    details: { tier, successor: successor.serial },
    hint: `Pass --tier ${successor.tier}. If this host replaces a lost member of a cluster that still runs ${tierName(tier)}, install it with --replacement, and --release NUMBER with the release that hypersync status shows on a member.`,
  });
}
