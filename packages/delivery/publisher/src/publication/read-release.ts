import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  demandedBundles,
  releaseLabel,
  STABLE,
  tierName,
  yankOf,
  type ArtifactEntry,
  type TierId,
} from '@hypersync/manifest';
import {
  fetchEarlierReleases,
  memoryMetadataStore,
  openTrustedCatalog,
  verifyArtifact,
  type AdditionalRules,
  type OfflineContents,
  type TrustedCatalog,
  type VerifiedTierManifest,
} from '@hypersync/trust';
import { additionalBundlesOf, bundlesIn } from '../additional-evidence/bundle-files.ts';
import { readBounded } from '../durable-files.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import { anchorFrom } from './self-check.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { isInterrupted } from '../tree/tree-transaction.ts';
import { readHeads, requirePublished } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';

const RENEW_FIRST = 'Run hyper-publish publish --renew, then make the bundle again.';

/** Selects a release by its name or number, or the release of a whole channel. The default is `stable`. */
export interface WantedRelease {
  readonly release?: string | undefined;
  readonly channel?: string | undefined;
}

/** One tier of a release, with everything that a host needs to install it. */
export interface VerifiedRelease extends Pick<OfflineContents, 'metadata' | 'earlier' | 'artifacts'> {
  /** The required steps that precede it. */
  readonly steps: readonly number[];
  readonly catalog: TrustedCatalog;
  readonly manifest: VerifiedTierManifest;
}

/** Reads a tier from the tree and verifies it as a new host would, recording the metadata that such a host needs. */
export async function readRelease(
  workspace: Workspace,
  tier: TierId,
  wanted: WantedRelease = {},
): Promise<VerifiedRelease> {
  const { tree } = workspace.paths;
  const unlock = await lockTree(tree);
  try {
    if (isInterrupted(tree))
      throw new HyperSyncError(codes.treeInconsistent, `A publication to ${tree} was interrupted.`, {
        hint: RENEW_FIRST,
      });
    requirePublished(readHeads(tree));
    const anchor = anchorFrom(tree, workspace, 1, 0);
    const fetched = new Map<string, Uint8Array>();
    const fetch = async (path: string, maxBytes: number): Promise<Uint8Array | null> => {
      const bytes = readBounded(join(tree, 'tuf', path), maxBytes);
      if (bytes !== null) fetched.set(path, bytes);
      return bytes;
    };
    // The anchor is not fetched, but a generation stores every root.
    await fetch('metadata/1.root.json', LIMITS.tufRootBytes);
    const { clock } = workspace;
    const catalog = await openTrustedCatalog({ anchor, source: { fetch }, store: memoryMetadataStore(), clock });
    const manifest = await wantedManifest(catalog, tier, wanted);
    const additional = await catalog.additionalRules?.(tier);
    const artifacts = readArtifacts(workspace, catalog, manifest, additional);
    await catalog.successors.loadAll();
    const metadata = new Map(fetched);
    const releases = await catalog.releases?.(tier);
    const steps = releases == null ? [] : await fetchEarlierReleases(releases, manifest.manifest.release);
    return { catalog, manifest, metadata, earlier: fetched, artifacts, steps };
  } catch (cause) {
    if (!(cause instanceof HyperSyncError) || cause.code !== codes.metadataExpired) throw cause;
    throw new HyperSyncError(cause.code, cause.message, { hint: RENEW_FIRST, details: cause.details, cause });
  } finally {
    unlock();
  }
}

async function wantedManifest(
  catalog: TrustedCatalog,
  tier: TierId,
  { release, channel }: WantedRelease,
): Promise<VerifiedTierManifest> {
  const releases = await catalog.releases?.(tier);
  if (releases == null && release === undefined && (channel ?? STABLE) === STABLE) return catalog.tierManifest(tier);
  const channels = new Map(Object.entries(releases?.index.channels ?? {}));
  const entry = await releases?.find(release ?? channels.get(channel ?? STABLE)?.release ?? 0);
  if (releases == null || entry == null) {
    const what = release === undefined ? 'channel' : 'release';
    throw new HyperSyncError(
      codes.releaseNotFound,
      `${tierName(tier)} has no ${what} ${JSON.stringify((release ?? channel)?.slice(0, 80))}.`,
    );
  }
  if (entry.state !== 'available' && entry.number !== channels.get(STABLE)?.release) {
    const why = entry.state === 'retired' ? 'is retired' : 'has a runtime that runs only as the release of stable';
    throw new HyperSyncError(codes.releaseRefused, `Release ${releaseLabel(entry)} ${why}.`);
  }
  // The bundle needs the notes, and every page, so that a host can look the release up by its name.
  await releases.all();
  await releases.notes(entry);
  return releases.manifest(entry);
}

/** Reads and verifies a tier's packages. Quarantined plugins are left out, as they are by the registry. */
function readArtifacts(
  workspace: Workspace,
  { policy, revocations }: TrustedCatalog,
  { manifest }: VerifiedTierManifest,
  additional: AdditionalRules | undefined,
): OfflineContents['artifacts'] {
  const plugins = manifest.plugins.filter(({ name, version }) => {
    if (yankOf(revocations, name, version)?.level !== 'quarantine') return true;
    workspace.onProgress({ step: 'note', detail: `leaving out ${name}@${version}, which is quarantined` });
    return false;
  });
  const read = ({ name, version }: ArtifactEntry, extension: 'tgz' | 'sigstore.json'): Uint8Array => {
    const path = join(workspace.paths.tree, packagePath(name, version, extension));
    const bytes = readBounded(path, LIMITS.tarballBytes);
    if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${path} is missing.`);
    return bytes;
  };
  const rules = { policy, revocations, evidence: manifest.evidence, additional };
  const kinds = additional === undefined ? [] : demandedBundles(additional.demand);
  return [manifest.runtime, ...plugins].map((entry) => {
    const additionalBundles = additionalBundlesOf(bundlesIn(workspace.paths.tree), entry, kinds);
    const claim = { entry, tarball: read(entry, 'tgz'), bundle: read(entry, 'sigstore.json'), additionalBundles };
    verifyArtifact(claim, rules);
    return claim;
  });
}
