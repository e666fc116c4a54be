/** @file Parses the unsigned index files of a registry tree. Each function throws HS-1003, HS-1008 or HS-1103. */
import { readDocument } from './read-document.ts';
import type { RegistryInfo, AccessTable, TierView, VersionAccess } from './documents.ts';

/** Parses `registry.json`. */
export function parseRegistryInfo(bytes: Uint8Array, source: string): RegistryInfo {
  return readDocument('registry-info', bytes, source);
}

/** Parses `access.json`. */
export function parseAccessTable(bytes: Uint8Array, source: string): AccessTable {
  return readDocument('access-table', bytes, source);
}

/** Parses `version-access.json`. */
export function parseVersionAccess(bytes: Uint8Array, source: string): VersionAccess {
  return readDocument('version-access', bytes, source);
}

/** Parses a file in `views/`. */
export function parseTierView(bytes: Uint8Array, source: string): TierView {
  return readDocument('tier-view', bytes, source);
}
