import { readDocument } from './read-document.ts';
import type { TierId } from './tier.ts';

/** The contents of `registry.json`, the first file that a registry server reads. */
export interface RegistryInfo {
  readonly schemaVersion: 1;
  readonly kind: 'registry';
  readonly vendor: string;
  /** The public URL, without a trailing slash. Every packument's `dist.tarball` starts with it. */
  readonly origin: string;
  /**
   * Increases with every publication, starting from 0. It is written last, so a reader that sees it sees the whole
   * release.
   */
  readonly release: number;
}

/**
 * The contents of `access.json`: the lowest tier that includes each npm package. The server cannot start without it.
 */
export interface AccessTable {
  readonly schemaVersion: 1;
  readonly kind: 'access';
  readonly packages: Readonly<Record<string, TierId>>;
}

/** The contents of `views/<slug>.json`: the versions of each npm package that have been promoted to the tier. */
export interface TierView {
  readonly schemaVersion: 1;
  readonly kind: 'tier-view';
  readonly tier: TierId;
  readonly packages: Readonly<Record<string, readonly string[]>>;
}

export function parseRegistryInfo(bytes: Uint8Array, source: string): RegistryInfo {
  return readDocument('registry-info', bytes, source);
}

export function parseAccessTable(bytes: Uint8Array, source: string): AccessTable {
  return readDocument('access-table', bytes, source);
}

export function parseTierView(bytes: Uint8Array, source: string): TierView {
  return readDocument('tier-view', bytes, source);
}
