/**
 * @file Builds `@hypersync/metadata`, which carries the TUF repository and the signature bundles through npm mirrors.
 * A mirror forwards only packuments and tarballs.
 */
import { createHash } from 'node:crypto';
import {
  codes,
  fromUtf8,
  HyperSyncError,
  LIMITS,
  sha512Hex,
  sha512Integrity,
  toUtf8,
  type JsonObject,
} from '@hypersync/base';
import {
  BUNDLE_KINDS,
  bundleExtension,
  filesOfRelease,
  FULL_LICENSE_KEYS_TARGET,
  releaseLinesOfRole,
  listReleases,
  parseTierManifest,
  TIERS,
  tiersCoveredBy,
  withShortDigest,
  yankOf,
  type ReleaseFile,
  type TierId,
} from '@hypersync/manifest';
import { packFiles } from '@hypersync/manifest/pack-files';
import { LRUCache } from 'lru-cache';
import { indexesOf, readReleaseFile, successorFilesOf } from './tree/release-files.ts';
import { baseOf, bundlePath, readFileOf } from './tree/tree-files.ts';
import type { Tree } from './tree/tree.ts';

export const METADATA_PACKAGE = '@hypersync/metadata';

/** One version of the package. It contains the manifests and bundles of `tier` and the tiers below it. */
export interface MetadataPackage {
  readonly version: string;
  readonly tier: TierId;
  /** The version's entry in a packument, without the tarball URL. */
  readonly manifest: JsonObject & { readonly dist: JsonObject };
  readonly tarball: Uint8Array;
  readonly sha512: string;
}

export interface MetadataPackages {
  /** Returns the version for a snapshot of the tree and a tier, and builds it on first use. */
  current(tree: Tree, tier: TierId): Promise<MetadataPackage>;
  /**
   * Returns a version that this process has built, because a mirror's cached packument may still list an earlier one.
   * A version from before a revocation is withheld, because the revoked token can open its successor in it.
   */
  built(tree: Tree, version: string): MetadataPackage | undefined;
}

/** The number of built versions that stay in memory, which covers every tier of the last several metadata renewals. */
const VERSIONS_KEPT = 64;
/** The bytes of their tarballs. The successors of 20,000 licenses take 3.5 MB in each. */
const BYTES_KEPT = 64 * 1024 * 1024;

export function createMetadataPackages(maxSize = BYTES_KEPT): MetadataPackages {
  const built = new LRUCache<string, MetadataPackage>({ max: VERSIONS_KEPT, maxSize });
  const building = new Map<string, Promise<MetadataPackage>>();
  const keyOf = (tree: Tree, version: string): string => `${version} ${licenseKeysDigest(tree)}`;
  return {
    async current(tree, tier) {
      const version = versionOf(tree, tier);
      const key = keyOf(tree, version);
      const known = built.get(key) ?? building.get(key);
      if (known !== undefined) return known;
      const pending = build(tree, tier, version);
      building.set(key, pending);
      const made = await pending.finally(() => building.delete(key));
      built.set(key, made, { size: made.tarball.length });
      return made;
    },
    built: (tree, version) => built.get(keyOf(tree, version)),
  };
}

/** Returns a digest that changes with every revocation of a license or of a license key. */
function licenseKeysDigest({ roles }: Tree): string | undefined {
  const targets = roles.find(({ role }) => role === 'targets')?.targets;
  return targets?.get(FULL_LICENSE_KEYS_TARGET) ?? targets?.get('license-keys.json');
}

/**
 * Returns the package's version. Mirrors keep a version forever, so the version encodes everything that determines the
 * content. It rises with each release, metadata renewal and root, and when a mirror gets a license for a higher tier.
 */
function versionOf({ info, roles, rootVersion }: Tree, tier: TierId): string {
  const timestamp = roles.find(({ role }) => role === 'timestamp')?.version ?? 0;
  return `${info.release}.${timestamp}.${100 * rootVersion + TIERS.indexOf(tier) + 1}`;
}

async function build(tree: Tree, tier: TierId, version: string): Promise<MetadataPackage> {
  const description = `TUF metadata and signature bundles of ${tree.info.vendor}.`;
  const about = { name: METADATA_PACKAGE, version, description, license: 'Apache-2.0' };
  const files = await contentFor(tree, tier);
  files.set('package.json', toUtf8(`${JSON.stringify(about, null, 2)}\n`));
  // These fields are part of the bytes of the versions that mirrors already hold.
  const tarball = packFiles(files, { uid: 0, gid: 0, mtime: new Date(0) });
  const sha512 = sha512Hex(tarball);
  const dist = { integrity: sha512Integrity(sha512), shasum: createHash('sha1').update(tarball).digest('hex') };
  return { version, tier, manifest: { ...about, dist }, tarball, sha512 };
}

