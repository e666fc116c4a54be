/** @file Tells whether a new host can start with the registry's `install.sh`. */
import { join } from 'node:path';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import {
  downloadParts,
  downloadPath,
  INSTALL_SCRIPT_TARGET,
  parseInstallScript,
  type InstallerDownload,
} from '@hypersync/manifest';
import { readBucketLocation } from '../bucket/location.ts';
import { readBounded } from '../durable-files.ts';
import type { RoleExpiry } from '../expiry.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { vendorLine } from './install-script.ts';
import { INSTALLER_LIST } from './sequence.ts';

/** Whether and for which platforms `install.sh` works. */
export interface InstallScriptStatus {
  /** The platforms for which the script is published. */
  readonly platforms: readonly string[];
  /** Why the script would fail on a new host, with the command that fixes it. Null if the script works. */
  readonly problem: string | null;
}

const PUBLISH = 'hyper-publish installer publish';

/** Checks the published script, its downloads and the expiry of the metadata. It sends no request. */
export function installScriptStatus(
  workspace: Workspace,
  { release, targets = {} }: CatalogState,
  expiries: readonly RoleExpiry[],
): InstallScriptStatus {
  const listed = targets[INSTALL_SCRIPT_TARGET];
  if (listed === undefined) {
    const problem =
      targets[INSTALLER_LIST] === undefined
        ? `The registry serves no install.sh, because no installer is published. ${release === 0 ? 'After the first release, run' : 'Run'}: ${PUBLISH}`
        : `The registry serves no install.sh, because the installer is published for no platform. Run: ${PUBLISH} --platforms linux-x64`;
    return { platforms: [], problem };
  }
  const { script, downloads } = parseInstallScript(toUtf8(listed));
  const platforms = downloads.map(({ platform }) => platform);
  const failing = (cause: string, command: string): InstallScriptStatus => ({
    platforms,
    problem: `install.sh fails on new hosts, because ${cause}. Run: ${command}`,
  });
  const damaged = downloads.find((download) => !isIntact(workspace, download));
  if (damaged !== undefined) return failing(`the installer for ${damaged.platform} is missing or damaged`, PUBLISH);
  if (!script.includes(vendorLine(workspace.registry)))
    return failing(`it names another registry than ${workspace.registry}`, PUBLISH);
  const expired = expiries.find(({ state }) => state === 'expired');
  if (expired !== undefined)
    return failing(`the ${expired.role} metadata has expired`, 'hyper-publish publish --renew');
  return { platforms, problem: null };
}

function isIntact({ directory, paths }: Workspace, download: InstallerDownload): boolean {
  const read = (path: string): Uint8Array | null => readBounded(join(paths.tree, path), Number.MAX_SAFE_INTEGER);
  const parts = downloadParts(download.platform).flatMap((path) => read(path) ?? []);
  const bytes = parts.length > 0 ? Buffer.concat(parts) : read(downloadPath(download));
  // Hosts download from the bucket, whose working copy need not have the file.
  return bytes === null ? readBucketLocation(directory) !== null : sha512Hex(bytes) === download.sha512;
}
