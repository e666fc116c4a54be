import { LIMITS, toUtf8 } from '@hypersync/base';
import { isAbsent, isReplaced, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

/**
 * Selects a saved license: the license in use, or a license with a higher sequence number that a trial has displaced.
 */
export type LicenseSlot = 'license' | 'displaced';

/** The mode bits that let a directory's group list and enter it. */
const GROUP_ACCESS = 0o050;

/** Reads the saved license token without verifying it. Returns null if there is no such file. */
export function readLicense(fs: FileSystem, layout: Layout, slot: LicenseSlot = 'license'): string | null {
  const path = `${layout.license}/${slot}.jwt`;
  try {
    return Buffer.from(fs.readFile(path, LIMITS.licenseBytes)).toString().trim();
  } catch (thrown) {
    if (isAbsent(thrown) || isReplaced(thrown)) return null;
    throw readError(thrown, `Reading the license ${path}`);
  }
}

/**
 * Saves the license, which is also the registry credential. Only the file's owner can read it, unless the directory's
 * group has been given access, as a node's systemd unit does. The group can then read the file too.
 */
export async function keepLicense(
  fs: FileSystem,
  layout: Layout,
  token: string,
  slot: LicenseSlot = 'license',
): Promise<void> {
  const isShared = ((fs.stat(layout.license)?.mode ?? 0) & GROUP_ACCESS) === GROUP_ACCESS;
  await replaceFiles(
    fs,
    layout.license,
    new Map([[`${slot}.jwt`, toUtf8(`${token.trim()}\n`)]]),
    isShared ? 0o640 : 0o600,
  );
}
