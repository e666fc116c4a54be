/** @file The sequence number of the published installer. Hosts refuse a lower one than they have accepted. */
import type { CatalogState } from '../tree/catalog-state.ts';

/** The TUF target that describes the published installer. */
export const INSTALLER_LIST = 'installers.json';
/**
 * The TUF target that holds the installer as a gzipped tarball. It is a JSON string in base64, because any registry or
 * mirror serves JSON.
 */
export const INSTALLER_ARCHIVE = 'installer-archive.json';
/** The TUF target that holds the sequence number after a recovery, until an installer is published. */
export const INSTALLER_SEQUENCE = 'installer-sequence.json';

/** Returns the highest number that has been used or skipped. */
export function lastSequence({ targets }: CatalogState): number {
  const text = targets?.[INSTALLER_LIST] ?? targets?.[INSTALLER_SEQUENCE];
  // Only the publisher writes these two targets, and always with a sequence number.
  return text === undefined ? 0 : (JSON.parse(text) as { readonly sequence: number }).sequence;
}

/**
 * Raises the sequence number to at least `minimum`. If no installer is published, the first one continues above that
 * number.
 */
export function withSequence(state: CatalogState, minimum: number): CatalogState {
  const sequence = Math.max(minimum, lastSequence(state));
  const listed = state.targets?.[INSTALLER_LIST];
  const file =
    listed === undefined
      ? { [INSTALLER_SEQUENCE]: JSON.stringify({ schemaVersion: 1, kind: 'installer-sequence', sequence }) }
      : { [INSTALLER_LIST]: JSON.stringify({ ...(JSON.parse(listed) as object), sequence }) };
  return { ...state, targets: { ...state.targets, ...file } };
}
