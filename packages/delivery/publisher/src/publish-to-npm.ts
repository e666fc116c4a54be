import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import {
  BUNDLE_KINDS,
  bundleExtension,
  filesOfRelease,
  lineageOfRole,
  listReleases,
  TIERS,
  withShortDigest,
  type ReleaseFile,
} from '@hypersync/manifest';
import { METADATA_PACKAGE, publishPackage, type Secret } from '@hypersync/registry-client';
import { bundlesIn } from './additional-evidence/bundle-files.ts';
import { packTarball } from './build/tarball.ts';
import { readListed } from './releases/draft.ts';
import { requireRelease } from './releases/history.ts';
import {
  compareVersions,
  isQuarantined,
  readState,
  selectedVersion,
  yankLevel,
  type CatalogState,
  type PublishedArtifact,
} from './tree/catalog-state.ts';
import { readBounded } from './durable-files.ts';
import { fileBase, packagePath } from './tree/npm-metadata.ts';
import { namesIn } from './tree/tree-transaction.ts';
import { indexDigestsIn, readHeads, type TufHeads } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

/** A standard npm registry to mirror a release to. */
export interface NpmTarget {
  /** The base URL of the npm registry. */
  readonly address: string;
  readonly token: Secret | null;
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
 * @throws HS-1409 if that registry has a version with different content.
 */
export async function publishToNpm(workspace: Workspace, target: NpmTarget): Promise<NpmResult> {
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
  const mirrored = await mirroredContent(workspace, state, heads);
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
    const tag = selectedVersion(state, name) === artifact ? 'latest' : TAGS[artifact.stage];
    await put(manifestOf(artifact), read(workspace, packagePath(name, version, 'tgz')), tag);
  }
  // Publish the metadata last, so that clients see the previous release until all packages exist.
  const metadata = await metadataPackage(workspace, state.release, heads, new Map([...bundles, ...mirrored.files]));
  await put(metadata.manifest, metadata.tarball, 'latest');
  return { published, existing };
}

const TAGS = { stable: 'earlier', candidate: 'candidate' } as const;

/** Returns the versions that a mirror gets, and the files of the releases that it carries. */
export async function mirroredContent(
  workspace: Workspace,
  state: CatalogState,
  { snapshot, tiers }: TufHeads,
): Promise<{ artifacts: readonly PublishedArtifact[]; files: ReadonlyMap<string, Uint8Array> }> {
  const source = { tree: workspace.paths.tree, artifacts: [] };
  const files = new Map<string, Uint8Array>();
  const carry = async ({ path, sha512 }: ReleaseFile): Promise<Uint8Array> => {
    const bytes = readListed(source, `tuf/${path}`, sha512);
    files.set(`tuf/${withShortDigest(path)}`, bytes);
    return bytes;
  };
  const released = new Set<string>();
  for (const tier of TIERS) {
    const index = indexDigestsIn(snapshot)[tier];
    if (index === undefined) continue;
    const lineage = lineageOfRole(tiers.get(tier)?.unrecognizedFields);
    for (const entry of (await listReleases(tier, index.sha512, carry, lineage)).mirrored) {
      for (const file of filesOfRelease(tier, entry)) await carry(file);
      for (const [name, [version]] of Object.entries(requireRelease(state, entry.number).packages))
        released.add(`${name}@${version}`);
    }
  }
  const isMirrored = ({ stage, entry: { name, version } }: PublishedArtifact): boolean =>
    released.has(`${name}@${version}`)
      ? !isQuarantined(state, name, version)
      : stage === 'stable' && yankLevel(state, name, version) === 0;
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

/** Builds the metadata package. Its version increases with every release and every timestamp renewal. */
async function metadataPackage(
  workspace: Workspace,
  release: number,
  heads: TufHeads,
  carried: ReadonlyMap<string, Uint8Array>,
): Promise<{ manifest: Readonly<Record<string, unknown>>; tarball: Uint8Array }> {
  const { timestamp } = heads;
  if (timestamp === null)
    throw new HyperSyncError(codes.packageNotFound, 'Nothing has been published from this workspace yet.');
  const manifest = {
    name: METADATA_PACKAGE,
    version: `${release}.${timestamp.version}.0`,
    description: `TUF metadata and signature bundles of ${workspace.vendor}.`,
    license: 'Apache-2.0',
  };
  const files = new Map<string, Uint8Array>(carried);
  for (const [name, path] of currentMetadata(workspace, heads)) files.set(name, read(workspace, path));
  files.set('package.json', toUtf8(`${JSON.stringify(manifest, null, 2)}\n`));
  return { manifest, tarball: (await packTarball(files)).bytes };
}

/**
 * Maps paths in the metadata package to paths in the tree, for all roots and everything that the newest timestamp
 * references. Targets lose their digest prefix, which is too long for a ustar header.
 */
function currentMetadata(
  workspace: Workspace,
  { timestamp, snapshot, targets, tiers }: TufHeads,
): ReadonlyMap<string, string> {
  const roots = namesIn(join(workspace.paths.tree, 'tuf', 'metadata')).filter((name) => name.endsWith('.root.json'));
  const roles = Object.entries(snapshot?.meta ?? {}).map(([name, { version }]) => `${version}.${name}`);
  const metadata = [...roots, 'timestamp.json', `${timestamp?.snapshotMeta.version}.snapshot.json`, ...roles];
  const files = new Map(metadata.map((name) => [`tuf/metadata/${name}`, `tuf/metadata/${name}`]));
  for (const { path, hashes } of [targets, ...tiers.values()].flatMap((role) => Object.values(role?.targets ?? {}))) {
    const cut = path.lastIndexOf('/') + 1;
    files.set(`tuf/targets/${path}`, `tuf/targets/${path.slice(0, cut)}${hashes['sha512']}.${path.slice(cut)}`);
  }
  return files;
}

function read(workspace: Workspace, path: string): Uint8Array {
  const bytes = readBounded(join(workspace.paths.tree, path), LIMITS.tarballBytes);
  if (bytes === null)
    throw new HyperSyncError(codes.treeInconsistent, `${join(workspace.paths.tree, path)} is missing.`);
  return bytes;
}
