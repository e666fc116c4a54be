import {
  INSTALL_SCRIPT_TARGET,
  MAX_INSTALL_SCRIPT_BYTES,
  parseInstallScript,
  type InstallScript,
} from '@hypersync/manifest';
import type { TrustedCatalog } from '@hypersync/trust';

/**
 * Reads and verifies `install.sh` and the list of its downloads. Returns null if the vendor publishes none.
 * @throws If the file is missing or does not match its signature.
 */
export async function readInstallScript(catalog: TrustedCatalog): Promise<InstallScript | null> {
  const bytes = (await catalog.target?.(INSTALL_SCRIPT_TARGET, MAX_INSTALL_SCRIPT_BYTES)) ?? null;
  return bytes === null ? null : parseInstallScript(bytes);
}
