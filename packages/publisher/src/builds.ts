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
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { buildPlugin, buildRuntime, type BuildRequest, type BuiltArtifact } from './build/artifact.ts';
import { readSourcePackage } from './build/bundle.ts';
import { typesOfLibraries } from './build/libraries.ts';
import { readBounded, writeDurably } from './durable-files.ts';
import { fileBase } from './npm-metadata.ts';
import { anchorFrom } from './self-check.ts';
import { readHeads } from './tuf-author.ts';
import { catalogOf } from './workspace-catalog.ts';
import type { Workspace } from './workspace.ts';

/** A build stored in the workspace, ready for `publish`. */
export type StoredBuild = BuiltArtifact;

export interface BuildOptions {
  /** The root of a HyperSync checkout. */
  readonly source: string;
  /** The mechanism IDs to build, and `runtime`. Defaults to the runtime and every mechanism in the checkout. */
  readonly only?: readonly string[];
  /** Overrides the version in each source package.json. */
  readonly version?: string;
}

/**
 * Builds packages reproducibly and stores them in the workspace.
 * @throws HS-1708, HS-1711, HS-1713 or HS-1714.
 */
export async function buildPackages(workspace: Workspace, options: BuildOptions): Promise<readonly StoredBuild[]> {
  const checkout = sourceRoot(options.source);
  const stamp = options.version === undefined ? {} : { version: checkVersion(options.version) };
  const made: StoredBuild[] = [];
  const ids = wantedIds(checkout, options.only);
  const types = await typesOfLibraries(
    checkout,
    ids.map((id) => sourceOf(checkout, id)),
  );
  for (const id of ids) {
    workspace.onProgress({ step: 'build', detail: id });
    const request = { checkout, directory: sourceOf(checkout, id), types, ...stamp };
    const build = id === 'runtime' ? await runtime(workspace, request) : await buildPlugin(request);
    storeBuild(workspace, build);
    made.push(build);
  }
  return made;
}

function sourceOf(checkout: string, id: string): string {
  return id === 'runtime' ? join(checkout, 'packages', 'cli') : join(checkout, 'packages', 'mechanisms', id);
}

function runtime(workspace: Workspace, request: BuildRequest): Promise<BuiltArtifact> {
  const root = readHeads(workspace.paths.tree).root?.document.signed.version ?? 1;
  // The runtime has no minimum release, which would change its bytes with every release. Only installers have one.
  const anchor = JSON.stringify(anchorFrom(workspace.paths.tree, workspace, root, 0));
  const { hypersync } = readSourcePackage(request.directory) as { hypersync?: { interfaceRange?: string } };
  const interfaceRange = hypersync?.interfaceRange ?? '^1.0.0';
  const offer = JSON.stringify(catalogOf(workspace));
  return buildRuntime({ ...request, name: '@hypersync/runtime', interfaceRange, anchor, offer });
}

function sourceRoot(source: string): string {
  if (existsSync(join(source, 'packages', 'mechanisms'))) return realpathSync(source);
  throw new HyperSyncError(
    codes.invalidPackageSource,
    `${source} is not a HyperSync checkout: it has no packages/mechanisms directory.`,
  );
}

/** Lists the IDs that can be built from a checkout, starting with `runtime`. */
export function buildable(checkout: string): readonly string[] {
  const folder = join(checkout, 'packages', 'mechanisms');
  const ids = readdirSync(folder).filter((id) => existsSync(join(folder, id, 'src', 'index.ts')));
  return ['runtime', ...ids.sort()];
}

function wantedIds(checkout: string, only: readonly string[] | undefined): readonly string[] {
  const known = buildable(checkout);
  if (only === undefined || only.length === 0) return known;
  const unknown = only.find((id) => !known.includes(id));
  if (unknown === undefined) return [...new Set(only)];
  throw new HyperSyncError(
    codes.packageNotFound,
    `The checkout has no package with the ID ${JSON.stringify(unknown.slice(0, 64))}.`,
    {
      hint: `Use one or more of: ${known.join(', ')}.`,
    },
  );
}

function checkVersion(version: string): string {
  if (/^(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})(-[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$/.test(version))
    return version;
  throw new HyperSyncError(
    codes.versionStampFailed,
    `${JSON.stringify(version.slice(0, 64))} is not a valid version such as 1.2.3.`,
  );
}

function storeBuild(workspace: Workspace, build: StoredBuild): void {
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
  const folder = workspace.paths.builds;
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .sort()
    .map((name) => readBuild(join(folder, name)));
}

function readBuild(path: string): StoredBuild {
  const bytes = readBounded(path, LIMITS.manifestBytes) ?? new Uint8Array();
  const facts = parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: 16, source: path }) as unknown as Omit<
    StoredBuild,
    'tarball'
  >;
  const file = path.replace(/\.json$/, '.tgz');
  const tarball = readBounded(file, LIMITS.tarballBytes);
  if (tarball === null || sha512Hex(tarball) !== facts.sha512) {
    throw new HyperSyncError(
      codes.treeInconsistent,
      `${file} is missing or has changed since it was built. Run hyper-publish build again.`,
    );
  }
  return { ...facts, tarball };
}
