/** @file Verifies a tier's release index, and loads the releases that it lists. */
import { codes, HyperSyncError, isSha512Hex, LIMITS, parseJson } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import {
  checkReleaseIndex,
  isReleaseLines,
  RELEASE_LINES_FIELD,
  pageOf,
  parseReleasePage,
  parseTierManifest,
  RELEASE_PATHS,
  releaseNumberIn,
  SINGLE_RELEASE_LINE,
  STABLE,
  type FileDigest,
  type ReleaseLines,
  type ReleaseEntry,
  type ReleaseIndex,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { isCounter } from '../high-water-marks.ts';
import { parseSignedDocument } from '../signed-document.ts';
import { withTrustError } from '../trust-error.ts';
import { checkSignatures, malformed } from '../tuf-documents.ts';
import {
  admitManifest,
  checkFloor,
  loadTierManifest,
  loadTierRole,
  markOf,
  type TierDeps,
  type TierRole,
  type VerifiedTierManifest,
} from './tier-manifest.ts';

/** The verified channels and releases of one tier. */
export interface TierReleases {
  readonly index: ReleaseIndex;
  /** The release lines: the parents of each release, and the required steps. */
  readonly lineage?: ReleaseLines;
  /** Finds a release by its number or name. A name stands for the newest release that has it. */
  find(release: number | string): Promise<ReleaseEntry | null>;
  /** Lists all releases, oldest first. */
  all(): Promise<readonly ReleaseEntry[]>;
  /** Fetches and verifies the manifest of a release that `find` or `all` has returned. */
  manifest(release: ReleaseEntry): Promise<VerifiedTierManifest>;
  /** Reads a manifest for comparison only. Unlike `manifest`, it adds nothing to the files of the catalog. */
  preview?(release: ReleaseEntry): Promise<TierManifest>;
  notes(release: ReleaseEntry): Promise<string | null>;
}

/** The local name of a manifest that only the index lists. */
export const indexedManifestName = (tier: TierId): string => `${tier}.release.json`;

interface Loaded {
  readonly deps: TierDeps;
  readonly role: TierRole;
  readonly index: ReleaseIndex;
}

/** Fetches and verifies a tier's release index. Returns null if the snapshot lists no index for the tier. */
export async function loadReleases(deps: TierDeps, tier: TierId, floor: number): Promise<TierReleases | null> {
  const role = await loadTierRole(deps, tier);
  const digest = listedIndex(deps, tier);
  if (digest === null) return null;
  const localName = `${tier}.releases.json`;
  const bytes = await fetchFile(deps, localName, RELEASE_PATHS.index(tier, digest.sha512), digest);
  const index = verifyIndex(deps, role, bytes);
  await acceptIndex(deps, role, index, floor);
  await keep(deps, localName, bytes);
  const loaded = { deps, role, index };
  return {
    index,
    lineage: releaseLinesIn(role),
    find: (release) => find(loaded, release),
    all: async () => {
      const entries: ReleaseEntry[] = [];
      for (const { page } of index.pages) entries.push(...(await loadPage(loaded, page)).releases);
      return entries;
    },
    manifest: (release) => loadManifest(loaded, release.number),
    preview: (release) => previewManifest(loaded, release),
    notes: (release) => loadNotes(loaded, release),
  };
}

/**
 * Returns the release lines in a tier's verified role.
 * @throws HS-1210 if the field is malformed.
 */
export function releaseLinesIn({ name, document }: TierRole): ReleaseLines {
  const releaseLines: unknown = document.signed.unrecognizedFields[RELEASE_LINES_FIELD] ?? SINGLE_RELEASE_LINE;
  if (isReleaseLines(releaseLines)) return releaseLines;
  throw malformed(`${name}.json`, `has an invalid field "${RELEASE_LINES_FIELD}"`);
}

/** Returns the digest that the snapshot gives for a tier's index. */
function listedIndex({ state }: TierDeps, tier: TierId): FileDigest | null {
  const listed = state.snapshot.signed.unrecognizedFields['releases'];
  const digest = isObject(listed) ? listed[tier] : undefined;
  if (digest === undefined) return null;
  if (isObject(digest) && isCounter(digest['size']) && isSha512Hex(digest['sha512']))
    return { size: digest['size'], sha512: digest['sha512'] };
  throw malformed('snapshot.json', `lists the releases of ${tier} without a length and a SHA-512 digest`);
}

function verifyIndex({ state }: TierDeps, role: TierRole, bytes: Uint8Array): ReleaseIndex {
  const what = `${role.tier}/releases.json`;
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: 8, source: what };
  const document = withTrustError(codes.malformedMetadata, what, () => parseSignedDocument(bytes, limits));
  checkSignatures(state.targets, role.name, document, what);
  const index = withTrustError(codes.malformedMetadata, what, () => checkReleaseIndex(document.signed.toJSON(), what));
  if (index.tier !== role.tier) throw malformed(what, `is the index of ${index.tier}`);
  const stable = index.current.find(({ number }) => number === index.channels[STABLE]?.release);
  // The role and the index must agree. Otherwise a holder of only the online keys could combine the role with an older
  // or newer index.
  if (
    stable === undefined ||
    stable.manifest.sha512 !== role.document.signed.targets[`${role.tier}/manifest.json`]?.hashes['sha512']
  )
    throw new HyperSyncError(
      codes.metadataMismatch,
      `${what} and ${role.name}.json disagree about the stable release.`,
    );
  return index;
}

