import { createHash } from 'node:crypto';
import { sha512Integrity, toUtf8 } from '@hypersync/base';
import type { bundleExtension } from '@hypersync/manifest';
import { tierCovers, TIERS } from '@hypersync/manifest';
import {
  compareVersions,
  selectedVersion,
  versionsOf,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from './catalog-state.ts';
import { npmKeyId } from '../evidence.ts';
import type { KeyRecord } from '../keyring.ts';
import { accessOf } from '../releases/access.ts';
import type { TreeFile } from './tree-transaction.ts';
import type { VendorFacts } from '../workspace.ts';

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

/** Generates the unsigned files: the access tables, npm keys, packuments, tier views and `registry.json`. */
export function npmMetadataFiles(
  state: CatalogState,
  vendor: VendorFacts,
  keys: readonly KeyRecord[],
  tarballOf: (artifact: PublishedArtifact) => Uint8Array,
): readonly TreeFile[] {
  const { packages: firstTiers, versions: exceptions } = accessOf(state);
  const packuments: TreeFile[] = [];
  for (const name of Object.keys(state.packages).sort()) {
    const artifacts = Object.values(state.packages[name] ?? {});
    const listed = artifacts.filter((artifact) => isListed(state, artifact));
    packuments.push(file(`packages/${name}/packument.json`, packument(state, name, listed, vendor, tarballOf)));
  }
  const views = TIERS.map((id) => {
    const packages = Object.fromEntries(
      [...firstTiers]
        .filter(([, tier]) => tierCovers(id, tier))
        .map(([name]) => [
          name,
          visibleVersions(state, name).filter((version) => tierCovers(id, exceptions[name]?.[version] ?? id)),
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

/** Lists a package's stable versions that are not yanked, in ascending order. */
function visibleVersions(state: CatalogState, name: string): readonly string[] {
  return Object.values(state.packages[name] ?? {})
    .filter(({ entry, stage }) => stage === 'stable' && !isYanked(state, name, entry.version))
    .map(({ entry }) => entry.version)
    .sort(compareVersions);
}

/**
 * Checks whether a version appears in the packument. A yanked version appears only at the level `warn`, and is then
 * marked as deprecated.
 */
function isListed(state: CatalogState, artifact: PublishedArtifact): boolean {
  const yank = state.yanked.find(
    (entry) => entry.package === artifact.entry.name && entry.version === artifact.entry.version,
  );
  return yank === undefined || yank.level === 'warn';
}

function packument(
  state: CatalogState,
  name: string,
  artifacts: readonly PublishedArtifact[],
  vendor: VendorFacts,
  tarballOf: (artifact: PublishedArtifact) => Uint8Array,
): unknown {
  const sorted = [...artifacts].sort((a, b) => compareVersions(a.entry.version, b.entry.version));
  const tags: Record<string, string> = {};
  const latest = selectedVersion(state, name);
  const candidate = sorted.findLast((artifact) => artifact.stage === 'candidate');
  if (latest !== null && artifacts.includes(latest)) tags['latest'] = latest.entry.version;
  if (candidate !== undefined) tags['candidate'] = candidate.entry.version;
  const times = versionsOf(state, name).map(({ entry, published }) => [entry.version, published] as const);
  const moments = times.map(([, time]) => time).sort();
  return {
    name,
    'dist-tags': tags,
    versions: Object.fromEntries(
      sorted.map((artifact) => [artifact.entry.version, versionOf(state, artifact, vendor, tarballOf)]),
    ),
    // npm compares these times with a registry key's expiry. Without them, an expired key would stay valid.
    time: { created: moments[0], modified: moments.at(-1), ...Object.fromEntries(times) },
    license: sorted.at(-1)?.manifest['license'] ?? 'Apache-2.0',
  };
}

function versionOf(
  state: CatalogState,
  artifact: PublishedArtifact,
  vendor: VendorFacts,
  tarballOf: (artifact: PublishedArtifact) => Uint8Array,
): unknown {
  const { entry, manifest, npmSignature } = artifact;
  const yank = state.yanked.find(
    (candidate) => candidate.package === entry.name && candidate.version === entry.version,
  );
  return {
    ...manifest,
    _id: `${entry.name}@${entry.version}`,
    ...(yank?.level === 'warn' ? { deprecated: yank.reason } : {}),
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
