/** @file Compares a mirror with what it must hold. Nothing records a mirror's state, so the mirror itself is asked. */
import { bytesEqual, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { tierCovers, tierName } from '@hypersync/manifest';
import { METADATA_PACKAGE, nameInScope, type NpmListing, type NpmTarget } from '@hypersync/registry-client';
import { compareVersions, type PublishedArtifact } from '../tree/catalog-state.ts';
import { parseMetadataVersion, RECALL_PREFIX, type MirrorContent, type MirroredPackage } from './content.ts';
import type { Mirror } from './registered.ts';
import { filesIn } from './uploads.ts';

/** What a mirror has. */
export interface MirrorState {
  readonly metadata: NpmListing;
  /** The newest version of the metadata package, or null if the mirror has never been filled. */
  readonly newest: string | null;
  readonly packages: readonly (readonly [wanted: MirroredPackage, listing: NpmListing])[];
}

/** The tag of an upload that no channel has. A registry accepts no upload without a tag. */
export const EARLIER_TAG = 'earlier';
/** The path of the TUF timestamp in the metadata package. */
export const TIMESTAMP = 'tuf/metadata/timestamp.json';

/**
 * Reads a mirror, and checks that updating it would harm nobody.
 * @param widen Consents to giving a higher tier to a registry that was filled for a lower one.
 * @throws HS-1409 if it is another tier's or another vendor's, or HS-1745 if it is ahead of the workspace.
 */
export async function readMirror(
  target: NpmTarget,
  mirror: Mirror,
  content: MirrorContent,
  widen = false,
): Promise<MirrorState> {
  const list = (name: string): Promise<NpmListing> => target.list(nameInScope(name, target.scope));
  const metadata = await list(METADATA_PACKAGE);
  const newest = [...metadata.versions.keys()].sort(compareVersions).at(-1) ?? null;
  if (newest === null) await checkNothingHigher(list, mirror, content);
  else {
    checkSameTier(parseMetadataVersion(newest).tier, mirror.tier, widen);
    await checkSameHistory(target, metadata, newest, content);
  }
  const packages = await Promise.all(
    content.packages.map(async (wanted) => [wanted, await list(wanted.name)] as const),
  );
  return { metadata, newest, packages };
}

/** Lists the versions that a mirror lacks. */
export function missingVersions({ versions }: MirroredPackage, listing: NpmListing): readonly PublishedArtifact[] {
  return versions.filter(({ entry }) => !listing.versions.has(entry.version));
}

/** Returns the tags to set or, with null, to remove. A tag is not pointed at a version that the mirror lacks. */
export function tagChanges(
  { tags, recalls }: MirroredPackage,
  listing: NpmListing,
): ReadonlyMap<string, string | null> {
  const wanted = new Map(tags);
  if (recalls.has(listing.tags.get(EARLIER_TAG) ?? '')) wanted.set(EARLIER_TAG, null);
  const isChange = ([tag, version]: readonly [string, string | null]): boolean =>
    (listing.tags.get(tag) ?? null) !== version && (version === null || listing.versions.has(version));
  return new Map([...wanted].filter(isChange));
}

/** Returns the deprecation messages to set. An empty one ends the deprecation after a recall is undone. */
export function deprecationChanges({ recalls }: MirroredPackage, listing: NpmListing): ReadonlyMap<string, string> {
  const changes = [...listing.versions].flatMap(([version, { deprecated }]) => {
    const wanted = recalls.get(version) ?? (deprecated.startsWith(RECALL_PREFIX) ? '' : deprecated);
    return wanted === deprecated ? [] : [[version, wanted] as const];
  });
  return new Map(changes);
}

/** Says in what a mirror is behind. The list is empty if hosts and npm get from it what they get from the tree. */
export function lagOf({ metadata, packages }: MirrorState, content: MirrorContent): readonly string[] {
  const latest = metadata.tags.get('latest');
  if (latest === undefined) return ['it has no metadata'];
  const { release, timestamp } = parseMetadataVersion(latest);
  const count = Math.max(1, content.timestamp - timestamp);
  const missing = packages.flatMap(([wanted, listing]) =>
    missingVersions(wanted, listing).flatMap(({ entry }) =>
      wanted.current.has(entry.version) ? [`${entry.name}@${entry.version}`] : [],
    ),
  );
  // Nexus keeps `latest` to itself, and npm skips it if it is deprecated.
  const mistagged = packages.filter(([wanted, listing]) => {
    const offered = listing.tags.get('latest') ?? '';
    const offersRecall = wanted.recalls.has(offered) && listing.versions.get(offered)?.deprecated === '';
    return tagChanges(wanted, listing)
      .keys()
      .some((tag) => tag !== 'latest' || offersRecall);
  });
  return [
    ...(latest === content.metadataVersion
      ? []
      : [`its metadata is ${count} ${count === 1 ? 'publication' : 'publications'} old (release ${release})`]),
    ...(missing.length === 0 ? [] : [`it lacks ${missing.join(', ')}`]),
    ...(mistagged.length === 0 ? [] : [`the tags of ${mistagged.map(([{ name }]) => name).join(', ')} are outdated`]),
  ];
}

/** Returns a mirror's tier as messages name it. */
export function audienceOf(tier: Mirror['tier']): string {
  return tier === 'all' ? 'every tier' : tierName(tier);
}

/**
 * Refuses to change a registry's tier, except to a higher one with consent. A change to a lower tier would leave the
 * higher packages there, and cut off the hosts that use them.
 */
function checkSameTier(present: Mirror['tier'], wanted: Mirror['tier'], widen: boolean): void {
  if (present === wanted) return;
  const isHigher = present !== 'all' && wanted !== 'all' && tierCovers(wanted, present);
  if (isHigher && widen) return;
  const consent = isHigher ? ` To give everyone who can read it the plugins of ${tierName(wanted)}, add --widen.` : '';
  throw new HyperSyncError(
    codes.publishConflict,
    `This registry was filled for ${audienceOf(present)}, so nothing was sent.`,
    { hint: `Add the mirror with --tier ${present}, or use another registry.${consent}` },
  );
}

/** Refuses a registry that an unfinished update for a higher tier has left without metadata. */
async function checkNothingHigher(
  list: (name: string) => Promise<NpmListing>,
  { tier }: Mirror,
  { withheld }: MirrorContent,
): Promise<void> {
  const found = (await Promise.all(withheld.map(list))).find(({ versions }) => versions.size > 0);
  if (found === undefined) return;
  throw new HyperSyncError(
    codes.publishConflict,
    `This registry has ${found.name}, which ${audienceOf(tier)} does not include, so nothing was sent.`,
    { hint: 'Delete the packages of higher tiers from it, or use another registry.' },
  );
}

/** Refuses to replace metadata that another vendor has signed, or that a newer copy of this workspace has. */
async function checkSameHistory(
  target: NpmTarget,
  listing: NpmListing,
  newest: string,
  content: MirrorContent,
): Promise<void> {
  const tarball = await target.download(listing, newest).catch((error: unknown) => {
    // A version that has lost its tarball must not keep a recall from the mirror.
    if (isHyperSyncError(error) && [404, 410].some((status) => status === error.details['status'])) return null;
    throw error;
  });
  const theirs = tarball === null ? new Map<string, Uint8Array>() : filesIn(tarball);
  const differs = (path: string): boolean => {
    const [their, our] = [theirs.get(path), content.metadata.get(path)];
    return their !== undefined && our !== undefined && !bytesEqual(their, our);
  };
  if (differs('tuf/metadata/1.root.json')) {
    throw new HyperSyncError(
      codes.publishConflict,
      'Another workspace has filled this registry, so nothing was sent.',
      {
        hint: 'Use another registry, because the hosts of this one trust other keys.',
      },
    );
  }
  // A copy that has gone its own way can have the later timestamp, and still lack a recall in another role.
  const ours = new Map([...content.metadata.keys()].flatMap(roleVersionOf).sort(([, a], [, b]) => a - b));
  const isUnknown = (path: string): boolean =>
    roleVersionOf(path).some(([role, version]) => version > (ours.get(role) ?? 0) || differs(path));
  const { timestamp } = parseMetadataVersion(newest);
  if (
    timestamp > content.timestamp ||
    (timestamp === content.timestamp && differs(TIMESTAMP)) ||
    theirs.keys().some(isUnknown)
  )
    throw outdatedCopy('This registry', 'Nothing was sent.');
}

/** Parses the path of a numbered TUF role. The list is empty for any other path. */
function roleVersionOf(path: string): (readonly [role: string, version: number])[] {
  const [, version, role] = /^tuf\/metadata\/(\d+)\.(.+)$/.exec(path) ?? [];
  return role === undefined ? [] : [[role, Number(version)]];
}

/** Creates the error for a mirror that is ahead of the workspace. */
export function outdatedCopy(subject: string, outcome: string): HyperSyncError {
  return new HyperSyncError(
    codes.workspaceOutdated,
    `${subject} has a publication that this copy of the workspace lacks. ${outcome}`,
    {
      hint: `Push that publication from the copy that made it, and pull it here. If that is not possible, unpack the mirror's newest ${METADATA_PACKAGE} into DIR, and run hyper-publish recover --lost --seen DIR.`,
    },
  );
}