/**
 * Checks the index against the minimum release numbers and the high-water marks, and raises the marks. The release that
 * a host then chooses from the index may be older than these minimums.
 */
async function acceptIndex(deps: TierDeps, role: TierRole, index: ReleaseIndex, floor: number): Promise<void> {
  const { tier, keys } = role;
  const stable = index.channels[STABLE]?.release ?? 0;
  const knownStable = markOf(deps, tier, role);
  checkFloor(tier, index.latest, Math.max(deps.floor, floor));
  checkFloor(tier, stable, knownStable);
  const mark = `${tier}/index`;
  const known = markOf(deps, mark, role);
  if (index.version < known) {
    const file = `${tier}/releases.json`;
    const message = `${file} has version ${index.version}, but this host has already accepted ${known}.`;
    throw new HyperSyncError(codes.metadataRollback, message, { details: { file, offered: index.version, known } });
  }
  if (stable > knownStable) await deps.recordRelease(tier, stable, keys);
  if (index.version > known) await deps.recordRelease(mark, index.version, keys);
}

async function find(loaded: Loaded, release: number | string): Promise<ReleaseEntry | null> {
  const { current, pages } = loaded.index;
  const number = typeof release === 'number' ? release : releaseNumberIn(release);
  if (number !== null) {
    const isWanted = (entry: ReleaseEntry): boolean => entry.number === number;
    return current.find(isWanted) ?? (await loadPage(loaded, pageOf(number))).releases.find(isWanted) ?? null;
  }
  for (const { page } of pages.toReversed()) {
    const named = (await loadPage(loaded, page)).releases.findLast(({ name }) => name === release);
    if (named !== undefined) return named;
  }
  return null;
}

const pageName = (tier: TierId, page: number): string => `${tier}.releases-${page}.json`;

/** Loads a page. It is cached, but it becomes a file of the catalog only if a manifest is loaded through it. */
async function loadPage(
  { deps, index }: Loaded,
  page: number,
): Promise<{ readonly releases: readonly ReleaseEntry[]; readonly bytes?: Uint8Array }> {
  const digest = index.pages.find((listed) => listed.page === page);
  if (digest === undefined) return { releases: [] };
  const name = pageName(index.tier, page);
  const bytes = await fetchFile(deps, name, RELEASE_PATHS.page(index.tier, digest.sha512, page), digest);
  const { releases } = withTrustError(codes.malformedMetadata, name, () => parseReleasePage(bytes, name));
  await deps.fetcher.keep(name, bytes);
  return { releases, bytes };
}

async function loadManifest(loaded: Loaded, number: number): Promise<VerifiedTierManifest> {
  const { deps, role, index } = loaded;
  const { tier } = role;
  // Generations of the stable release keep the layout that released runtimes and installers verify.
  if (number === index.channels[STABLE]?.release) return loadTierManifest({ ...deps, floor: 0 }, tier, 0);
  const entry = await find(loaded, number);
  if (entry === null)
    throw new HyperSyncError(codes.metadataMismatch, `The index of ${tier} does not list release ${number}.`);
  const page = index.current.includes(entry) ? undefined : (await loadPage(loaded, pageOf(number))).bytes;
  if (page !== undefined) deps.state.files.set(pageName(tier, pageOf(number)), page);
  const name = indexedManifestName(tier);
  const bytes = await fetchFile(deps, name, RELEASE_PATHS.manifest(tier, entry.manifest.sha512), entry.manifest);
  const verified = admitManifest(deps, role, bytes);
  if (verified.manifest.release !== number)
    throw malformed(name, `is the manifest of release ${verified.manifest.release}, not of ${number}`);
  await keep(deps, name, bytes);
  return verified;
}

async function previewManifest({ deps, index }: Loaded, { number, manifest }: ReleaseEntry): Promise<TierManifest> {
  const { tier, channels } = index;
  const name = number === channels[STABLE]?.release ? `${tier}.manifest.json` : indexedManifestName(tier);
  const bytes = await fetchFile(deps, name, RELEASE_PATHS.manifest(tier, manifest.sha512), manifest);
  return withTrustError(codes.malformedMetadata, name, () => parseTierManifest(bytes, name));
}

async function loadNotes({ deps, index: { tier } }: Loaded, { notes }: ReleaseEntry): Promise<string | null> {
  if (notes === null) return null;
  const source = `${tier}.notes.json`;
  const bytes = await fetchFile(deps, source, RELEASE_PATHS.notes(tier, notes.sha512), notes);
  const text = withTrustError(codes.malformedMetadata, source, () =>
    parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: 1, source }),
  );
  if (typeof text !== 'string') throw malformed(source, 'is not a text');
  await deps.fetcher.keep(source, bytes);
  return text;
}

function fetchFile(
  { fetcher }: TierDeps,
  localName: string,
  path: string,
  { size, sha512 }: FileDigest,
): Promise<Uint8Array> {
  return fetcher.listed({ localName, path, listing: { length: size, sha512 }, maxBytes: LIMITS.manifestBytes });
}

async function keep({ fetcher, state }: TierDeps, localName: string, bytes: Uint8Array): Promise<void> {
  await fetcher.keep(localName, bytes);
  state.files.set(localName, bytes);
}
