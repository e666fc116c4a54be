import type { DownloadProgress } from './download.ts';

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
  /** Posts a host's report. Only a HyperSync registry has this method. */
  sendReport?(report: Uint8Array): Promise<void>;
  close(): Promise<void>;
}
