import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';

/** The archive of a checkout's build inputs, relative to the root of the npm package. */
export const SOURCES_ARCHIVE = 'deployment/dist/sources.tgz';
/**
 * The sources that the npm package has outside the archive. The archive holds only the packages for hosts and their
 * dependencies.
 */
const TESTKIT_SOURCES = 'packages/sdk/testkit/{package.json,README.md,src/**/*.ts}';

/**
 * Calls `use` with the root of a checkout. `source` is a checkout or the installed npm package. The package's sources
 * are unpacked to a temporary directory, which gives the same builds as the checkout that was packed.
 * @throws HS-1713 if `source` is neither, or HS-1005 if there is no room to unpack the sources.
 */
export async function withCheckout<T>(source: string, use: (checkout: string) => Promise<T>): Promise<T> {
  if (existsSync(join(source, 'packages', 'mechanisms'))) return use(realpathSync(source));
  const archive = join(source, SOURCES_ARCHIVE);
  if (!existsSync(archive)) {
    throw new HyperSyncError(
      codes.invalidPackageSource,
      `${source} is not a HyperSync checkout: it has no packages/mechanisms directory.`,
      { hint: 'Omit --source or pass it a checkout. To build your own mechanism, run hyper-publish build ./FOLDER.' },
    );
  }
  const checkout = await unpack(archive, source);
  try {
    return await use(checkout);
  } finally {
    rmSync(checkout, { recursive: true, force: true });
  }
}

async function unpack(archive: string, source: string): Promise<string> {
  const { extractSync } = await import('tar');
  let folder: string | undefined;
  try {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'hyper-publish-')));
    extractSync({ file: archive, cwd: folder, strict: true });
    const testkit = globSync(TESTKIT_SOURCES, { cwd: source });
    for (const path of testkit) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      copyFileSync(join(source, path), join(folder, path));
    }
    return folder;
  } catch (cause) {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    throw new HyperSyncError(codes.noSpace, `Cannot unpack ${archive} in ${tmpdir()}: ${(cause as Error).message}`, {
      cause,
      hint: 'Set TMPDIR to a writable directory with 150 MB free. If the archive is damaged, install the package again.',
    });
  }
}
