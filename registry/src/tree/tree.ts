import {
  codes,
  hexFromIntegrity,
  HyperSyncError,
  LIMITS,
  parseJson,
  type Clock,
  type JsonObject,
} from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { parseLicenseKeys, type LicenseKeySet } from '@hypersync/entitlement';
import {
  EARLIER_PAGES_FIELD,
  packumentPath,
  parseAccessTable,
  parseRegistryInfo,
  parseTierView,
  parseVersionAccess,
  TIERS,
  type AccessTable,
  type InstallScript,
  type RegistryInfo,
  type RevocationList,
  type TierId,
  type VersionAccess,
} from '@hypersync/manifest';
import type { TrustedCatalog } from '@hypersync/trust';
import { join } from 'node:path';
import { readInstallScript } from './install-script.ts';
import { readSignedRoles, type SignedRole } from './signed-roles.ts';
import { openSignedState } from './signed-state.ts';
import { bundlePaths, readFileOf, readSmallFile } from './tree-files.ts';

/** A package in the tree, as described by its packument. */
export interface Package {
  readonly name: string;
  readonly packument: JsonObject;
  /** The hex SHA-512 digest of each version's tarball. */
  readonly versions: ReadonlyMap<string, string>;
  /** The pages that hold its earlier versions, and the versions that are in none of them. */
  readonly stored: { readonly pages: readonly string[]; readonly recent: readonly string[] };
}

/** An immutable snapshot of the tree. Each request uses exactly one snapshot. */
export interface Tree {
  readonly directory: string;
  readonly info: RegistryInfo;
  readonly access: AccessTable['packages'];
  /** The lowest tier of the versions that differ from their package. */
  readonly versionAccess: VersionAccess['packages'];
  /** The versions of each package that are promoted to each tier. */
  readonly views: ReadonlyMap<TierId, ReadonlyMap<string, ReadonlySet<string>>>;
  readonly packages: ReadonlyMap<string, Package>;
  /**
   * Signature bundles by path, including those of yanked versions. They are mutable on disk: revoking a key re-signs
   * them. The snapshot holds those of recent versions. The others are too many, and are read on each request.
   */
  readonly bundles: Pick<ReadonlyMap<string, Uint8Array>, 'get'>;
  readonly npmKeys: Uint8Array | null;
  readonly licenseKeys: LicenseKeySet;
  readonly successors: TrustedCatalog['successors'];
  readonly revocations: RevocationList;
  /** The latest signed time in the metadata, in ms since the Unix epoch. */
  readonly latestSignedTime: number;
  readonly rootVersion: number;
  readonly timestamp: Uint8Array;
  readonly roles: readonly SignedRole[];
  readonly installScript: InstallScript | null;
}

/**
 * Reads and validates everything that controls access. It fails closed instead of applying defaults.
 * @param clock The clock for checking metadata expiry, or null to leave that check to clients.
 * @throws HS-1808 if anything is missing or malformed.
 */
export async function readTree(directory: string, clock: Clock | null): Promise<Tree> {
  try {
    return await readChecked(directory, clock);
  } catch (cause) {
    if (!(cause instanceof HyperSyncError) || cause.code === codes.treeRejected) throw cause;
    throw new HyperSyncError(codes.treeRejected, `Cannot serve the tree ${directory}: ${cause.message}`, {
      cause,
      details: { tree: directory, code: cause.code },
    });
  }
}

async function readChecked(directory: string, clock: Clock | null): Promise<Tree> {
  const required = async <T>(path: string, parse: (bytes: Uint8Array, source: string) => T): Promise<T> => {
    const bytes = await readFileOf(directory, path, LIMITS.manifestBytes);
    if (bytes === null) throw refuse(`${join(directory, path)} is missing.`);
    return parse(bytes, join(directory, path));
  };
  const info = await required('registry.json', parseRegistryInfo);
  const access = (await required('access.json', parseAccessTable)).packages;
  const views = await readViews(directory, access);
  const packages = await readPackages(directory, access);
  const signed = await openSignedState(directory, info, clock);
  const timestamp = signed.files().get('timestamp.json');
  if (timestamp === undefined) throw refuse(`${join(directory, 'tuf/metadata/timestamp.json')} is missing.`);
  return {
    directory,
    info,
    access,
    versionAccess: await readVersionAccess(directory),
    views,
    packages,
    bundles: await readBundles(directory, packages, signed.revocations),
    npmKeys: await readFileOf(directory, 'keys/npm-keys.json', LIMITS.policyBytes),
    licenseKeys: parseLicenseKeys(signed.licenseKeys, 'license-keys.json'),
    successors: signed.successors,
    revocations: signed.revocations,
    latestSignedTime: signed.latestSignedTime,
    rootVersion: signed.rootVersion,
    timestamp,
    roles: await readSignedRoles(directory, signed.files(), signed.rootVersion),
    installScript: await readInstallScript(signed).catch(nullIfDamaged),
  };
}

/** A damaged `install.sh` must not stop the upgrades of installed hosts. It is not served, and fsck reports it. */
function nullIfDamaged(thrown: unknown): null {
  if (thrown instanceof HyperSyncError) return null;
  throw thrown;
}

