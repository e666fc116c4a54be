import { LIMITS, toUtf8 } from '@hypersync/base';
import { isAbsent, isReplaced, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

/** The license in use, or the one with a higher sequence number that a trial has displaced. */
export type LicenseSlot = 'license' | 'displaced';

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
 * Saves the license, which is also the registry credential. Only its owner can read it, and the group of its directory
 * if that has been given access, as the unit of a node does.
 */
export async function keepLicense(
  fs: FileSystem,
  layout: Layout,
  token: string,
  slot: LicenseSlot = 'license',
): Promise<void> {
  const isShared = ((fs.stat(layout.license)?.mode ?? 0) & 0o050) === 0o050;
  await replaceFiles(
    fs,
    layout.license,
    new Map([[`${slot}.jwt`, toUtf8(`${token.trim()}\n`)]]),
    isShared ? 0o640 : 0o600,
  );
}
