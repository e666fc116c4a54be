/** @file Verifies a tier's TUF role and the manifests of its releases. */
import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { parseTierManifest, tierName, TIERS, type TierId, type TierManifest } from '@hypersync/manifest';
import type { Metadata, Targets } from '@tufjs/models';
import { loadTargets, type TrustedState } from '../client-workflow.ts';
import { sameKeys, type HighWaterMarks } from '../high-water-marks.ts';
import type { MetadataFetcher } from '../metadata-fetcher.ts';
import { checkPermittedManifest, type OfflinePermit } from '../offline-permit.ts';
import { withTrustError } from '../trust-error.ts';
import { listingOf, malformed } from '../tuf-documents.ts';

declare const verifiedManifest: unique symbol;

/** A tier manifest that has been verified from the trust anchor. */
export interface VerifiedTierManifest {
  readonly [verifiedManifest]: true;
  readonly manifest: TierManifest;
  readonly bytes: Uint8Array;
  readonly sha512: string;
  /** The delegated TUF role that signed the manifest. `roleVersion` and `rootVersion` are the versions in effect. */
  readonly role: string;
  readonly roleVersion: number;
  readonly rootVersion: number;
}

/** The verified top-level metadata, and what this host has accepted before. */
export interface TierDeps {
  /** The lowest release number that the trust anchor accepts. */
  readonly floor: number;
  readonly state: TrustedState;
  readonly fetcher: MetadataFetcher;
  readonly reference: number | null;
  readonly permit: OfflinePermit | null;
  readonly marks: () => HighWaterMarks | null;
  readonly recordRelease: (mark: string, release: number, keys: readonly string[]) => Promise<void>;
}

/** A tier's verified TUF role. */
export interface TierRole {
  readonly tier: TierId;
  readonly name: string;
  readonly document: Metadata<Targets>;
  readonly keys: readonly string[];
}

/**
 * Fetches and verifies a tier's delegated role, which may list only the tier's manifest.
 * @throws HS-1209 if the vendor does not publish the tier.
 */
export async function loadTierRole({ state, fetcher, reference }: TierDeps, tier: TierId): Promise<TierRole> {
  const name = `tier-${tier}`;
  const roles = state.targets.signed.delegations?.roles ?? {};
  const delegation = Object.hasOwn(roles, name) ? roles[name] : undefined;
  if (delegation === undefined) {
    const published = TIERS.filter((known) => Object.hasOwn(roles, `tier-${known}`)).map(tierName);
    throw new HyperSyncError(codes.tierNotPublished, `The vendor does not publish the tier ${tierName(tier)}.`, {
      hint: `Published tiers: ${published.join(', ') || 'none'}.`,
      details: { tier, published },
    });
  }
  const document = await loadTargets(state.targets, state.snapshot, name, fetcher, reference, state.files);
  const path = `${tier}/manifest.json`;
  const foreignTargets = Object.keys(document.signed.targets).filter((listed) => listed !== path);
  if (foreignTargets.length > 0)
    throw malformed(`${name}.json`, `lists ${foreignTargets[0]}, but may list only ${path}`);
  if (document.signed.delegations !== undefined) throw malformed(`${name}.json`, 'must not delegate to other roles');
  return { tier, name, document, keys: delegation.keyIDs };
}

/** Loads the manifest that a tier's role lists. It belongs to the last release that reached all hosts of `stable`. */
export async function loadTierManifest(deps: TierDeps, tier: TierId, floor: number): Promise<VerifiedTierManifest> {
  const role = await loadTierRole(deps, tier);
  const path = `${tier}/manifest.json`;
  const bytes = await loadTarget(
    role.document,
    path,
    `${tier}.manifest.json`,
    LIMITS.manifestBytes,
    deps.fetcher,
    deps.state.files,
  );
  const verified = admitManifest(deps, role, bytes);
  const { release } = verified.manifest;
  const known = markOf(deps, tier, role);
  checkFloor(tier, release, Math.max(deps.floor, floor, known));
  if (release > known) await deps.recordRelease(tier, release, role.keys);
  return verified;
}

/** Parses a manifest whose digest the tier's key has signed. */
export function admitManifest(
  deps: TierDeps,
  { tier, name, document }: TierRole,
  bytes: Uint8Array,
): VerifiedTierManifest {
  const path = `${tier}/manifest.json`;
  const manifest = withTrustError(codes.malformedMetadata, path, () => parseTierManifest(bytes, path));
  if (manifest.tier !== tier) throw malformed(path, `is the manifest of ${manifest.tier}`);
  const sha512 = sha512Hex(bytes);
  if (deps.permit !== null) checkPermittedManifest(deps.permit, tier, sha512);
  const rootVersion = deps.state.chain.root.signed.version;
  return brandManifest({ manifest, bytes, sha512, role: name, roleVersion: document.signed.version, rootVersion });
}

/** Returns a high-water mark, or 0 if the tier's key has been replaced since it was recorded. */
export function markOf(deps: TierDeps, mark: string, { keys }: TierRole): number {
  const stored = deps.marks()?.releases[mark];
  return stored !== undefined && sameKeys(stored.keys, keys) ? stored.release : 0;
}

/** Rejects an old but validly signed release, even on a host that has no record of a newer one (attack T33). */
export function checkFloor(tier: TierId, release: number, floor: number): void {
  if (release >= floor) return;
  throw new HyperSyncError(
    codes.releaseTooOld,
    `The manifest of ${tierName(tier)} is release ${release}, but release ${floor} or newer is required.`,
    { details: { tier, release, floor } },
  );
}

/** Fetches a target by its consistent-snapshot name (TUF 5.7). */
export async function loadTarget(
  role: Metadata<Targets>,
  path: string,
  localName: string,
  maxBytes: number,
  fetcher: MetadataFetcher,
  files: Map<string, Uint8Array>,
): Promise<Uint8Array> {
  const target = Object.hasOwn(role.signed.targets, path) ? role.signed.targets[path] : undefined;
  if (target === undefined)
    throw new HyperSyncError(codes.metadataMismatch, `No signed role lists the target ${path}.`);
  const listing = listingOf(target, path);
  const cut = path.lastIndexOf('/') + 1;
  const consistent = `targets/${path.slice(0, cut)}${listing.sha512}.${path.slice(cut)}`;
  const bytes = await fetcher.listed({ localName, path: consistent, listing, maxBytes });
  await fetcher.keep(localName, bytes);
  files.set(localName, bytes);
  return bytes;
}

function brandManifest(value: Omit<VerifiedTierManifest, typeof verifiedManifest>): VerifiedTierManifest {
  return Object.freeze(value) as VerifiedTierManifest;
}
