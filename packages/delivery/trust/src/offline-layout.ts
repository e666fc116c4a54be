/** @file The files of an offline bundle. The publisher and the installer both write bundles. */
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { BUNDLE_KINDS, bundleExtension, withShortDigest, type BundleKind, type TierId } from '@hypersync/manifest';
import type { AdditionalBundles } from './additional-bundles.ts';

interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

/** The path of each file in a bundle, below `package/`. */
export const OFFLINE_PATHS = {
  /** The bundle's description of itself. It is unsigned and is used only in messages. */
  label: 'offline.json',
  /** Drops the digest prefix of a TUF target, which is too long for a ustar header. The reader checks the digest. */
  metadata: (path: string): string => `tuf/${path.replace(/\/[0-9a-f]{128}\.([^/]+)$/, '/$1')}`,
  /** The file of an earlier release keeps a part of its digest. Released installers do not look for it. */
  earlier: (path: string): string => `tuf/${withShortDigest(path)}`,
  tarball: (entry: PackageVersion): string => `tarballs/${fileBase(entry)}.tgz`,
  signatures: (entry: PackageVersion, kind?: BundleKind): string =>
    `bundles/${fileBase(entry)}.${bundleExtension(kind)}`,
} as const;

/** What a registry would serve for one release of a tier. It includes no license. */
export interface OfflineContents {
  readonly tier: TierId;
  readonly release: number;
  /** The TUF files, by their path in the repository. */
  readonly metadata: ReadonlyMap<string, Uint8Array>;
  /** The TUF files of earlier releases. A file that `metadata` also has is ignored. */
  readonly earlier?: ReadonlyMap<string, Uint8Array>;
  readonly artifacts: readonly {
    readonly entry: PackageVersion;
    readonly tarball: Uint8Array;
    readonly bundle: Uint8Array;
    readonly additionalBundles?: AdditionalBundles;
  }[];
}

/** Returns the files of a bundle by path. */
export function offlineFiles({
  tier,
  release,
  metadata,
  earlier,
  artifacts,
}: OfflineContents): ReadonlyMap<string, Uint8Array> {
  const label = { schemaVersion: 1, kind: 'offline-bundle', tier, release };
  const files = new Map<string, Uint8Array>([[OFFLINE_PATHS.label, toUtf8(`${JSON.stringify(label)}\n`)]]);
  for (const [path, bytes] of metadata) files.set(OFFLINE_PATHS.metadata(path), bytes);
  for (const [path, bytes] of earlier ?? []) if (!metadata.has(path)) files.set(OFFLINE_PATHS.earlier(path), bytes);
  for (const { entry, tarball, bundle, additionalBundles } of artifacts) {
    files.set(OFFLINE_PATHS.tarball(entry), tarball);
    files.set(OFFLINE_PATHS.signatures(entry), bundle);
    for (const kind of BUNDLE_KINDS) {
      const additional = additionalBundles?.[kind];
      if (additional !== undefined) files.set(OFFLINE_PATHS.signatures(entry, kind), additional);
    }
  }
  return files;
}

/** Throws HS-1615 if a packed bundle is larger than installers accept. */
export function checkOfflineSize(packed: Uint8Array): void {
  if (packed.length <= LIMITS.tarballBytes) return;
  throw new HyperSyncError(
    codes.invalidOfflineBundle,
    `The bundle is ${packed.length} bytes long, but installers accept at most ${LIMITS.tarballBytes}.`,
  );
}

function fileBase({ name, version }: PackageVersion): string {
  return `${name.slice(name.indexOf('/') + 1)}-${version}`;
}
