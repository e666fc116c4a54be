import { codes, LIMITS, type HyperSyncError } from '@hypersync/base';
import { appendPath } from './http/address.ts';
import { createConnection, fetchBytes, type Connection, type ConnectionOptions } from './connection.ts';
import type { DownloadProgress } from './download.ts';
import { hypersyncRegistry } from './hypersync-registry.ts';
import { METADATA_PACKAGE, npmRegistry, readPackument, type Unpack } from './npm-registry.ts';
import { isUnknownPath } from './http/refusals.ts';

export interface RegistryOptions extends ConnectionOptions {
  /**
   * The kind of server. `hypersync` is a `hyper-registry` server. `npm` is any npm registry, where metadata and bundles
   * come from the `@hypersync/metadata` package. `auto` detects the kind with an extra request.
   */
  readonly kind: 'hypersync' | 'npm' | 'auto';
  /** The directory in which to save partial downloads, or null to resume only within this process. */
  readonly partials: string | null;
}

/**
 * A source of unverified metadata and artifacts. Every call has size and time limits, and fails with an HS-14xx code
 * that identifies the cause.
 */
export interface Registry {
  readonly address: string;
  readonly kind: 'hypersync' | 'npm';
  /** Fetches a file of the TUF repository, such as `metadata/timestamp.json`. Returns null if it does not exist. */
  metadata(path: string, maxBytes: number): Promise<Uint8Array | null>;
  /** Downloads a tarball, resuming if necessary. Throws HS-1408 unless it has the given size and digest. */
  tarball(
    wanted: { name: string; version: string; size: number; sha512: string },
    onProgress?: (progress: DownloadProgress) => void,
  ): Promise<Uint8Array>;
  bundle(wanted: { name: string; version: string; size: number }): Promise<Uint8Array>;
  /** Fetches one of a package's additional bundles. Returns null if it does not exist. */
  additionalBundle?(wanted: {
    name: string;
    version: string;
    kind: 'ml-dsa' | 'witnessed';
  }): Promise<Uint8Array | null>;
  close(): Promise<void>;
}

/**
 * Opens a client for a registry.
 * @param unpack Extracts a `.tgz`. It is used only for the metadata package on standard npm registries.
 */
export async function openRegistry(options: RegistryOptions, unpack: Unpack): Promise<Registry> {
  const connection = createConnection(options);
  try {
    const kind = options.kind === 'auto' ? await detectKind(connection) : options.kind;
    return kind === 'hypersync'
      ? hypersyncRegistry(connection, options.partials)
      : npmRegistry(connection, options.partials, unpack);
  } catch (error) {
    connection.transport.close();
    throw error;
  }
}

/** Detects the kind of registry: only a HyperSync registry serves a TUF timestamp at this path. */
async function detectKind(connection: Connection): Promise<'hypersync' | 'npm'> {
  const timestamp = appendPath(connection.base, '-/hypersync/tuf/metadata/timestamp.json');
  try {
    await fetchBytes(connection, timestamp, LIMITS.tufTimestampBytes);
    return 'hypersync';
  } catch (error) {
    if (!isUnknownPath(error)) throw error;
    // A refusal other than 404 may come from a firewall. If so, it also refuses this request, which reports it.
    if ((error as HyperSyncError).code !== codes.registryNotFound) await readPackument(connection, METADATA_PACKAGE);
    return 'npm';
  }
}
