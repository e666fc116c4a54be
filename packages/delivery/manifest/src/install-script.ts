/** @file The signed file that holds a registry's `install.sh`, and lists the single-file installers that it fetches. */
import { codes, HyperSyncError, isSha512Hex } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';

/** The name of the TUF target that holds an {@link InstallScript}. */
export const INSTALL_SCRIPT_TARGET = 'install-script.json';
export const MAX_INSTALL_SCRIPT_BYTES = 64 * 1024;

/** The line of the script that a mirror replaces, so that the script downloads from the mirror's own address. */
export const MIRROR_LINE = "mirror=''";

/** A single-file installer. It is too large to be a target, so the signed file names it by its digest. */
export interface InstallerDownload {
  readonly platform: string;
  readonly sha512: string;
  readonly size: number;
  /** The version of its Node.js. */
  readonly node?: string;
}

/** The text of `install.sh`, and the installer that it downloads for each platform. */
export interface InstallScript {
  readonly script: string;
  readonly downloads: readonly InstallerDownload[];
}

const isPlatform = (value: unknown): value is string => typeof value === 'string' && /^[a-z0-9-]{1,32}$/.test(value);
const isInstallScript = shape.record<InstallScript>({
  script: shape.textUpTo(MAX_INSTALL_SCRIPT_BYTES),
  downloads: shape.list(
    shape.record<InstallerDownload>({
      platform: isPlatform,
      sha512: isSha512Hex,
      size: shape.count,
      node: shape.optional(shape.text),
    }),
  ),
});

/**
 * Parses `install-script.json`.
 * @throws HS-1103 if the file is malformed.
 */
export function parseInstallScript(bytes: Uint8Array): InstallScript {
  const parsed = shape.decode(bytes, isInstallScript);
  if (parsed === null) throw new HyperSyncError(codes.schemaViolation, `${INSTALL_SCRIPT_TARGET} is malformed.`);
  return parsed;
}

/** Returns the path of a single-file installer in a registry tree. Its URL is the same path below `-/hypersync/`. */
export function downloadPath({ platform, sha512 }: Pick<InstallerDownload, 'platform' | 'sha512'>): string {
  return `tuf/targets/${sha512}.hyper-install-${platform}`;
}

/**
 * Returns the paths of the two files that a tree may hold instead of {@link downloadPath}. Together they are the
 * download. The second is Node.js, which most installers share, so that Git stores it once.
 */
export function downloadParts(platform: string): readonly [head: string, node: string] {
  return [`installers/${platform}.head`, `installers/${platform}.node`];
}
