import {
  codes,
  hexFromIntegrity,
  HyperSyncError,
  LIMITS,
  sha512Hex,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import { appendPath, checkMetadataPath, checkVersion, splitName } from './address.ts';
import { downloadExactly } from './download.ts';
import { displayUrl } from './failures.ts';
import { checkSize, type Connection } from './hypersync-registry.ts';
import type { NpmClient } from './npm-fetch.ts';
import type { Registry } from './registry.ts';
import { withRetries } from './retry.ts';
import { memorySink } from './transport.ts';

/** Extracts a gzipped tarball in memory, and returns its files by path. */
export type Unpack = (tarball: Uint8Array) => Promise<ReadonlyMap<string, Uint8Array>>;

/**
 * The npm package that carries `tuf/metadata/`, `tuf/targets/` and `bundles/` on a standard npm registry, which has no
 * routes for them.
 */
export const METADATA_PACKAGE = '@hypersync/metadata';

const ABBREVIATED = 'application/vnd.npm.install-v1+json; q=1.0, application/json; q=0.8';

/**
 * Creates a client for a standard npm registry. The registry is untrusted: callers verify TUF metadata by signature,
 * and tarballs and bundles by the digests in the signed manifest.
 */
export function npmRegistry(connection: Connection, client: NpmClient, unpack: Unpack): Registry {
  const { base } = connection;
  const packuments = new Map<string, Promise<JsonObject>>();
  const packument = (name: string): Promise<JsonObject> =>
    memoized(packuments, name, () => readPackument(connection, client, name));
  const carried = new Map<string, Promise<ReadonlyMap<string, Uint8Array>>>();
  const files = (): Promise<ReadonlyMap<string, Uint8Array>> =>
    memoized(carried, METADATA_PACKAGE, async () =>
      readMetadataPackage(connection, await packument(METADATA_PACKAGE), unpack),
    );

  return {
    address: base.href.replace(/\/$/, ''),
    kind: 'npm',
    async metadata(path, maxBytes) {
      const carried = await files();
      const name = `tuf/${checkMetadataPath(path)}`;
      // Targets are stored without their digest prefix, which is too long for a ustar header. The caller checks the
      // digest.
      const bytes = carried.get(name) ?? carried.get(name.replace(/\/[0-9a-f]{128}\.([^/]+)$/, '/$1')) ?? null;
      if (bytes !== null && bytes.length > maxBytes) {
        throw new HyperSyncError(
          codes.limitExceeded,
          `${path} in ${METADATA_PACKAGE} is larger than ${maxBytes} bytes.`,
        );
      }
      return bytes;
    },
    async tarball(wanted, onProgress) {
      const url = tarballAddress(await packument(wanted.name), wanted.name, checkVersion(wanted.version), base);
      return downloadExactly(wanted, { ...connection, url }, (received) =>
        onProgress?.({ name: wanted.name, received, total: wanted.size }),
      );
    },
    async bundle(wanted) {
      const file = `bundles/${splitName(wanted.name).base}-${checkVersion(wanted.version)}.sigstore.json`;
      const bytes = (await files()).get(file);
      if (bytes === undefined)
        throw new HyperSyncError(
          codes.registryNotFound,
          `${METADATA_PACKAGE} on ${base.host} does not contain ${file}.`,
        );
      return checkSize(bytes, wanted.size, file);
    },
    close: async () => connection.transport.close(),
  };
}

/** Memoizes a request, so that concurrent callers share it. Failures are not cached. */
function memoized<T>(cache: Map<string, Promise<T>>, key: string, make: () => Promise<T>): Promise<T> {
  let value = cache.get(key);
  if (value === undefined) {
    value = make();
    cache.set(key, value);
    value.catch(() => cache.delete(key));
  }
  return value;
}

async function readPackument(connection: Connection, client: NpmClient, name: string): Promise<JsonObject> {
  const { scope, base } = splitName(name);
  const url = appendPath(connection.base, `@${scope}%2f${base}`);
  const value = await withRetries(connection.retry, () => client.request({ method: 'GET', url, accept: ABBREVIATED }));
  if (!isObject(value) || value['name'] !== name || !isObject(value['versions'])) {
    throw new HyperSyncError(codes.unexpectedResponse, `${displayUrl(url)} is not the packument of ${name}.`);
  }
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
  const url = tarballAddress(packument, METADATA_PACKAGE, checkVersion(latest), connection.base);
  const tarball = await withRetries(connection.retry, async () => {
    const body = memorySink(LIMITS.tarballBytes, url);
    await connection.transport.get(url, { accept: 'application/octet-stream', sink: body });
    return body.bytes();
  });
  // The packument is unsigned, so this is not a security check. It only gives a clear error for a damaged download.
  const integrity = distOf(packument, METADATA_PACKAGE, latest)['integrity'];
  const sha512 = typeof integrity === 'string' ? hexFromIntegrity(integrity) : null;
  if (sha512 !== null && sha512 !== sha512Hex(tarball)) {
    throw new HyperSyncError(
      codes.downloadDigestMismatch,
      `${displayUrl(url)} does not match the SHA-512 digest in its packument.`,
    );
  }
  const files = await unpack(tarball);
  return new Map([...files].map(([path, bytes]) => [path.replace(/^package\//, ''), bytes]));
}

function distOf(packument: JsonObject, name: string, version: string): JsonObject {
  const versions = packument['versions'] as JsonObject;
  const entry = Object.hasOwn(versions, version) ? versions[version] : undefined;
  if (!isObject(entry)) throw new HyperSyncError(codes.registryNotFound, `The registry has no ${name}@${version}.`);
  const dist = entry['dist'];
  if (!isObject(dist))
    throw new HyperSyncError(codes.unexpectedResponse, `The packument of ${name}@${version} has no "dist" field.`);
  return dist;
}

/** Returns a version's tarball URL, which must be on the registry's own origin (attack N24). */
function tarballAddress(packument: JsonObject, name: string, version: string, base: URL): URL {
  const text = distOf(packument, name, version)['tarball'];
  const url = typeof text === 'string' ? URL.parse(text) : null;
  if (url === null)
    throw new HyperSyncError(codes.unexpectedResponse, `The packument of ${name}@${version} has no tarball URL.`);
  if (url.origin !== base.origin || url.username !== '' || url.password !== '') {
    throw new HyperSyncError(
      codes.foreignTarballHost,
      `The tarball of ${name}@${version} is hosted at ${url.origin} instead of ${base.origin}.`,
    );
  }
  return url;
}

export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