/** Reads the tiers of single versions. A tree that release 0.1.0 or 0.2.0 wrote has none. */
async function readVersionAccess(directory: string): Promise<Tree['versionAccess']> {
  const path = 'version-access.json';
  const bytes = await readFileOf(directory, path, LIMITS.versionTableBytes);
  return bytes === null ? {} : parseVersionAccess(bytes, join(directory, path)).packages;
}

/**
 * Reads the tier views. A tier without a view sees nothing, and a view may list only packages that its tier can access.
 */
async function readViews(directory: string, access: AccessTable['packages']): Promise<Tree['views']> {
  const views = new Map<TierId, ReadonlyMap<string, ReadonlySet<string>>>();
  for (const tier of TIERS) {
    const path = `views/${tier}.json`;
    const bytes = await readFileOf(directory, path, LIMITS.versionTableBytes);
    if (bytes === null) continue;
    const view = parseTierView(bytes, join(directory, path));
    if (view.tier !== tier) throw refuse(`${join(directory, path)} is the view of ${view.tier}.`);
    for (const name of Object.keys(view.packages)) {
      const lowest = Object.hasOwn(access, name) ? access[name] : undefined;
      if (lowest === undefined || TIERS.indexOf(lowest) > TIERS.indexOf(tier)) {
        throw refuse(`${join(directory, path)} lists ${name}, which access.json assigns to ${lowest ?? 'no tier'}.`);
      }
    }
    views.set(tier, new Map(Object.entries(view.packages).map(([name, versions]) => [name, new Set(versions)])));
  }
  return views;
}

async function readPackages(directory: string, access: AccessTable['packages']): Promise<Tree['packages']> {
  const packages = new Map<string, Package>();
  for (const name of Object.keys(access)) {
    const path = packumentPath(name);
    const bytes = await readFileOf(directory, path, LIMITS.packumentBytes);
    // A package can be in the access table before it is published.
    if (bytes !== null)
      packages.set(name, await withPages(directory, readPackument(name, bytes, join(directory, path))));
  }
  return packages;
}

/** Adds the earlier versions, which the publisher keeps in pages so that it need not write them again. */
async function withPages(directory: string, recent: Package): Promise<Package> {
  const { name, stored } = recent;
  if (stored.pages.length === 0) return recent;
  const parts: Package[] = [];
  for (const path of stored.pages) {
    const bytes = await readFileOf(directory, path, LIMITS.packumentBytes);
    if (bytes === null) throw refuse(`${join(directory, path)} is missing.`);
    parts.push(readPackument(name, bytes, join(directory, path)));
  }
  parts.push(recent);
  const merged = (field: string): JsonObject =>
    Object.fromEntries(parts.flatMap(({ packument }) => Object.entries(packument[field] ?? {})));
  const { [EARLIER_PAGES_FIELD]: _pages, ...rest } = recent.packument;
  const packument = { ...rest, versions: merged('versions'), time: merged('time') };
  return { name, packument, versions: new Map(parts.flatMap(({ versions }) => [...versions])), stored };
}

async function readBundles(
  directory: string,
  packages: Tree['packages'],
  { yanked }: RevocationList,
): Promise<Tree['bundles']> {
  const bundles = new Map<string, Uint8Array | null>();
  for (const { name, stored } of packages.values()) {
    const yankedVersions = yanked.filter((yank) => yank.package === name).map((yank) => yank.version);
    const known = new Set([...stored.recent, ...yankedVersions]);
    for (const path of [...known].flatMap((version) => bundlePaths(name, version))) {
      // A missing bundle does not stop the server; fsck reports it.
      bundles.set(path, await readFileOf(directory, path, LIMITS.bundleBytes));
    }
  }
  return {
    get: (path) =>
      bundles.has(path) ? (bundles.get(path) ?? undefined) : readSmallFile(directory, path, LIMITS.bundleBytes),
  };
}

/** Parses a packument and validates the fields that determine what is served. Other fields pass through unchanged. */
export function readPackument(name: string, bytes: Uint8Array, source: string): Package {
  const packument = parseJson(bytes, { maxBytes: LIMITS.packumentBytes, maxDepth: LIMITS.manifestDepth, source });
  if (!isObject(packument) || packument['name'] !== name) throw refuse(`${source} is not the packument of ${name}.`);
  const entries = packument['versions'];
  if (!isObject(entries)) throw refuse(`${source} has no versions.`);
  const versions = new Map<string, string>();
  for (const [version, entry] of Object.entries(entries)) {
    const dist = isObject(entry) && entry['name'] === name && entry['version'] === version ? entry['dist'] : undefined;
    const integrity = isObject(dist) ? dist['integrity'] : undefined;
    const sha512 = typeof integrity === 'string' ? hexFromIntegrity(integrity) : null;
    if (sha512 === null || !/^\d[0-9A-Za-z.-]*$/.test(version))
      throw refuse(`${source}: version ${version} has no SHA-512 integrity.`);
    versions.set(version, sha512);
  }
  const earlier = packument[EARLIER_PAGES_FIELD];
  const pages = Array.isArray(earlier) ? earlier.map((_, page) => packumentPath(name, page)) : [];
  return { name, packument, versions, stored: { pages, recent: [...versions.keys()] } };
}

function refuse(message: string): HyperSyncError {
  return new HyperSyncError(codes.treeRejected, message);
}
