import { readDocument } from './read-document.ts';
import type { RegistryInfo, AccessTable, TierView, VersionAccess } from './documents.ts';

export function parseRegistryInfo(bytes: Uint8Array, source: string): RegistryInfo {
  return readDocument('registry-info', bytes, source);
}

export function parseAccessTable(bytes: Uint8Array, source: string): AccessTable {
  return readDocument('access-table', bytes, source);
}

export function parseVersionAccess(bytes: Uint8Array, source: string): VersionAccess {
  return readDocument('version-access', bytes, source);
}

export function parseTierView(bytes: Uint8Array, source: string): TierView {
  return readDocument('tier-view', bytes, source);
}
