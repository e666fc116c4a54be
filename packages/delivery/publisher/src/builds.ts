import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  canonicalJsonBytes,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  sha512Hex,
  type JsonValue,
} from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { anyText, count, decode, isObject, list, nullable, oneOf, optional, record } from '@hypersync/base/shape';
import type { Catalog } from '@hypersync/manifest';
import { withMlDsaKey } from './additional-evidence/anchor-key.ts';
import {
  buildPlugin,
  buildRuntime,
  runtimeInterfaceRange,
  type BuildRequest,
  type BuiltArtifact,
} from './build/artifact.ts';
import { withCheckout } from './build/checkout.ts';
import { findRuntimeSource } from './build/layout.ts';
import { typesOfLibraries } from './build/libraries.ts';
import { isFolderArgument, readMechanismFolder, type MechanismFolder } from './build/mechanism-folder.ts';
import { withSandbox } from './build/plugin-sandbox.ts';
import { buildSdk } from './build/sdk-package.ts';
import { findSdkSources, type SdkSource } from './build/sdk-sources.ts';
import { isSameArchive } from './build/tarball.ts';
import {
  checkoutRevision,
  describeRevision,
  isSourceRevision,
  mechanismRevision,
  type SourceRevision,
} from './build/source-revision.ts';
import { isVersion } from './build/version.ts';
import { placementIn, type Placement } from './releases/placement.ts';
import { releasesOf, requireRelease } from './releases/history.ts';
import { readState, recentVersions, type CatalogState } from './tree/catalog-state.ts';
import { readBounded, writeDurably } from './durable-files.ts';
import { fileBase, packagePath } from './tree/npm-metadata.ts';
import { anchorFrom } from './publication/self-check.ts';
import { lockTree } from './tree/tree-lock.ts';
import { recoverTree } from './tree/tree-transaction.ts';
import { readHeads } from './tree/tuf-author.ts';
import { catalogOf, catalogOfCheckout, storeCatalogEntry } from './workspace-catalog.ts';
import type { Workspace } from './workspace.ts';

/** A build stored in the workspace, ready for `publish`. */
export interface StoredBuild extends BuiltArtifact {
  /** What the catalog said about a plugin when it was built. Builds of releases 0.1.0 and 0.2.0 have none. */
  readonly placement?: Placement;
  /** The `checkDigest` with which a plugin has passed its check. Builds of releases up to 0.4.0 have none. */
  readonly checked?: string;
  /** Where the sources came from, for the provenance. Builds of releases up to 0.5.0 do not say. */
  readonly sources?: readonly SourceRevision[];
}

/** The options of {@link buildPackages}. */
export interface BuildOptions {
  /** The root of a HyperSync checkout or of the installed npm package. */
  readonly source: string;
  /**
   * What to build: mechanism IDs, `runtime`, paths of folders with the vendor's own mechanisms, and `sdk` or one of its
   * packages, such as `client`. Defaults to the runtime and every mechanism in the checkout.
   */
  readonly only?: readonly string[];
  /**
   * Whether the default of `only` includes the SDK, as it does for `hyper-publish build`.
   * @default false
   */
  readonly sdk?: boolean;
  /** Overrides the version in each source package.json. */
  readonly version?: string;
  /** Called for each build that is not stored because its version is already published with other content. */
  readonly onSkipped?: (build: StoredBuild) => void;
}

const LOCK_WAIT_MS = 60_000;
/** The argument that selects every package of the SDK. */
const WHOLE_SDK = 'sdk';

/**
 * Builds packages reproducibly, stores them in the workspace and returns those that it stored. It never replaces the
 * build of a published version with other content, because revoking a key re-signs only what matches these builds.
 * @throws HS-1708, HS-1709, HS-1711, HS-1713 or HS-1714, or HS-2099 if a plugin fails its check.
 */
