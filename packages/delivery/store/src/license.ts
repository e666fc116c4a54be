import { LIMITS, toUtf8 } from '@hypersync/base';
import { isAbsent, isReplaced, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

const NAME = 'license.jwt';
const pathOf = (layout: Layout): string => `${layout.license}/${NAME}`;

/** Reads the saved license token without verifying it. Returns null if there is no such file. */
export function readLicense(fs: FileSystem, layout: Layout): string | null {
  try {
    return Buffer.from(fs.readFile(pathOf(layout), LIMITS.licenseBytes))
      .toString()
      .trim();
  } catch (thrown) {
    if (isAbsent(thrown) || isReplaced(thrown)) return null;
    throw readError(thrown, `Reading the license ${pathOf(layout)}`);
  }
}

/** Saves the license with mode 0600, because it is also the registry credential. */
export async function keepLicense(fs: FileSystem, layout: Layout, token: string): Promise<void> {
  await replaceFiles(fs, layout.license, new Map([[NAME, toUtf8(`${token.trim()}\n`)]]), 0o600);
}
