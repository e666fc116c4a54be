import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { bytesEqual, sha256Hex, sha512Integrity, toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import type { bundleExtension, Revocation } from '@hypersync/manifest';
import { EARLIER_PAGES_FIELD, packumentPath, tierCovers, TIERS } from '@hypersync/manifest';
import {
  bestVersion,
  compareVersions,
  selectedVersion,
  type CatalogState,
  type PublishedArtifact,
} from './catalog-state.ts';
import { readBounded } from '../durable-files.ts';
import { npmKeyId } from '../evidence.ts';
import type { KeyRecord } from '../keyring.ts';
import { accessOf } from '../releases/access.ts';
import { inOrderOfPublication, versionDigest } from './state-files.ts';
import type { TreeFile } from './tree-transaction.ts';
import type { VendorFacts, Workspace } from '../workspace.ts';

/** Returns a version's file name without extension, such as `x-1.2.3` for `@hypersync/x`. */
export function fileBase(name: string, version: string): string {
  return `${name.split('/').at(-1)}-${version}`;
}

/** Returns the path in the tree of a version's tarball or of one of its bundles. */
export function packagePath(
  name: string,
  version: string,
  extension: 'tgz' | ReturnType<typeof bundleExtension>,
): string {
  return `packages/${name}/-/${fileBase(name, version)}.${extension}`;
}

/** Returns the SHA-1 digest that older npm clients check. */
export function shasumOf(tarball: Uint8Array): string {
  return createHash('sha1').update(tarball).digest('hex');
}

type TarballOf = (artifact: PublishedArtifact) => Uint8Array;

/** A packument keeps at least this many versions. The earlier ones move to pages of this size, which rarely change. */
const VERSIONS_PER_PAGE = 50;

/** Generates the unsigned files: the access tables, npm keys, packuments, tier views and `registry.json`. */
export function npmMetadataFiles(
  state: CatalogState,
  vendor: Workspace,
  keys: readonly KeyRecord[],
  tarballOf: TarballOf,
  onlyPackument?: string,
): readonly TreeFile[] {
  const { packages: firstTiers, versions: exceptions } = accessOf(state);
  const names = Object.keys(state.packages).sort();
  const packuments = (onlyPackument === undefined ? names : [onlyPackument]).flatMap((name) =>
    packumentFiles(state, name, vendor, tarballOf),
  );
  const visible = new Map(names.map((name) => [name, promotedVersions(state, name)]));
  const views = TIERS.map((id) => {
    const packages = Object.fromEntries(
      [...firstTiers]
        .filter(([, tier]) => tierCovers(id, tier))
        .map(([name]) => [
          name,
          visible.get(name)?.filter((version) => tierCovers(id, exceptions[name]?.[version] ?? id)),
        ]),
    );
    return file(`views/${id}.json`, { schemaVersion: 1, kind: 'tier-view', tier: id, packages });
  });
  const info = {
    schemaVersion: 1,
    kind: 'registry',
    vendor: vendor.vendor,
    origin: vendor.registry,
    release: state.release,
  };
  return [
    file('access.json', { schemaVersion: 1, kind: 'access', packages: Object.fromEntries(firstTiers) }),
    file('version-access.json', { schemaVersion: 1, kind: 'version-access', packages: exceptions }),
    file('keys/npm-keys.json', { keys: npmKeys(keys) }),
    ...packuments,
    ...views,
    file('registry.json', info),
  ];
}

/** Returns the recalls of a package, by version. */
function recallsOf({ yanked }: CatalogState, name: string): ReadonlyMap<string, Revocation> {
  return new Map(yanked.filter((recall) => recall.package === name).map((recall) => [recall.version, recall]));
}

/** Lists a package's stable versions in ascending order. The registry applies recalls, so they change no view. */
function promotedVersions({ packages }: CatalogState, name: string): readonly string[] {
  const versions = packages[name] ?? {};
  return Object.keys(versions)
    .filter((version) => versions[version]?.stage === 'stable')
    .sort(compareVersions);
}

/** A part of a package's versions, in the form of a packument. */
interface Page {
  readonly path: string;
  /** The digest of everything that the page is derived from. */
  readonly inputs: string;
  readonly content: () => { readonly name: string; readonly versions: object; readonly time: object };
}

/**
 * Divides a package's versions into pages, oldest first. The last one is for the packument itself. A recalled version
 * appears only at the level `warn`, and is then marked as deprecated.
 */
function pagesOf(state: CatalogState, name: string, vendor: VendorFacts, tarballOf: TarballOf): readonly Page[] {
  const recalls = recallsOf(state, name);
  const all = inOrderOfPublication(state.packages[name]);
  const earlier = Math.max(0, Math.floor(all.length / VERSIONS_PER_PAGE) - 1);
  return Array.from({ length: earlier + 1 }, (_, page) => {
    const artifacts = all.slice(page * VERSIONS_PER_PAGE, page < earlier ? (page + 1) * VERSIONS_PER_PAGE : undefined);
    const inputs = artifacts.map((artifact) => {
      const recall = recalls.size === 0 ? undefined : recalls.get(artifact.entry.version);
      return recall === undefined ? versionDigest(artifact) : [versionDigest(artifact), recall.level, recall.reason];
    });
    const content: Page['content'] = () => {
      const listed = artifacts
        .filter(({ entry }) => isListed(recalls.get(entry.version)))
        .sort((a, b) => compareVersions(a.entry.version, b.entry.version))
        .map((one) => [one.entry.version, versionOf(one, recalls.get(one.entry.version), vendor, tarballOf)]);
      // npm compares these times with a registry key's expiry. Without them, an expired key would stay valid.
      const times = artifacts.map(({ entry, published }) => [entry.version, published]);
      return { name, versions: Object.fromEntries(listed), time: Object.fromEntries(times) };
    };
    const path = packumentPath(name, page < earlier ? page : undefined);
    return { path, inputs: sha256Hex(toUtf8(JSON.stringify([vendor.registry, inputs]))), content };
  });
}

function isListed(recall: Revocation | undefined): boolean {
  return recall === undefined || recall.level === 'warn';
}

/** Generates a package's packument, and those of its earlier pages that the tree lacks. */
function packumentFiles(state: CatalogState, name: string, workspace: Workspace, tarballOf: TarballOf): TreeFile[] {
  const pages = pagesOf(state, name, workspace, tarballOf);
  const earlier = pages.slice(0, -1);
  const { versions, time } = pages.at(-1)?.content() ?? {};
  const recalls = recallsOf(state, name);
  const isShown = ({ entry }: PublishedArtifact): boolean => isListed(recalls.get(entry.version));
  const highest = (isEligible: (artifact: PublishedArtifact) => boolean): PublishedArtifact | null =>
    bestVersion({ ...state, yanked: [] }, name, (artifact) => isEligible(artifact) && isShown(artifact));
  const tags: Record<string, string> = {};
  const [latest, candidate] = [selectedVersion(state, name), highest(({ stage }) => stage === 'candidate')];
  if (latest !== null && isShown(latest)) tags['latest'] = latest.entry.version;
  if (candidate !== null) tags['candidate'] = candidate.entry.version;
  const all = inOrderOfPublication(state.packages[name]);
  const packument = {
    name,
    'dist-tags': tags,
    versions,
    time: { created: all[0]?.published, modified: all.at(-1)?.published, ...time },
    license: highest(() => true)?.manifest['license'] ?? 'Apache-2.0',
    ...(earlier.length > 0 && { [EARLIER_PAGES_FIELD]: earlier.map(({ inputs }) => inputs) }),
  };
  const kept = keptPages(workspace.paths.tree, name, earlier);
  const fresh = earlier.filter((page) => !kept.includes(page)).map((page) => file(page.path, page.content()));
  return [...fresh, file(packumentPath(name), packument)];
}

/** Selects the pages that the tree has already, according to its packument. A damaged packument vouches for none. */
function keptPages(tree: string, name: string, pages: readonly Page[]): readonly Page[] {
  if (pages.length === 0) return [];
  const listing = Buffer.from(readBounded(join(tree, packumentPath(name)), Infinity) ?? []).toString('latin1');
  const listed = new Set(listing.slice(listing.lastIndexOf(`"${EARLIER_PAGES_FIELD}"`)).split('"'));
  return pages.filter(({ path, inputs }) => listed.has(inputs) && pathExists(join(tree, path)));
}

/** Returns the path of a page that a publication would keep, although the state does not lead to its bytes. */
export function findForgedPage(state: CatalogState, workspace: Workspace, tarballOf: TarballOf): string | undefined {
  const { tree } = workspace.paths;
  return Object.keys(state.packages)
    .flatMap((name) => keptPages(tree, name, pagesOf(state, name, workspace, tarballOf).slice(0, -1)))
    .find(({ path, content }) => {
      const present = readBounded(join(tree, path), Infinity);
      return present !== null && !bytesEqual(present, file(path, content()).bytes);
    })?.path;
}

function versionOf(
  artifact: PublishedArtifact,
  recall: Revocation | undefined,
  vendor: VendorFacts,
  tarballOf: TarballOf,
): unknown {
  const { entry, manifest, npmSignature } = artifact;
  return {
    ...manifest,
    _id: `${entry.name}@${entry.version}`,
    ...(recall === undefined ? {} : { deprecated: recall.reason }),
    dist: {
      tarball: `${vendor.registry}/${entry.name}/-/${fileBase(entry.name, entry.version)}.tgz`,
      integrity: sha512Integrity(entry.tarball.sha512),
      shasum: artifact.shasum ?? shasumOf(tarballOf(artifact)),
      fileCount: entry.files.length,
      unpackedSize: entry.files.reduce((sum, { size }) => sum + size, 0),
      signatures: [npmSignature],
    },
  };
}

/** Lists all npm keys that are not revoked, including retired ones, because npm rejects signatures by unknown keys. */
function npmKeys(records: readonly KeyRecord[]): readonly unknown[] {
  return records
    .filter((record) => record.role === 'npm' && record.state !== 'revoked')
    .map(({ spki, retired }) => {
      const keyid = npmKeyId(Buffer.from(spki, 'base64'));
      return { expires: retired, keyid, keytype: 'ecdsa-sha2-nistp256', scheme: 'ecdsa-sha2-nistp256', key: spki };
    });
}

function file(path: string, body: unknown): TreeFile {
  return { path, bytes: toUtf8(JSON.stringify(body)) };
}
