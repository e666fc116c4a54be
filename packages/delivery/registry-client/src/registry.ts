import { codes, LIMITS, type HyperSyncError } from '@hypersync/base';
import { appendPath } from './http/address.ts';
import { createConnection, fetchBytes, type Connection, type ConnectionOptions } from './connection.ts';
import { hypersyncRegistry } from './hypersync-registry.ts';
import { METADATA_PACKAGE, npmRegistry, readPackument, type Unpack } from './npm-registry.ts';
import { isUnknownPath } from './http/refusals.ts';
import type { Registry } from './registry-interface.ts';

/** The options of {@link openRegistry}. */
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
 * Opens a client for a registry.
 * @param unpack Extracts a `.tgz`. It is used only on standard npm registries, for packages that carry signed files.
 */
export async function openRegistry(options: RegistryOptions, unpack: Unpack): Promise<Registry> {
  const connection = createConnection(options);
  try {
    const given = connection.scope === null ? options.kind : 'npm';
    const kind = given === 'auto' ? await detectKind(connection) : given;
    return kind === 'hypersync'
      ? hypersyncRegistry(connection, options.partials)
      : npmRegistry(connection, options.partials, unpack);
  } catch (error) {
    connection.transport.close();
    throw error;
  }
}

/** Fetches the TUF timestamp that a HyperSync registry serves. The caller must verify it. */
export async function fetchTimestamp(options: ConnectionOptions): Promise<Uint8Array> {
  const connection = createConnection(options);
  try {
    return await readTimestamp(connection);
  } finally {
    connection.transport.close();
  }
}

function readTimestamp(connection: Connection): Promise<Uint8Array> {
  const url = appendPath(connection.base, '-/hypersync/tuf/metadata/timestamp.json');
  return fetchBytes(connection, url, LIMITS.tufTimestampBytes);
}

/** Detects the kind of registry: only a HyperSync registry serves a TUF timestamp at this path. */
async function detectKind(connection: Connection): Promise<'hypersync' | 'npm'> {
  try {
    await readTimestamp(connection);
    return 'hypersync';
  } catch (error) {
    if (!isUnknownPath(error)) throw error;
    // A refusal other than 404 may come from a firewall. A firewall also refuses the packument, and that request then
    // throws the right error.
    if ((error as HyperSyncError).code !== codes.registryNotFound) await readPackument(connection, METADATA_PACKAGE);
    return 'npm';
  }
}