export async function buildPackages(workspace: Workspace, options: BuildOptions): Promise<readonly StoredBuild[]> {
  const stamp = options.version === undefined ? {} : { version: checkVersion(options.version) };
  const named = [...new Set(options.only)];
  const folders = named.filter(isFolderArgument).map(readMechanismFolder);
  const catalog = catalogOf(workspace, folders);
  const made = await withCheckout(options.source, async (checkout) => {
    const withSources = sourceRecorder(workspace, options.source, folders);
    const sources = findSdkSources(checkout);
    const { ids, libraries } = select(checkout, sources, named, options.sdk ?? false);
    const types = await typesOfLibraries(
      checkout,
      ids.map((id) => sourceOf(checkout, id)),
      libraries.length === 0 ? [] : sources.flatMap(({ exports }) => [...exports.values()]),
    );
    const onBuild = (id: string): void => workspace.onProgress({ step: 'build', detail: id });
    const onNote = (detail: string): void => workspace.onProgress({ step: 'note', detail });
    const settled = settledBuilds(readState(workspace.paths.tree, workspace.vendor));
    const passed = new Set(listBuilds(workspace, settled).map(({ checked }) => checked));
    const made: StoredBuild[] = [];
    await withSandbox(async (sandbox) => {
      const common = { checkout, onNote, sandbox, passed, ...stamp };
      for (const id of ids) {
        onBuild(id);
        const request = { ...common, directory: sourceOf(checkout, id), types };
        if (id === 'runtime')
          made.push(
            await buildVendorRuntime(workspace, request, catalogOfCheckout(workspace, folders, options.source)),
          );
        else made.push(await buildPlugin({ ...request, settings: placementIn(catalog, id) }));
      }
      for (const { directory, entry } of folders) {
        onBuild(entry.id);
        made.push(await buildPlugin({ ...common, directory, entry, settings: placementIn(catalog, entry.id) }));
      }
    });
    return [...made, ...(await buildSdk(libraries, { checkout, sources, types, onBuild, ...stamp }))].map(withSources);
  });
  const placed = made.map((build) => {
    const placement = build.mechanism === null ? null : placementIn(catalog, build.mechanism);
    return placement === null ? build : { ...build, placement };
  });
  const stored = await storeBuilds(workspace, placed, options);
  for (const { entry } of folders) {
    if (stored.some(({ mechanism }) => mechanism === entry.id)) storeCatalogEntry(workspace, entry);
  }
  return stored;
}

/** Reads the revisions of the sources before they are built, and returns a function that adds them to a build. */
function sourceRecorder(
  workspace: Workspace,
  source: string,
  folders: readonly MechanismFolder[],
): (build: StoredBuild) => StoredBuild {
  const ours = checkoutRevision(source);
  const theirs = new Map<string | null, SourceRevision>(
    folders.map(({ directory, entry }) => [entry.id, mechanismRevision(directory, workspace.directory)]),
  );
  for (const [id, revision] of [['HyperSync', ours] as const, ...theirs])
    workspace.onProgress({ step: 'source', detail: `${id}: ${describeRevision(revision)}` });
  return (build) => ({ ...build, sources: [theirs.get(build.mechanism) ?? [], ours].flat() });
}

/** Stores the builds that change no published version. The lock keeps a publication from slipping in between. */
async function storeBuilds(
  workspace: Workspace,
  builds: readonly StoredBuild[],
  { onSkipped }: BuildOptions,
): Promise<readonly StoredBuild[]> {
  const { tree } = workspace.paths;
  const unlock = await lockTree(tree, LOCK_WAIT_MS);
  try {
    // The versions of a committed publication count as published, even if it was interrupted.
    recoverTree(tree);
    const { packages } = readState(tree, workspace.vendor);
    const stored: StoredBuild[] = [];
    for (const made of builds) {
      const published = packages[made.name]?.[made.version]?.entry.tarball.sha512;
      const build = published === undefined || published === made.sha512 ? made : asPublished(tree, made, published);
      if (published !== undefined && published !== build.sha512) {
        onSkipped?.(build);
        continue;
      }
      // A published version keeps the sources that its provenance names, also if a later commit gives the same bytes.
      const first = published === undefined ? null : findBuild(workspace, build);
      const { sources: _sources, ...rest } = build;
      storeBuild(workspace, first === null ? build : { ...rest, ...(first.sources && { sources: first.sources }) });
      stored.push(build);
    }
    return stored;
  } finally {
    unlock();
  }
}

