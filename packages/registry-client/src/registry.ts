import { codes, HyperSyncError, LIMITS, systemRandom, type Random } from '@hypersync/base';
import { createAgents } from './agents.ts';
import { parseAddress } from './address.ts';
import { fetchBytes, hypersyncRegistry, type Connection } from './hypersync-registry.ts';
import { npmClient } from './npm-fetch.ts';
import { npmRegistry, type Unpack } from './npm-registry.ts';
import { realWait, type Wait } from './retry.ts';
import type { Secret } from './secret.ts';
import { createTransport, DEFAULT_TIMEOUTS, type TransferTimeouts } from './transport.ts';

export interface RegistryOptions {
  /** The base URL. Plain HTTP is accepted only for loopback. */
  readonly address: string;
  readonly token: Secret | null;
  /**
   * The kind of server. `hypersync` is a `hyper-registry` server. `npm` is any npm registry, where metadata and bundles
   * come from the `@hypersync/metadata` package. `auto` detects the kind with an extra request.
   */
  readonly kind: 'hypersync' | 'npm' | 'auto';
  /** Additional trusted CA certificates, in PEM format. */
  readonly ca?: string;
  /** The directory in which to save partial downloads, or null to resume only within this process. */
  readonly partials: string | null;
  readonly signal?: AbortSignal;
  /**
   * The environment from which HTTPS_PROXY and NO_PROXY are read.
   * @default process.env
   */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /**
   * For tests: `random` supplies the retry jitter, `wait` sleeps between attempts, and `patience` sets the timeouts.
   */
  readonly random?: Random;
  readonly wait?: Wait;
  readonly patience?: TransferTimeouts;
}

/** The progress of one tarball download, in bytes. */
export interface DownloadProgress {
  readonly name: string;
  readonly received: number;
  readonly total: number;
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
  close(): Promise<void>;
}

/**
 * Opens a client for a registry.
 * @param unpack Extracts a `.tgz`. It is used only for the metadata package on standard npm registries.
 */
export async function openRegistry(options: RegistryOptions, unpack: Unpack): Promise<Registry> {
  const { token, signal, ca, environment = process.env } = options;
  const base = parseAddress(options.address);
  const agents = createAgents({ ca, environment });
  const connection: Connection = {
    base,
    transport: createTransport({ base, token, agents, timeouts: options.patience ?? DEFAULT_TIMEOUTS, signal }),
    retry: { random: options.random ?? systemRandom, wait: options.wait ?? realWait, signal },
    partials: options.partials,
  };
  const kind = options.kind === 'auto' ? await detectKind(connection) : options.kind;
  if (kind === 'hypersync') return hypersyncRegistry(connection);
  return npmRegistry(connection, npmClient({ base, token, signal, ca, environment }), unpack);
}

/** Detects the kind of registry: only a HyperSync registry serves a TUF timestamp at this path. */
async function detectKind(connection: Connection): Promise<'hypersync' | 'npm'> {
  try {
    await fetchBytes(
      connection,
      '-/hypersync/tuf/metadata/timestamp.json',
      LIMITS.tufTimestampBytes,
      'application/json',
    );
    return 'hypersync';
  } catch (error) {
    if (error instanceof HyperSyncError && error.code === codes.registryNotFound) return 'npm';
    connection.transport.close();
    throw error;
  }
}
