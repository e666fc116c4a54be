/** @file Builds `install.sh` and the single-file installers that it downloads. */
import { sha256Hex, sha512Hex, toUtf8 } from '@hypersync/base';
import { downloadParts, downloadPath, INSTALL_SCRIPT_TARGET, parseInstallScript } from '@hypersync/manifest';
import { readBucketLocation } from '../bucket/location.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { installScript } from './install-script.ts';
import type { InstallerFiles } from './installer-bundle.ts';
import {
  hasNodeBinary,
  ONE_FILE_PLATFORMS,
  packSelfExtracting,
  requireNode,
  type OneFilePlatform,
} from './self-extracting.ts';

/** The files with which a registry serves `install.sh`. */
export interface Downloads {
  /** The text of the signed file, or null if there is no platform. */
  readonly target: string | null;
  readonly files: readonly TreeFile[];
  /** What the vendor can tell customers who check a download by hand. */
  readonly summary: readonly { readonly platform: string; readonly bytes: number; readonly sha256: string }[];
}

/**
 * Returns the platforms that are already published, so that none is dropped by accident. If `install.sh` is not
 * published, it returns all platforms that can be built.
 */
export function defaultPlatforms({ targets }: CatalogState, source: string): readonly OneFilePlatform[] {
  const listed = targets?.[INSTALL_SCRIPT_TARGET];
  if (listed === undefined) return ONE_FILE_PLATFORMS.filter((platform) => hasNodeBinary(source, platform));
  const { downloads } = parseInstallScript(toUtf8(listed));
  return ONE_FILE_PLATFORMS.filter((platform) => downloads.some((one) => one.platform === platform));
}

/** Packs a single-file installer for each platform, and generates the `install.sh` that downloads them. */
export async function buildDownloads(
  workspace: Workspace,
  installer: InstallerFiles,
  { source, platforms }: { readonly source: string; readonly platforms: readonly OneFilePlatform[] },
): Promise<Downloads> {
  const packed = [];
  for (const platform of ONE_FILE_PLATFORMS.filter((one) => platforms.includes(one))) {
    workspace.onProgress({ step: 'pack', detail: platform });
    const parts = await packSelfExtracting(installer, source, platform);
    const bytes = Buffer.concat(parts);
    const node = requireNode(source, platform).version;
    packed.push({ parts, bytes, download: { platform, sha512: sha512Hex(bytes), size: bytes.length, node } });
  }
  const downloads = packed.map(({ download }) => download);
  const script = installScript(workspace.registry, downloads);
  return {
    target:
      packed.length === 0 ? null : JSON.stringify({ schemaVersion: 1, kind: 'install-script', script, downloads }),
    files: packed.flatMap(({ parts: [head, node], bytes, download }) => {
      // Hosts download from a bucket directly, so it needs the whole file.
      if (readBucketLocation(workspace.directory) !== null) return [{ path: downloadPath(download), bytes }];
      const [headPath, nodePath] = downloadParts(download.platform);
      return [
        { path: nodePath, bytes: node },
        { path: headPath, bytes: head },
      ];
    }),
    summary: packed.map(({ bytes, download: { platform, size } }) => ({
      platform,
      bytes: size,
      sha256: sha256Hex(bytes),
    })),
  };
}