/**
 * Gives a build the published tarball if that differs only in its compression. Releases up to 0.5.0 compressed with the
 * zlib of their Node.js, whose output varies between builds of Node.js.
 */
function asPublished(tree: string, build: StoredBuild, sha512: string): StoredBuild {
  const tarball = readBounded(join(tree, packagePath(build.name, build.version, 'tgz')), LIMITS.tarballBytes);
  const isSame = tarball !== null && sha512Hex(tarball) === sha512 && isSameArchive(tarball, build.tarball);
  return isSame ? { ...build, tarball, sha512 } : build;
}

function sourceOf(checkout: string, id: string): string {
  return id === 'runtime' ? findRuntimeSource(checkout) : join(checkout, 'packages', 'mechanisms', id);
}

function buildVendorRuntime(workspace: Workspace, request: BuildRequest, catalog: Catalog): Promise<BuiltArtifact> {
  const root = readHeads(workspace.paths.tree).root?.document.signed.version ?? 1;
  // The runtime has no minimum release, which would change its bytes with every release. Only installers have one.
  const anchor = JSON.stringify(withMlDsaKey(anchorFrom(workspace.paths.tree, workspace, root, 0), workspace));
  const interfaceRange = runtimeInterfaceRange(request.checkout);
  const offer = JSON.stringify(catalog);
  return buildRuntime({ ...request, name: '@hypersync/runtime', interfaceRange, anchor, offer });
}

/** Lists the IDs of a checkout's packages for hosts, starting with `runtime`. The SDK is not among them. */
export function buildable(checkout: string): readonly string[] {
  const folder = join(checkout, 'packages', 'mechanisms');
  const ids = readdirSync(folder).filter((id) => pathExists(join(folder, id, 'src', 'index.ts')));
  return ['runtime', ...ids.sort()];
}

/** Returns the IDs of the runtime and the mechanisms, and the packages of the SDK, that the arguments ask for. */
function select(
  checkout: string,
  sdk: readonly SdkSource[],
  named: readonly string[],
  isSdkDefault: boolean,
): { readonly ids: readonly string[]; readonly libraries: readonly SdkSource[] } {
  const installable = buildable(checkout);
  if (named.length === 0) return { ids: installable, libraries: isSdkDefault ? sdk : [] };
  const known = sdk.length === 0 ? installable : [...installable, WHOLE_SDK, ...sdk.map(({ id }) => id)];
  const unknown = named.find((argument) => !isFolderArgument(argument) && !known.includes(argument));
  if (unknown !== undefined) {
    throw new HyperSyncError(
      codes.packageNotFound,
      `The checkout has no package with the ID ${JSON.stringify(unknown.slice(0, 64))}.`,
      {
        hint: `Use one or more of: ${known.join(', ')}. For your own mechanism, give its folder as a path, such as ./sequencer.`,
      },
    );
  }
  return {
    ids: named.filter((id) => installable.includes(id)),
    libraries: sdk.filter(({ id }) => named.includes(WHOLE_SDK) || named.includes(id)),
  };
}

function checkVersion(version: string): string {
  if (isVersion(version)) return version;
  throw new HyperSyncError(
    codes.versionStampFailed,
    `${JSON.stringify(version.slice(0, 64))} is not a valid version such as 1.2.3.`,
  );
}

/** Writes a build's tarball and its description to the workspace's `builds/`. */
export function storeBuild(workspace: Workspace, build: StoredBuild): void {
  const { tarball, ...facts } = build;
  const base = join(workspace.paths.builds, fileBase(build.name, build.version));
  writeDurably(`${base}.tgz`, tarball);
  writeDurably(`${base}.json`, canonicalJsonBytes(facts as unknown as JsonValue));
}

/**
 * Reads all builds in the workspace.
 * @throws HS-1710 if a tarball is missing or has changed since it was built.
 */
