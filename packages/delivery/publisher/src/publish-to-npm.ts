import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import {
  BUNDLE_KINDS,
  bundleExtension,
  filesOfRelease,
  releaseLinesOfRole,
  listReleases,
  listSuccessorFiles,
  parseTierManifest,
  tierCovers,
  tierName,
  TIERS,
  tiersCoveredBy,
  withShortDigest,
  type ReleaseFile,
  type TierId,
} from '@hypersync/manifest';
import { latestVersion, METADATA_PACKAGE, publishPackage, type Secret } from '@hypersync/registry-client';
import type { TargetFile } from '@tufjs/models';
import { bundlesIn } from './additional-evidence/bundle-files.ts';
import { packTarball } from './build/tarball.ts';
import { readListed } from './releases/draft.ts';
import { requireRelease } from './releases/history.ts';
import {
  bestVersion,
  compareVersions,
  isQuarantined,
  readState,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from './tree/catalog-state.ts';
import { readBounded } from './durable-files.ts';
import { fileBase, packagePath } from './tree/npm-metadata.ts';
import { namesIn } from './tree/tree-transaction.ts';
import { indexDigestsIn, readHeads, successorDigestIn, type TufHeads } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

/** A standard npm registry to mirror a release to. */
export interface NpmTarget {
  /** The base URL of the npm registry. */
  readonly address: string;
  readonly token: Secret | null;
  /** Limits the mirror to what a license for this tier can install. By default it gets every tier and the SDK. */
  readonly tier?: TierId | undefined;
  /** Consents to giving a higher tier to a registry that was filled for a lower one. */
  readonly widen?: boolean | undefined;
}

/** The versions that were mirrored, each as `name@version`. */
export interface NpmResult {
  readonly published: readonly string[];
  /** The versions that the registry already had with the same digest. */
  readonly existing: readonly string[];
}

/**
 * Mirrors the published releases to a standard npm registry: their versions, and `@hypersync/metadata` with the
 * TUF repository and signature bundles. It is idempotent.
 * @throws HS-1409 if that registry has a version with different content, or was filled for another tier.
 */
export async function publishToNpm(
  workspace: Workspace,
  { tier, widen = false, ...target }: NpmTarget,
): Promise<NpmResult> {
  const state = readState(workspace.paths.tree, workspace.vendor);
  const heads = readHeads(workspace.paths.tree);
  const [published, existing]: [string[], string[]] = [[], []];
  const put = async (manifest: Readonly<Record<string, unknown>>, tarball: Uint8Array, tag: string): Promise<void> => {
    const id = `${String(manifest['name'])}@${String(manifest['version'])}`;
    workspace.onProgress({ step: 'publish', detail: id });
    const outcome = await publishPackage({ ...target, manifest, tarball, tag });
    (outcome === 'published' ? published : existing).push(id);
  };
  const bundles = new Map<string, Uint8Array>();
  const readBundle = bundlesIn(workspace.paths.tree);
  const mirrored = await mirroredContent(workspace, state, heads, tier);
  const metadataVersion = versionOfMetadata(state, heads, tier);
  checkSameAudience(await latestVersion(target, METADATA_PACKAGE), tier, widen);
  const isOffered = (artifact: PublishedArtifact): boolean =>
    artifact.stage === 'stable' && (tier === undefined || mirrored.artifacts.includes(artifact));
  for (const artifact of mirrored.artifacts) {
    const { name, version } = artifact.entry;
    bundles.set(
      `bundles/${fileBase(name, version)}.sigstore.json`,
      read(workspace, packagePath(name, version, 'sigstore.json')),
    );
    for (const kind of BUNDLE_KINDS) {
      const bytes = readBundle(artifact.entry, kind);
      if (bytes !== null) bundles.set(`bundles/${fileBase(name, version)}.${bundleExtension(kind)}`, bytes);
    }
    const tag = bestVersion(state, name, isOffered) === artifact ? 'latest' : TAGS[artifact.stage];
    await put(manifestOf(artifact), read(workspace, packagePath(name, version, 'tgz')), tag);
  }
  // Publish the metadata last, so that clients see the previous release until all packages exist.
  const files = new Map([...bundles, ...mirrored.files]);
  for (const [name, path] of currentMetadata(workspace, heads, tier)) files.set(name, read(workspace, path));
  const { manifest, tarball } = await metadataPackage(workspace, metadataVersion, files);
  await put(manifest, tarball, 'latest');
  return { published, existing };
}

const TAGS = { stable: 'earlier', candidate: 'candidate' } as const;

/**
 * Lists the tiers that a mirror gets. A license also covers the lower tiers, so they are included, and a host can
 * change to a lower tier without another registry.
 */
function mirroredTiers(highest: TierId | undefined): readonly TierId[] {
  return highest === undefined ? TIERS : tiersCoveredBy(highest);
}

/** Returns the versions that a mirror gets, the files of the releases that it carries, and the successors. */
export async function mirroredContent(
  workspace: Workspace,
  state: CatalogState,
  { snapshot, tiers }: TufHeads,
  highest: TierId | undefined,
): Promise<{ artifacts: readonly PublishedArtifact[]; files: ReadonlyMap<string, Uint8Array> }> {
  const source = { tree: workspace.paths.tree, artifacts: [] };
  const files = new Map<string, Uint8Array>();
  const carry = async ({ path, sha512 }: ReleaseFile): Promise<Uint8Array> => {
    const bytes = readListed(source, `tuf/${path}`, sha512);
    files.set(`tuf/${withShortDigest(path)}`, bytes);
    return bytes;
  };
  for (const file of await listSuccessorFiles(successorDigestIn(snapshot)?.sha512, carry)) await carry(file);
  const released = new Set<string>();
  const addPackagesOf = (manifest: Uint8Array, path: string): void => {
    const { runtime, plugins } = parseTierManifest(manifest, path);
    for (const { name, version } of [runtime, ...plugins]) released.add(`${name}@${version}`);
  };
  for (const tier of mirroredTiers(highest)) {
    const role = tiers.get(tier);
    // The role lists the manifest of `stable`, which is the only one in a tree that has no index yet.
    const stable = role?.targets[`${tier}/manifest.json`];
    if (highest !== undefined && stable !== undefined) addPackagesOf(read(workspace, treePathOf(stable)), stable.path);
    const index = indexDigestsIn(snapshot)[tier];
    if (index === undefined) continue;
    for (const entry of (await listReleases(tier, index.sha512, carry, releaseLinesOfRole(role?.unrecognizedFields)))
      .mirrored) {
      const [manifest, ...notes] = filesOfRelease(tier, entry);
      addPackagesOf(await carry(manifest), manifest.path);
      for (const file of notes) await carry(file);
      if (highest !== undefined) continue;
      for (const [name, [version]] of Object.entries(requireRelease(state, entry.number).packages))
        released.add(`${name}@${version}`);
    }
  }
  const isMirrored = ({ stage, entry: { name, version } }: PublishedArtifact): boolean =>
    released.has(`${name}@${version}`)
      ? !isQuarantined(state, name, version)
      : highest === undefined && stage === 'stable' && !isYanked(state, name, version);
  const artifacts = Object.keys(state.packages)
    .sort()
    .flatMap((name) =>
      Object.values(state.packages[name] ?? {})
        .filter(isMirrored)
        .sort((a, b) => compareVersions(a.entry.version, b.entry.version)),
    );
  return { artifacts, files };
}

function manifestOf({ manifest, npmSignature }: PublishedArtifact): Readonly<Record<string, unknown>> {
  return { ...manifest, dist: { signatures: [npmSignature] } };
}

/**
 * Returns the metadata package's version, which increases with every release and every timestamp renewal. Its last
 * number is the tier's place in the order of tiers, counted from 1, or 0 for a mirror of everything.
 */
function versionOfMetadata({ release }: CatalogState, { timestamp }: TufHeads, tier: TierId | undefined): string {
  if (timestamp === null)
    throw new HyperSyncError(codes.packageNotFound, 'Nothing has been published from this workspace yet.');
  return `${release}.${timestamp.version}.${tier === undefined ? 0 : TIERS.indexOf(tier) + 1}`;
}

/**
 * Refuses to change a registry's tier, except to a higher one with consent. A change to a lower tier would
 * leave the higher packages there, and cut off the hosts that use them.
 * @param latest The version of the registry's metadata package, if it has one.
 */
function checkSameAudience(latest: string | null, wanted: TierId | undefined, widen: boolean): void {
  if (latest === null) return;
  const present = TIERS[Number(latest.split('.')[2]) - 1];
  if (present === wanted) return;
  const isHigher = present !== undefined && wanted !== undefined && tierCovers(wanted, present);
  if (isHigher && widen) return;
  const consent = isHigher ? ` To give everyone who can read it the plugins of ${tierName(wanted)}, add --widen.` : '';
  const [audience, flag] =
    present === undefined ? ['every tier', 'with --tier all'] : [tierName(present), `with --tier ${present}`];
  throw new HyperSyncError(codes.publishConflict, `This registry was filled for ${audience}, so nothing was sent.`, {
    hint: `Run the command ${flag}, or use another registry.${consent}`,
  });
}

async function metadataPackage(
  { vendor }: Workspace,
  version: string,
  carried: ReadonlyMap<string, Uint8Array>,
): Promise<{ manifest: Readonly<Record<string, unknown>>; tarball: Uint8Array }> {
  const manifest = {
    name: METADATA_PACKAGE,
    version,
    description: `TUF metadata and signature bundles of ${vendor}.`,
    license: 'Apache-2.0',
  };
  const files = new Map(carried).set('package.json', toUtf8(`${JSON.stringify(manifest, null, 2)}\n`));
  return { manifest, tarball: (await packTarball(files)).bytes };
}

/**
 * Maps paths in the metadata package to paths in the tree, for all roots and everything that the newest timestamp
 * references, except the targets of higher tiers. Targets lose their digest prefix, which is too long for a ustar
 * header.
 */
function currentMetadata(
  workspace: Workspace,
  { timestamp, snapshot, targets, tiers }: TufHeads,
  highest: TierId | undefined,
): ReadonlyMap<string, string> {
  const roots = namesIn(join(workspace.paths.tree, 'tuf', 'metadata')).filter((name) => name.endsWith('.root.json'));
  const roles = Object.entries(snapshot?.meta ?? {}).map(([name, { version }]) => `${version}.${name}`);
  const metadata = [...roots, 'timestamp.json', `${timestamp?.snapshotMeta.version}.snapshot.json`, ...roles];
  const files = new Map(metadata.map((name) => [`tuf/metadata/${name}`, `tuf/metadata/${name}`]));
  for (const role of [targets, ...mirroredTiers(highest).map((tier) => tiers.get(tier))]) {
    for (const target of Object.values(role?.targets ?? {}))
      files.set(`tuf/targets/${target.path}`, treePathOf(target));
  }
  return files;
}

function treePathOf({ path, hashes }: TargetFile): string {
  const cut = path.lastIndexOf('/') + 1;
  return `tuf/targets/${path.slice(0, cut)}${hashes['sha512']}.${path.slice(cut)}`;
}

function read(workspace: Workspace, path: string): Uint8Array {
  const bytes = readBounded(join(workspace.paths.tree, path), LIMITS.tarballBytes);
  if (bytes === null)
    throw new HyperSyncError(codes.treeInconsistent, `${join(workspace.paths.tree, path)} is missing.`);
  return bytes;
}
