/** @file Parses the unsigned index files of a registry tree. Each function throws HS-1003, HS-1008 or HS-1103. */
import { LIMITS } from '@hypersync/base';
import { readDocument } from './read-document.ts';
import type { RegistryInfo, AccessTable, TierView, VersionAccess } from './documents.ts';

/** The field of a stored packument that has a digest for each of its earlier pages. The registry does not serve it. */
export const EARLIER_PAGES_FIELD = '_earlierPages';

/** Returns the path in the tree of a package's packument, or of a page with its earlier versions. */
export function packumentPath(name: string, page?: number): string {
  return `packages/${name}/packument${page === undefined ? '' : `-${page}`}.json`;
}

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
  return readDocument('version-access', bytes, source, LIMITS.versionTableBytes);
}

/** Parses a file in `views/`. */
export function parseTierView(bytes: Uint8Array, source: string): TierView {
  return readDocument('tier-view', bytes, source, LIMITS.versionTableBytes);
}