export function readBuilds(workspace: Pick<Workspace, 'paths'>): readonly StoredBuild[] {
  return listBuilds(workspace).map((build) => withTarball(workspace, build));
}

/** A build without its tarball. */
export type BuildFacts = Omit<StoredBuild, 'tarball'>;

const BUILD_FACTS = record<BuildFacts>({
  kind: oneOf('plugin', 'runtime', 'library'),
  name: anyText,
  version: anyText,
  mechanism: nullable(anyText),
  interface: anyText,
  sha512: anyText,
  files: list(record<BuildFacts['files'][number]>({ path: anyText, size: count, sha512: anyText })),
  manifest: (value): value is BuildFacts['manifest'] => isObject(value),
  // The fields of a placement depend on the release that stored the build.
  placement: optional((value): value is Placement => isObject(value)),
  checked: optional(anyText),
  sources: optional(list(isSourceRevision)),
});

/**
 * Names the files of the builds that no longer matter to a command: they were published long ago, no channel has them,
 * and the command does not name them. Reading them would make each publication slower than the previous one.
 */
export function settledBuilds(state: CatalogState, named: readonly string[] = []): ReadonlySet<string> {
  const offered = Object.values(state.channels ?? {})
    .flatMap(releasesOf)
    .map((number) => requireRelease(state, number).packages);
  const files = Object.entries(state.packages).flatMap(([name, versions]) => {
    const recent = recentVersions(state, name).map(({ entry }) => entry.version);
    const used = new Set([...recent, ...offered.map((packages) => packages[name]?.[0])]);
    const prefix = fileBase(name, '');
    return Object.keys(versions)
      .filter((version) => !used.has(version) && !named.some((id) => id.endsWith(`@${version}`)))
      .map((version) => `${prefix}${version}.json`);
  });
  return new Set(files);
}

/**
 * Lists the builds in the workspace without reading their tarballs.
 * @param skipped The names of files to leave out.
 * @throws HS-1710 if a JSON file in `builds/` does not describe a build.
 */
export function listBuilds(
  { paths }: Pick<Workspace, 'paths'>,
  skipped: ReadonlySet<string> = new Set(),
): readonly BuildFacts[] {
  if (!pathExists(paths.builds)) return [];
  return readdirSync(paths.builds)
    .filter((name) => name.endsWith('.json') && !skipped.has(name))
    .sort()
    .map((name) => {
      const source = join(paths.builds, name);
      const bytes = readBounded(source, LIMITS.manifestBytes) ?? new Uint8Array();
      const facts: unknown = parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: 16, source });
      if (BUILD_FACTS(facts)) return facts;
      throw new HyperSyncError(codes.treeInconsistent, `${source} does not describe a build.`, {
        hint: 'Delete the file, and run hyper-publish build again.',
      });
    });
}

/** Returns the stored build of a version if it has these bytes. A damaged one must not block a revocation. */
export function findBuild(
  { paths }: Pick<Workspace, 'paths'>,
  { name, version, sha512 }: Pick<BuildFacts, 'name' | 'version' | 'sha512'>,
): BuildFacts | null {
  const path = join(paths.builds, `${fileBase(name, version)}.json`);
  const facts = decode(readBounded(path, Infinity) ?? new Uint8Array(), BUILD_FACTS, LIMITS.manifestBytes);
  return facts?.sha512 === sha512 ? facts : null;
}

/**
 * Reads the tarball of a listed build.
 * @throws HS-1710 if the tarball is missing or has changed since it was built.
 */
export function withTarball({ paths }: Pick<Workspace, 'paths'>, facts: BuildFacts): StoredBuild {
  const file = join(paths.builds, `${fileBase(facts.name, facts.version)}.tgz`);
  const tarball = readBounded(file, LIMITS.tarballBytes);
  if (tarball === null || sha512Hex(tarball) !== facts.sha512) {
    throw new HyperSyncError(
      codes.treeInconsistent,
      `${file} is missing or has changed since it was built. Run hyper-publish build again.`,
    );
  }
  return { ...facts, tarball };
}
