import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';

/** The result of {@link listTree}. */
export interface TreeListing {
  /** File sizes by relative, `/`-separated path, sorted by path. */
  readonly files: ReadonlyMap<string, number>;
  /** Entries that do not belong in a tree, such as links, sockets and devices. */
  readonly strange: readonly string[];
}

/**
 * Lists all files under `directory` without following links.
 * @throws HS-1004 if it cannot be read.
 */
export async function listTree(directory: string): Promise<TreeListing> {
  const files: (readonly [string, number])[] = [];
  const strange: string[] = [];
  const walk = async (folder: string): Promise<void> => {
    for (const entry of await readdir(join(directory, folder), { withFileTypes: true })) {
      const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
      if (entry.isDirectory()) await walk(path);
      else if (entry.isFile()) files.push([path, (await stat(join(directory, path))).size]);
      else strange.push(path);
    }
  };
  try {
    await walk('');
  } catch (cause) {
    throw new HyperSyncError(codes.fileUnreadable, `${directory}: ${systemCodeOf(cause) ?? 'cannot be read'}.`, {
      cause,
    });
  }
  return { files: new Map(files.sort(([a], [b]) => (a < b ? -1 : 1))), strange: strange.sort() };
}
