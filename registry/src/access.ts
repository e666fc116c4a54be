import { codes, HyperSyncError } from '@hypersync/base';
import { tierCovers, tierName, yankOf, type TierId } from '@hypersync/manifest';
import type { Identity } from './authentication.ts';
import type { Tree } from './tree/tree.ts';

/** What a resource requires: nothing (`open`) or a tier. Null means that the resource does not exist. */
export type Needed = 'open' | TierId | null;

/**
 * Makes every access decision of the registry. Returns the tier to serve the request under, or throws HS-1801 to
 * HS-1804. Anonymous callers get identical responses for missing packages and for packages above CORE, so that they
 * cannot discover which names exist.
 */
export function admit(identity: Identity, needed: Needed, view: TierId | null): TierId {
  if (needed === 'open') return view ?? 'core';
  if (identity.kind === 'refused') throw new HyperSyncError(codes.licenseRejected, identity.reason);
  const wanted = needed === null ? null : higher(needed, view);
  if (identity.kind === 'anonymous') {
    if (wanted === 'core') return 'core';
    throw licenseNeeded();
  }
  if (wanted === null) throw notFound();
  if (tierCovers(identity.tier, wanted)) return identity.tier;
  throw new HyperSyncError(
    codes.notInTier,
    `This resource requires the ${tierName(wanted)} tier, but the license of ${identity.customer} is for ${tierName(identity.tier)}.`,
    {
      details: { tier: wanted, licensed: identity.tier },
    },
  );
}

function higher(tier: TierId, other: TierId | null): TierId {
  return other === null || tierCovers(tier, other) ? tier : other;
}

/** Returns the error that answers 401. */
export function licenseNeeded(): HyperSyncError {
  return new HyperSyncError(codes.licenseRequired, 'This request requires a license.');
}

/** Returns the error that answers 404. */
export function notFound(): HyperSyncError {
  return new HyperSyncError(codes.resourceNotFound, 'The requested resource does not exist.');
}

/** Returns the lowest tier that includes a version, or any version if none is given. Null means unknown. */
export function tierOf(tree: Tree, name: string, version: string | null = null): TierId | null {
  // The lookups are the same for a package that does not exist, so that their time does not reveal its name.
  const tier = tree.access[name];
  const exceptions = tree.versionAccess[name] ?? {};
  if (!Object.hasOwn(tree.access, name) || tier === undefined) return null;
  if (version !== null) return (Object.hasOwn(exceptions, version) ? exceptions[version] : undefined) ?? tier;
  return Object.values(exceptions).reduce((lowest, other) => (tierCovers(lowest, other) ? other : lowest), tier);
}

/**
 * Throws HS-1805 for a quarantined version. Other yanked versions stay downloadable, so that existing lock files work.
 */
export function refuseQuarantined(tree: Tree, name: string, version: string): void {
  const yank = yankOf(tree.revocations, name, version);
  if (yank?.level !== 'quarantine') return;
  const instead = yank.replacement === null ? 'There is no replacement yet.' : `Use ${yank.replacement} instead.`;
  throw new HyperSyncError(
    codes.resourceQuarantined,
    `${name}@${version} has been quarantined since ${yank.at}: ${yank.reason} ${instead}`,
    {
      details: { reason: yank.reason, replacement: yank.replacement, at: yank.at },
    },
  );
}