/** Collects the public TUF files, and the manifests and bundles that a tier is entitled to. */
async function contentFor(tree: Tree, tier: TierId): Promise<Map<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (let version = 1; version < tree.rootVersion; version++) {
    const path = `tuf/metadata/${version}.root.json`;
    files.set(path, (await readFileOf(tree.directory, path, LIMITS.tufRootBytes)) ?? damaged(path));
  }
  const entitled = new Set(tiersCoveredBy(tier).map((covered) => `tier-${covered}`));
  for (const { role, version, bytes, targets } of tree.roles) {
    files.set(role === 'timestamp' ? 'tuf/metadata/timestamp.json' : `tuf/metadata/${version}.${role}.json`, bytes);
    if (role !== 'targets' && !entitled.has(role)) continue;
    for (const [path, sha512] of targets) {
      const target = await readTarget(tree, path, sha512);
      // The digest prefix is left out, because it is too long for a tar header.
      files.set(`tuf/targets/${path}`, target);
      if (role !== 'targets') addBundles(files, tree, target, path);
    }
  }
  for (const [slug, sha512] of indexesOf(tree))
    if (entitled.has(`tier-${slug}`)) await addReleases(files, tree, slug, sha512);
  for (const file of await successorFilesOf(tree))
    files.set(`tuf/${withShortDigest(file.path)}`, await readReleaseFile(tree, file));
  return files;
}

/** Adds a tier's index, and the manifests, notes and bundles of the releases that a mirror carries. */
async function addReleases(files: Map<string, Uint8Array>, tree: Tree, tier: TierId, index: string): Promise<void> {
  const carry = async (file: ReleaseFile): Promise<Uint8Array> => {
    const bytes = await readReleaseFile(tree, file);
    files.set(`tuf/${withShortDigest(file.path)}`, bytes);
    return bytes;
  };
  const { bytes } = tree.roles.find(({ role }) => role === `tier-${tier}`) ?? damaged(`tier-${tier}.json`);
  const { signed } = JSON.parse(fromUtf8(bytes)) as { readonly signed: JsonObject };
  for (const entry of (await listReleases(tier, index, carry, releaseLinesOfRole(signed))).mirrored) {
    const [manifest, ...notes] = filesOfRelease(tier, entry);
    addBundles(files, tree, await carry(manifest), manifest.path);
    for (const file of notes) await carry(file);
  }
}

async function readTarget(tree: Tree, path: string, sha512: string): Promise<Uint8Array> {
  const cut = path.lastIndexOf('/') + 1;
  const stored = `tuf/targets/${path.slice(0, cut)}${sha512}.${path.slice(cut)}`;
  const bytes = await readFileOf(tree.directory, stored, LIMITS.tufTargetsBytes);
  return bytes !== null && sha512Hex(bytes) === sha512 ? bytes : damaged(stored);
}

function addBundles(files: Map<string, Uint8Array>, tree: Tree, manifest: Uint8Array, source: string): void {
  const { runtime, plugins } = parseTierManifest(manifest, source);
  for (const { name, version, bundle } of [runtime, ...plugins]) {
    if (yankOf(tree.revocations, name, version)?.level === 'quarantine') continue;
    const path = bundlePath(name, version);
    const bytes = tree.bundles.get(path);
    if (bytes === undefined || sha512Hex(bytes) !== bundle.sha512) damaged(path);
    files.set(`bundles/${baseOf(name)}-${version}.sigstore.json`, bytes);
    for (const kind of BUNDLE_KINDS) {
      const additional = tree.bundles.get(bundlePath(name, version, kind));
      if (additional !== undefined)
        files.set(`bundles/${baseOf(name)}-${version}.${bundleExtension(kind)}`, additional);
    }
  }
}

/** An incomplete package is never served, because mirrors would keep it after the tree has been repaired. */
function damaged(path: string): never {
  const message = `Cannot build ${METADATA_PACKAGE}: ${path} is missing or does not match its signed digest.`;
  throw new HyperSyncError(codes.treeFileDamaged, message, { details: { path } });
}
