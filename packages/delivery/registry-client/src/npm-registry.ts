import { codes, HyperSyncError, sha512Hex, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { checkMetadataPath, checkVersion, nameInScope } from './http/address.ts';
import type { Connection } from './connection.ts';
import { downloadExactly, downloadUnsigned } from './download.ts';
import { displayUrl } from './http/failures.ts';
import { bundleFile, checkSize } from './hypersync-registry.ts';
import { compareWithDist, distOf, fetchPackument, notPackument, packumentUrl, tarballUrl } from './packument.ts';
import type { Registry } from './registry-interface.ts';
import { isGzip } from './http/response.ts';
import { digestMismatch } from './http/resumable-body.ts';

/** Extracts a gzipped tarball in memory, and returns its files by path. */
export type Unpack = (tarball: Uint8Array) => Promise<ReadonlyMap<string, Uint8Array>>;

/**
 * The npm package that carries `tuf/metadata/`, `tuf/targets/` and `bundles/` on a standard npm registry, which has no
 * routes for them.
 */
export const METADATA_PACKAGE = '@hypersync/metadata';

/**
 * The file in which a renamed package carries the signed tarball. Registries compare a package's name with the
 * package.json in its tarball, and changing that file would break the signatures.
 */
export const SIGNED_TARBALL = 'signed.tgz';

const ABBREVIATED = 'application/vnd.npm.install-v1+json; q=1.0, application/json; q=0.8, */*; q=0.1';
const DIGEST = /\/([0-9a-f]{32})[0-9a-f]{96}\.([^/]+)$/;
const TIER_MANIFEST = /^targets\/([a-z-]+)\/[0-9a-f]{128}\.manifest\.json$/;
const MIRROR_HINT = `If this is a mirror, check that it forwards the @hypersync scope to the vendor's registry with a current license for this tier, and that its cache is fresh. Nexus keeps metadata for 24 hours by default.`;

/**
 * Creates a client for a standard npm registry. The registry is untrusted: callers verify TUF metadata by signature,
 * and tarballs and bundles by the digests in the signed manifest.
 */
export function npmRegistry(connection: Connection, partials: string | null, unpack: Unpack): Registry {
  const { base, scope } = connection;
  const packuments = new Map<string, Promise<JsonObject>>();
  const packument = (name: string): Promise<JsonObject> =>
    memoized(packuments, name, () => readPackument(connection, nameInScope(name, scope)));
  const carried = new Map<string, Promise<ReadonlyMap<string, Uint8Array>>>();
  const files = (): Promise<ReadonlyMap<string, Uint8Array>> =>
    memoized(carried, METADATA_PACKAGE, async () =>
      readMetadataPackage(connection, await packument(METADATA_PACKAGE), unpack),
    );

  return {
    address: `${base.href.replace(/\/$/, '')}${scope === null ? '' : `/@${scope}`}`,
    kind: 'npm',
    async metadata(path, maxBytes) {
      const carried = await files();
      const name = `tuf/${checkMetadataPath(path)}`;
      // A whole digest is too long for a ustar header. The package therefore names the files of releases by a shortened
      // digest, and other targets without a digest. The caller checks the full digest.
      const names = [name, name.replace(DIGEST, '/$1.$2'), name.replace(DIGEST, '/$2')];
      const bytes = names.map((one) => carried.get(one)).find((found) => found !== undefined) ?? null;
      const tier = bytes === null ? TIER_MANIFEST.exec(path)?.[1] : undefined;
      if (tier !== undefined)
        throw new HyperSyncError(
          codes.registryNotFound,
          `${METADATA_PACKAGE} on ${base.host} has no manifest for the tier ${tier}.`,
          {
            hint: `This mirror holds only lower tiers. Ask the vendor for the address of this tier. If the mirror is your own proxy, give it a license for the tier, and clear its cache.`,
          },
        );
      if (bytes !== null && bytes.length > maxBytes) {
        throw new HyperSyncError(
          codes.limitExceeded,
          `${path} in ${METADATA_PACKAGE} is larger than ${maxBytes} bytes.`,
        );
      }
      return bytes;
    },
    async tarball(wanted, onProgress) {
      const location = locate(await packument(wanted.name), wanted.name, checkVersion(wanted.version), base);
      if (scope === null) return downloadExactly(connection, wanted, { url: location.url, partials }, onProgress);
      const bytes = (await downloadFiles(connection, location, unpack)).get(SIGNED_TARBALL);
      if (bytes === undefined || sha512Hex(bytes) !== wanted.sha512)
        throw digestMismatch(location.url, `its ${SIGNED_TARBALL} is missing or has another SHA-512`);
      onProgress?.({ name: wanted.name, received: bytes.length, total: bytes.length });
      return bytes;
    },
    async bundle(wanted) {
      const file = `bundles/${bundleFile(wanted)}`;
      const bytes = (await files()).get(file);
      if (bytes === undefined) throw missing(`${METADATA_PACKAGE} on ${base.host} does not contain ${file}.`);
      return checkSize(bytes, wanted.size, file);
    },
    additionalBundle: async (wanted) => (await files()).get(`bundles/${bundleFile(wanted)}`) ?? null,
    close: async () => connection.transport.close(),
  };
}

/** Memoizes a request, so that concurrent callers share it. Failures are not cached. */
function memoized<T>(cache: Map<string, Promise<T>>, key: string, make: () => Promise<T>): Promise<T> {
  let value = cache.get(key);
  if (value === undefined) {
    value = make();
    cache.set(key, value);
    // The callers receive the error through the returned promise.
    value.catch(() => cache.delete(key));
  }
  return value;
}

/** Fetches a package's abbreviated packument, and checks that it describes that package. */
export async function readPackument(connection: Connection, name: string): Promise<JsonObject> {
  const value = await fetchPackument(connection, name, ABBREVIATED).catch((error: unknown) => {
    const absent = error instanceof HyperSyncError && error.code === codes.registryNotFound;
    throw absent ? missing(error.message, error.details) : error;
  });
  if (value['name'] !== name || !isObject(value['versions']))
    throw notPackument(packumentUrl(connection.base, name), name);
  return value;
}

async function readMetadataPackage(
  connection: Connection,
  packument: JsonObject,
  unpack: Unpack,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const tags = packument['dist-tags'];
  const latest = isObject(tags) ? tags['latest'] : undefined;
  if (typeof latest !== 'string')
    throw new HyperSyncError(codes.unexpectedResponse, `${METADATA_PACKAGE} has no version tagged latest.`);
  return downloadFiles(connection, locate(packument, METADATA_PACKAGE, checkVersion(latest), connection.base), unpack);
}

/** Downloads and unpacks a package that is not signed itself. */
async function downloadFiles(
  connection: Connection,
  { dist, url }: Location,
  unpack: Unpack,
): Promise<ReadonlyMap<string, Uint8Array>> {
  // The packument is unsigned, so this is not a security check. It only gives a clear error for a damaged download.
  const tarball = await downloadUnsigned(connection, url, (bytes) => {
    const comparison = compareWithDist(dist, bytes);
    return comparison === 'no-digest' ? isGzip(bytes) : comparison === 'same';
  });
  if (tarball === null) {
    throw new HyperSyncError(
      codes.downloadDigestMismatch,
      `${displayUrl(url)} is not the tarball that its packument describes.`,
    );
  }
  const files = await unpack(tarball);
  return new Map([...files].map(([path, bytes]) => [path.replace(/^package\//, ''), bytes]));
}

interface Location {
  readonly dist: JsonObject;
  readonly url: URL;
}

function locate(packument: JsonObject, name: string, version: string, base: URL): Location {
  const dist = distOf(packument, version);
  if (dist === null) throw missing(`The registry has no ${name}@${version}.`);
  return { dist, url: tarballUrl(dist, `${name}@${version}`, base) };
}

function missing(message: string, details: HyperSyncError['details'] = {}): HyperSyncError {
  return new HyperSyncError(codes.registryNotFound, message, { hint: MIRROR_HINT, details });
}
