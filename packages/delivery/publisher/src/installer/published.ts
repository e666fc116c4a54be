import { toUtf8 } from '@hypersync/base';
import { INSTALL_SCRIPT_TARGET, parseInstallScript } from '@hypersync/manifest';
import type { CatalogState } from '../tree/catalog-state.ts';
import { INSTALLER_ARCHIVE } from './sequence.ts';

/** The installer that the registry serves. */
export interface PublishedInstaller {
  readonly tarball: Uint8Array;
  /** The Node.js in each single-file installer. A publisher before 0.6.0 did not record its version. */
  readonly nodes: readonly { readonly platform: string; readonly version: string | null }[];
}

/** Reads the published installer, or returns null if there is none. */
export function publishedInstaller({ targets }: CatalogState): PublishedInstaller | null {
  const [archive, script] = [targets?.[INSTALLER_ARCHIVE], targets?.[INSTALL_SCRIPT_TARGET]];
  if (archive === undefined) return null;
  const downloads = script === undefined ? [] : parseInstallScript(toUtf8(script)).downloads;
  return {
    tarball: Buffer.from(String(JSON.parse(archive)), 'base64'),
    nodes: downloads.map(({ platform, node }) => ({ platform, version: node ?? null })),
  };
}
