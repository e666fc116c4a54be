/** @file Reads the installer that the vendor publishes as two files of the `targets` role. */
import { codes, fromUtf8, HyperSyncError, isSha512Hex, LIMITS, parseJson, sha512Hex } from '@hypersync/base';
import type { TrustedCatalog } from '@hypersync/trust';

/** The contents of `installers.json`. Unknown fields are ignored, so that a later publisher can add some. */
export interface PublishedInstaller {
  /** A number that increases with each installer that the vendor publishes. */
  readonly sequence: number;
  readonly version: string;
  /** The minimum release in the installer's trust anchor. */
  readonly release: number;
  /** The SHA-512 of each file, by name. */
  readonly files: Readonly<Record<string, string>>;
}

const LIST = 'installers.json';
/** A gzipped tarball of the files, in base64, as one JSON string. */
const ARCHIVE = 'installer-archive.json';
const VERSION = /^\d{1,10}\.\d{1,10}\.\d{1,10}(-[\w.-]{1,40})?$/;

/**
 * Fetches and verifies the list. Returns null if the vendor publishes no installer.
 * @throws HS-1634 if it is malformed, or an HS-12xx code.
 */
export async function fetchInstallerList(catalog: TrustedCatalog): Promise<PublishedInstaller | null> {
  const bytes = (await catalog.target?.(LIST, LIMITS.policyBytes)) ?? null;
  if (bytes === null) return null;
  const value = parseJson(bytes, { maxBytes: LIMITS.policyBytes, maxDepth: LIMITS.manifestDepth, source: LIST });
  const { schemaVersion, sequence, version, release, files } = (value ?? {}) as Readonly<Record<string, unknown>>;
  const isValid =
    schemaVersion === 1 &&
    isCounter(sequence) &&
    isCounter(release) &&
    typeof version === 'string' &&
    VERSION.test(version) &&
    isDigests(files);
  if (isValid) return { sequence, version, release, files };
  throw new HyperSyncError(codes.invalidInstallerUpdate, `${LIST} is not a list of installers with schema version 1.`);
}

/**
 * Fetches the installer's files, and checks each against the list.
 * @throws HS-1634 if they differ, HS-1604 for an invalid archive, or an HS-12xx code.
 */
export async function fetchInstallerFiles(
  catalog: TrustedCatalog,
  published: PublishedInstaller,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const bytes = (await catalog.target?.(ARCHIVE, LIMITS.tufTargetsBytes)) ?? null;
  if (bytes === null) throw new HyperSyncError(codes.invalidInstallerUpdate, `The catalog does not list ${ARCHIVE}.`);
  const { unpackTarball } = await import('../sources/unpack.ts');
  const files = unpackTarball(Buffer.from(fromUtf8(bytes).slice(1, -1), 'base64'), ARCHIVE);
  if (hasFiles(published, files)) return files;
  throw new HyperSyncError(codes.invalidInstallerUpdate, `The files in ${ARCHIVE} are not those that ${LIST} lists.`);
}

/** Checks that `files` are exactly those of the published installer. */
export function hasFiles(published: PublishedInstaller, files: ReadonlyMap<string, Uint8Array>): boolean {
  const isListed = ([name, bytes]: readonly [string, Uint8Array]): boolean =>
    published.files[name] === sha512Hex(bytes);
  return Object.keys(published.files).length === files.size && [...files].every(isListed);
}

function isCounter(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

function isDigests(value: unknown): value is Readonly<Record<string, string>> {
  return typeof value === 'object' && value !== null && Object.values(value).every(isSha512Hex);
}
