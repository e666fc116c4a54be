/** @file The sequence number of the published installer. Hosts refuse a lower one than they have accepted. */
import type { CatalogState } from '../tree/catalog-state.ts';

export const INSTALLER_LIST = 'installers.json';
/** A gzipped tarball of the installer, in base64, as one JSON string, which any registry or mirror serves. */
export const INSTALLER_ARCHIVE = 'installer-archive.json';
/** Holds the number from a recovery until an installer is published. As a target, it is signed and in the tree. */
export const INSTALLER_SEQUENCE = 'installer-sequence.json';

/** Returns the highest number that has been used or skipped. */
export function lastSequence({ targets }: CatalogState): number {
  const text = targets?.[INSTALLER_LIST] ?? targets?.[INSTALLER_SEQUENCE];
  return text === undefined ? 0 : (JSON.parse(text) as { readonly sequence: number }).sequence;
}

/** Gives the published installer a higher number. If there is none, the first one continues above that number. */
export function withSequence(state: CatalogState, minimum: number): CatalogState {
  const sequence = Math.max(minimum, lastSequence(state));
  const listed = state.targets?.[INSTALLER_LIST];
  const file =
    listed === undefined
      ? { [INSTALLER_SEQUENCE]: JSON.stringify({ schemaVersion: 1, kind: 'installer-sequence', sequence }) }
      : { [INSTALLER_LIST]: JSON.stringify({ ...(JSON.parse(listed) as object), sequence }) };
  return { ...state, targets: { ...state.targets, ...file } };
}
