import { codes, HyperSyncError } from '@hypersync/base';
import { appendPath, checkMetadataPath, checkVersion, splitName } from './address.ts';
import { fetchBytes, type Connection } from './connection.ts';
import { downloadExactly } from './download.ts';
import type { Registry } from './registry.ts';

/** Creates a client for a HyperSync registry, which serves TUF metadata and signature bundles under `/-/hypersync/`. */
export function hypersyncRegistry(connection: Connection, partials: string | null): Registry {
  const { base } = connection;
  return {
    address: base.href.replace(/\/$/, ''),
    kind: 'hypersync',
    async metadata(path, maxBytes) {
      try {
        return await fetchBytes(connection, appendPath(base, `-/hypersync/tuf/${checkMetadataPath(path)}`), maxBytes);
      } catch (error) {
        if (error instanceof HyperSyncError && error.code === codes.registryNotFound) return null;
        throw error;
      }
    },
    async tarball(wanted, onProgress) {
      const name = splitName(wanted.name);
      const file = `${name.base}-${checkVersion(wanted.version)}.tgz`;
      const url = appendPath(base, `@${name.scope}/${name.base}/-/${file}`);
      return downloadExactly(connection, wanted, { url, partials }, onProgress);
    },
    async bundle(wanted) {
      const file = `${splitName(wanted.name).base}-${checkVersion(wanted.version)}.sigstore.json`;
      const bytes = await fetchBytes(connection, appendPath(base, `-/hypersync/bundles/${file}`), wanted.size);
      return checkSize(bytes, wanted.size, file);
    },
    close: async () => connection.transport.close(),
  };
}

/** Rejects a signature bundle of the wrong size early. Its digest is checked during verification. */
export function checkSize(bytes: Uint8Array, size: number, what: string): Uint8Array {
  if (bytes.length === size) return bytes;
  throw new HyperSyncError(codes.downloadDigestMismatch, `${what} has ${bytes.length} bytes instead of ${size}.`);
}
