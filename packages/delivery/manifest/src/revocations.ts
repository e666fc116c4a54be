import { readInstallationDocument } from './read-installation-document.ts';

/**
 * The severity of a yank.
 * - `hidden`: new plans do not select the version.
 * - `warn`: as `hidden`, and hosts that have the version get a warning.
 * - `block`: the version cannot be newly installed, but existing lock files still work.
 * - `quarantine`: the version is neither served nor loaded.
 */
export type YankLevel = 'hidden' | 'warn' | 'block' | 'quarantine';

/** The yank of one package version. */
export interface Revocation {
  readonly package: string;
  readonly version: string;
  readonly level: YankLevel;
  readonly reason: string;
  /** A version to use instead, or null. */
  readonly replacement: string | null;
  readonly at: string;
}

/** The contents of `revocations.json`: all yanked versions. */
export interface RevocationList {
  readonly schemaVersion: 1;
  readonly kind: 'revocations';
  readonly yanked: readonly Revocation[];
}

/** Parses and validates `revocations.json`. */
export function parseRevocationList(bytes: Uint8Array, source: string): RevocationList {
  return readInstallationDocument('revocations', bytes, source) as RevocationList;
}

/** Returns the yank of a package version, or null if it is not yanked. */
export function yankOf(list: RevocationList, name: string, version: string): Revocation | null {
  return list.yanked.find((entry) => entry.package === name && entry.version === version) ?? null;
}
