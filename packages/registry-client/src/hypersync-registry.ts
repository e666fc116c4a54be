import { codes, HyperSyncError } from '@hypersync/base';
import { appendPath, checkMetadataPath, checkVersion, splitName } from './address.ts';
import { downloadExactly } from './download.ts';
import type { Registry } from './registry.ts';
import { withRetries, type RetryPolicy } from './retry.ts';
import { memorySink, type Transport } from './transport.ts';

export interface Connection {
  readonly base: URL;
  readonly transport: Transport;
  readonly retry: RetryPolicy;
  readonly partials: string | null;
}

/** Fetches `path` relative to the base URL, with retries. The body may be at most `maxBytes` long. */
export async function fetchBytes(
  connection: Connection,
  path: string,
  maxBytes: number,
  accept: string,
): Promise<Uint8Array> {
  const url = appendPath(connection.base, path);
  return withRetries(connection.retry, async () => {
    const body = memorySink(maxBytes, url);
    await connection.transport.get(url, { accept, sink: body });
    return body.bytes();
  });
}

/** Creates a client for a HyperSync registry, which serves TUF metadata and signature bundles under `/-/hypersync/`. */
export function hypersyncRegistry(connection: Connection): Registry {
  const { base } = connection;
  return {
    address: base.href.replace(/\/$/, ''),
    kind: 'hypersync',
    async metadata(path, maxBytes) {
      try {
        return await fetchBytes(connection, `-/hypersync/tuf/${checkMetadataPath(path)}`, maxBytes, 'application/json');
      } catch (error) {
        if (error instanceof HyperSyncError && error.code === codes.registryNotFound) return null;
        throw error;
      }
    },
    async tarball(wanted, onProgress) {
      const name = splitName(wanted.name);
      const file = `${name.base}-${checkVersion(wanted.version)}.tgz`;
      const url = appendPath(base, `@${name.scope}/${name.base}/-/${file}`);
      return downloadExactly(wanted, { ...connection, url }, (received) =>
        onProgress?.({ name: wanted.name, received, total: wanted.size }),
      );
    },
    async bundle(wanted) {
      const file = `${splitName(wanted.name).base}-${checkVersion(wanted.version)}.sigstore.json`;
      const bytes = await fetchBytes(connection, `-/hypersync/bundles/${file}`, wanted.size, 'application/json');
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
