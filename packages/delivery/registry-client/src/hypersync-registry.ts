import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { REPORTS_PATH } from '@hypersync/base/host-report';
import { appendPath, checkMetadataPath, checkVersion, splitName } from './http/address.ts';
import { fetchBytes, postJson, type Connection } from './connection.ts';
import { downloadExactly } from './download.ts';
import type { Registry } from './registry-interface.ts';

/** Creates a client for a HyperSync registry, which serves TUF metadata and signature bundles under `/-/hypersync/`. */
export function hypersyncRegistry(connection: Connection, partials: string | null): Registry {
  const { base } = connection;
  const fetchIfPresent = async (path: string, maxBytes: number): Promise<Uint8Array | null> => {
    try {
      return await fetchBytes(connection, appendPath(base, `-/hypersync/${path}`), maxBytes);
    } catch (error) {
      if (error instanceof HyperSyncError && error.code === codes.registryNotFound) return null;
      throw error;
    }
  };
  return {
    address: base.href.replace(/\/$/, ''),
    kind: 'hypersync',
    metadata: async (path, maxBytes) => fetchIfPresent(`tuf/${checkMetadataPath(path)}`, maxBytes),
    async tarball(wanted, onProgress) {
      const name = splitName(wanted.name);
      const file = `${name.base}-${checkVersion(wanted.version)}.tgz`;
      const url = appendPath(base, `@${name.scope}/${name.base}/-/${file}`);
      return downloadExactly(connection, wanted, { url, partials }, onProgress);
    },
    async bundle(wanted) {
      const file = bundleFile(wanted);
      const bytes = await fetchBytes(connection, appendPath(base, `-/hypersync/bundles/${file}`), wanted.size);
      return checkSize(bytes, wanted.size, file);
    },
    additionalBundle: async (wanted) => fetchIfPresent(`bundles/${bundleFile(wanted)}`, LIMITS.bundleBytes),
    sendReport: (report) => postJson(connection, appendPath(base, REPORTS_PATH), report),
    close: async () => connection.transport.close(),
  };
}

/** Returns the file name of a package's main bundle, or of its additional bundle of the given kind. */
export function bundleFile({ name, version, kind }: { name: string; version: string; kind?: string }): string {
  const infix = kind === undefined ? '' : `.${kind}`;
  return `${splitName(name).base}-${checkVersion(version)}${infix}.sigstore.json`;
}

/** Rejects a signature bundle of the wrong size early. Its digest is checked during verification. */
export function checkSize(bytes: Uint8Array, size: number, what: string): Uint8Array {
  if (bytes.length === size) return bytes;
  throw new HyperSyncError(codes.downloadDigestMismatch, `${what} has ${bytes.length} bytes instead of ${size}.`);
}
