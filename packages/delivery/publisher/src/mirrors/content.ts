/** @file Derives from the tree what a mirror of one tier must hold. */
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  BUNDLE_KINDS,
  bundleExtension,
  filesOfRelease,
  releaseLinesOfRole,
  listReleases,
  listSuccessorFiles,
  MIRRORED_RELEASES,
  parseTierManifest,
  tierCovers,
  TIERS,
  tiersCoveredBy,
  withShortDigest,
  type ReleaseFile,
  type TierId,
} from '@hypersync/manifest';
import type { TargetFile } from '@tufjs/models';
import { bundlesIn } from '../additional-evidence/bundle-files.ts';
import { readBounded } from '../durable-files.ts';
import { packageTiers } from '../releases/access.ts';
import { readListed } from '../releases/draft.ts';
import { requireRelease } from '../releases/history.ts';
import {
  bestVersion,
  compareVersions,
  isQuarantined,
  readState,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from '../tree/catalog-state.ts';
import { fileBase, packagePath } from '../tree/npm-metadata.ts';
import { RUNTIME } from '../tree/tier-contents.ts';
import { namesIn } from '../tree/tree-transaction.ts';
import { indexDigestsIn, readHeads, requirePublished, successorDigestIn, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { Mirror } from './registered.ts';

/** What a mirror must have of one package. */
export interface MirroredPackage {
  readonly name: string;
  /** In ascending order. */
  readonly versions: readonly PublishedArtifact[];
  /** The versions that a channel or a required release installs. Only pinned hosts need the others. */
  readonly current: ReadonlySet<string>;
  /** The version of each tag that the publisher maintains, or null for a tag that must not exist. */
  readonly tags: ReadonlyMap<string, string | null>;
  /** The deprecation message of each recalled version. */
  readonly recalls: ReadonlyMap<string, string>;
}

/** What a mirror must hold. */
export interface MirrorContent {
  readonly release: number;
  /** The version of the TUF timestamp, which rises with every publication. */
  readonly timestamp: number;
  readonly metadataVersion: string;
  /** The TUF files and signature bundles, by their paths in the metadata package. */
  readonly metadata: ReadonlyMap<string, Uint8Array>;
  readonly packages: readonly MirroredPackage[];
  /** The names of the packages that only higher tiers may have. */
  readonly withheld: readonly string[];
}

/** Starts every deprecation message, so that ending a recall leaves the deprecations of other people alone. */
export const RECALL_PREFIX = 'Recalled: ';

/**
 * Reads the content of a tier's mirror. It includes the lower tiers, as a license does, so that a host can change to
 * one of them without another registry.
 * @throws HS-1711 before the first publication.
 */
export async function mirrorContent(workspace: Workspace, tier: Mirror['tier']): Promise<MirrorContent> {
  const heads = readHeads(workspace.paths.tree);
  requirePublished(heads);
  const state = readState(workspace.paths.tree, workspace.vendor);
  const tiers = tier === 'all' ? TIERS : tiersCoveredBy(tier);
  const { released, files } = await readReleases(workspace, heads, tiers);
  const access = packageTiers(state);
  const [packages, withheld]: [MirroredPackage[], string[]] = [[], []];
  for (const name of Object.keys(state.packages).sort()) {
    const versions = mirroredVersions(state, name, released, tier === 'all');
    const isAllowed = tier === 'all' || tierCovers(tier, access.get(name) ?? 'qm-imperium');
    if (isAllowed || versions.length > 0) packages.push(mirroredPackage(state, name, versions));
    else withheld.push(name);
  }
  // Hosts install only the releases that the mirror carries, so other bundles would only make the package grow.
  const artifacts = packages
    .flatMap(({ versions }) => versions)
    .filter(({ entry }) => released.has(`${entry.name}@${entry.version}`));
  const metadata = new Map([...files, ...bundlesOf(workspace, artifacts), ...currentMetadata(workspace, heads, tiers)]);
  const [timestamp, root] = [heads.timestamp?.version ?? 0, heads.root?.document.signed.version ?? 0];
  const metadataVersion = `${state.release}.${timestamp}.${100 * root + (tier === 'all' ? 0 : TIERS.indexOf(tier) + 1)}`;
  return { release: state.release, timestamp, metadataVersion, metadata, packages, withheld };
}

/** Decodes a version of the metadata package. Its last number is 100 times the root's version, plus the tier's rank. */
export function parseMetadataVersion(version: string): { release: number; timestamp: number; tier: Mirror['tier'] } {
  const [release = 0, timestamp = 0, last = 0] = version.split('.').map(Number);
  return { release, timestamp, tier: TIERS[(last % 100) - 1] ?? 'all' };
}

/** Reads a file of the tree. @throws HS-1710 if it is missing. */
export function readTreeFile({ paths }: Workspace, path: string): Uint8Array {
  const bytes = readBounded(join(paths.tree, path), LIMITS.tarballBytes);
  if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${join(paths.tree, path)} is missing.`);
  return bytes;
}

/** Returns each `name@version` in the releases that a mirror carries, and the files of releases and successors. */
async function readReleases(
  workspace: Workspace,
  { snapshot, tiers: roles }: TufHeads,
  tiers: readonly TierId[],
): Promise<{ released: ReadonlySet<string>; files: ReadonlyMap<string, Uint8Array> }> {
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
  for (const tier of tiers) {
    const role = roles.get(tier);
    // The role lists the manifest of `stable`, which is the only one in a tree that has no index yet.
    const stable = role?.targets[`${tier}/manifest.json`];
    if (stable !== undefined) addPackagesOf(readTreeFile(workspace, treePathOf(stable)), stable.path);
    const index = indexDigestsIn(snapshot)[tier];
    if (index === undefined) continue;
    const { mirrored } = await listReleases(tier, index.sha512, carry, releaseLinesOfRole(role?.unrecognizedFields));
    for (const entry of mirrored) {
      const [manifest, ...notes] = filesOfRelease(tier, entry);
      addPackagesOf(await carry(manifest), manifest.path);
      for (const file of notes) await carry(file);
    }
  }
  return { released, files };
}

/** Lists the versions of a package that a mirror gets, in ascending order. */
function mirroredVersions(
  state: CatalogState,
  name: string,
  released: ReadonlySet<string>,
  getsEverything: boolean,
): readonly PublishedArtifact[] {
  const offered = Object.values(state.packages[name] ?? {})
    .filter(({ entry }) => !isQuarantined(state, name, entry.version))
    .sort((a, b) => compareVersions(a.entry.version, b.entry.version));
  // No release lists a library, so a mirror gets its newest versions, and those that were built with its runtimes.
  const isLibrary = offered.at(-1)?.facts.kind === 'library';
  const served = isLibrary ? offered.filter(({ stage, channels }) => stage === 'stable' || channels !== undefined) : [];
  const libraries = new Set([
    ...served.slice(-MIRRORED_RELEASES),
    ...served.filter(({ entry }) => released.has(`${RUNTIME}@${entry.version}`)),
  ]);
  return offered.filter((artifact) => {
    const { version } = artifact.entry;
    if (released.has(`${name}@${version}`) || libraries.has(artifact)) return true;
    return getsEverything && artifact.stage === 'stable' && !isYanked(state, name, version);
  });
}

function mirroredPackage(state: CatalogState, name: string, versions: readonly PublishedArtifact[]): MirroredPackage {
  const versionIn = (release: number): string | undefined => requireRelease(state, release).packages[name]?.[0];
  const offered = versions.filter(({ entry }) => !isYanked(state, name, entry.version));
  const ifOffered = (version: string | undefined): string | null =>
    offered.find(({ entry }) => entry.version === version)?.entry.version ?? null;
  const tags = new Map<string, string | null>();
  for (const channel of Object.keys(state.removedChannels ?? {})) tags.set(tagOf(channel), null);
  tags.set('candidate', offered.findLast(({ stage }) => stage === 'candidate')?.entry.version ?? null);
  const channels = Object.entries(state.channels ?? {});
  for (const [channel, { release }] of channels) tags.set(tagOf(channel), ifOffered(versionIn(release)));
  // A registry cannot be without `latest`, so it gets the least bad version if that of `stable` is recalled.
  const latest =
    tags.get('stable') ??
    bestVersion(state, name, (artifact) => artifact.stage === 'stable' && versions.includes(artifact))?.entry.version;
  if (latest !== undefined) tags.set('latest', latest);
  const installed = [
    ...channels.flatMap(([, { release, rollout }]) => (rollout === null ? [release] : [release, rollout.release])),
    ...(state.releases ?? []).flatMap(({ step }) => step ?? []),
  ];
  const recalls = state.yanked
    .filter((recall) => recall.package === name)
    .map(({ version, reason, replacement }) => {
      const advice = replacement === null ? '' : ` (use ${replacement})`;
      return [version, `${RECALL_PREFIX}${reason}${advice}`] as const;
    });
  const current = new Set([latest, ...installed.map(versionIn)].filter((version) => version !== undefined));
  return { name, versions, current, tags, recalls: new Map(recalls) };
}

/** Returns a channel's tag. npm takes names such as `v2` and `x` for ranges of versions, so those get a prefix. */
function tagOf(channel: string): string {
  return /^(latest|earlier|x|v[\dx].*)$/.test(channel) ? `channel-${channel}` : channel;
}

function bundlesOf(workspace: Workspace, artifacts: readonly PublishedArtifact[]): ReadonlyMap<string, Uint8Array> {
  const bundles = new Map<string, Uint8Array>();
  const readBundle = bundlesIn(workspace.paths.tree);
  for (const { entry } of artifacts) {
    const base = `bundles/${fileBase(entry.name, entry.version)}`;
    bundles.set(
      `${base}.sigstore.json`,
      readTreeFile(workspace, packagePath(entry.name, entry.version, 'sigstore.json')),
    );
    for (const kind of BUNDLE_KINDS) {
      const bytes = readBundle(entry, kind);
      if (bytes !== null) bundles.set(`${base}.${bundleExtension(kind)}`, bytes);
    }
  }
  return bundles;
}

/**
 * Reads all roots and everything that the newest timestamp references, except the targets of higher tiers. Targets lose
 * their digest prefix, which is too long for a ustar header.
 */
function currentMetadata(
  workspace: Workspace,
  { timestamp, snapshot, targets, tiers: roles }: TufHeads,
  tiers: readonly TierId[],
): ReadonlyMap<string, Uint8Array> {
  const roots = namesIn(join(workspace.paths.tree, 'tuf', 'metadata')).filter((name) => name.endsWith('.root.json'));
  const listed = Object.entries(snapshot?.meta ?? {}).map(([name, { version }]) => `${version}.${name}`);
  const files = new Map<string, Uint8Array>();
  for (const name of [...roots, 'timestamp.json', `${timestamp?.snapshotMeta.version}.snapshot.json`, ...listed])
    files.set(`tuf/metadata/${name}`, readTreeFile(workspace, `tuf/metadata/${name}`));
  for (const role of [targets, ...tiers.map((tier) => roles.get(tier))]) {
    for (const target of Object.values(role?.targets ?? {}))
      files.set(`tuf/targets/${target.path}`, readTreeFile(workspace, treePathOf(target)));
  }
  return files;
}

function treePathOf({ path, hashes }: TargetFile): string {
  const cut = path.lastIndexOf('/') + 1;
  return `tuf/targets/${path.slice(0, cut)}${hashes['sha512']}.${path.slice(cut)}`;
}
