import { toUtf8, type JsonObject, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { newestVersion, tierCovers, tiersCoveredBy, yankOf, type TierId } from '@hypersync/manifest';
import { tierOf } from './access.ts';
import { baseOf } from './tree/tree-files.ts';
import type { Package, Tree } from './tree/tree.ts';

/**
 * What a caller can see: all versions for its tier, or, within a tier view, only those promoted to that view's tier.
 */
export interface Visibility {
  readonly tier: TierId;
  readonly view: TierId | null;
}

/**
 * Lists the visible versions in packument order. A tier view shows only promoted versions. Outside a view, candidates
 * and versions yanked with `warn` are also visible.
 */
export function visibleVersions(tree: Tree, pkg: Package, visibility: Visibility): readonly string[] {
  return [...pkg.versions.keys()].filter((version) => {
    const lowest = tierOf(tree, pkg.name, version);
    if (lowest === null || !tierCovers(visibility.tier, lowest)) return false;
    const level = yankOf(tree.revocations, pkg.name, version)?.level;
    return visibility.view === null
      ? level === undefined || level === 'warn'
      : isPromoted(tree, pkg.name, version, [visibility.view]);
  });
}

function isPromoted(tree: Tree, name: string, version: string, tiers: readonly TierId[]): boolean {
  const promoted = tiers.some((tier) => tree.views.get(tier)?.get(name)?.has(version) === true);
  return promoted && yankOf(tree.revocations, name, version) === null;
}

/** The version fields in npm's abbreviated packument ("corgi"). */
const ABBREVIATED = [
  'name',
  'version',
  'deprecated',
  'dependencies',
  'optionalDependencies',
  'peerDependencies',
  'peerDependenciesMeta',
  'bundleDependencies',
  'bin',
  'directories',
  'dist',
  'engines',
  'cpu',
  'os',
  'hasInstallScript',
  '_hasShrinkwrap',
] as const;

/** Renders a packument for a caller. Returns null if no version is visible. */
export function renderPackument(
  tree: Tree,
  pkg: Package,
  visibility: Visibility,
  origin: string,
  form: 'full' | 'abbreviated',
): Uint8Array | null {
  const visible = visibleVersions(tree, pkg, visibility);
  if (visible.length === 0) return null;
  const versions = Object.fromEntries(
    visible.map((version) => {
      const whole = versionManifest(tree, pkg, version, visibility, origin);
      return [version, form === 'full' ? whole : pick(whole, ABBREVIATED)];
    }),
  );
  const tags = distTags(tree, pkg, visible, visibility);
  const time = timesOf(pkg, visible);
  const view =
    form === 'abbreviated'
      ? { name: pkg.name, modified: time['modified'], 'dist-tags': tags, versions }
      : { ...pkg.packument, _id: pkg.name, 'dist-tags': tags, versions, time };
  return toUtf8(JSON.stringify(view));
}

/**
 * Returns the dist-tags of visible versions. If `latest` is hidden, yanked or not promoted, it is moved to the newest
 * promoted version.
 */
export function distTags(
  tree: Tree,
  pkg: Package,
  visible: readonly string[],
  visibility: Visibility,
): Record<string, string> {
  const tags: Record<string, string> = {};
  const stored = pkg.packument['dist-tags'];
  for (const [tag, version] of Object.entries(isObject(stored) ? stored : {})) {
    if (typeof version === 'string' && visible.includes(version)) tags[tag] = version;
  }
  const tiers = visibility.view === null ? tiersCoveredBy(visibility.tier) : [visibility.view];
  const promoted = visible.filter((version) => isPromoted(tree, pkg.name, version, tiers));
  const latest = tags['latest'];
  const newest = newestVersion(promoted.length > 0 ? promoted : visible);
  if (newest !== null && (latest === undefined || (promoted.length > 0 && !promoted.includes(latest))))
    tags['latest'] = newest;
  return tags;
}

function timesOf(pkg: Package, visible: readonly string[]): Record<string, JsonValue | undefined> {
  const stored = pkg.packument['time'];
  return isObject(stored) ? pick(stored, ['created', 'modified', ...visible]) : {};
}

/**
 * Returns a version's manifest with any yank warning and with this server's tarball URL, since the tree may have been
 * built for another origin.
 */
export function versionManifest(
  tree: Tree,
  pkg: Package,
  version: string,
  visibility: Visibility,
  origin: string,
): JsonObject {
  const entry = (pkg.packument['versions'] as JsonObject)[version] as JsonObject;
  const yank = yankOf(tree.revocations, pkg.name, version);
  const dist = {
    ...(entry['dist'] as JsonObject),
    tarball: tarballAddress(origin, visibility.view, pkg.name, version),
  };
  return { ...entry, ...(yank === null ? {} : { deprecated: yank.reason }), dist };
}

/**
 * Returns a tarball URL. In a tier view it stays under `/tiers/<slug>/`, because npm sends a token only to URLs under
 * the one that it was configured for.
 */
export function tarballAddress(origin: string, view: TierId | null, name: string, version: string): string {
  return `${origin}${view === null ? '' : `/tiers/${view}`}/${name}/-/${baseOf(name)}-${version}.tgz`;
}

function pick(from: JsonObject, keys: readonly string[]): JsonObject {
  return Object.fromEntries(keys.filter((key) => from[key] !== undefined).map((key) => [key, from[key]]));
}
