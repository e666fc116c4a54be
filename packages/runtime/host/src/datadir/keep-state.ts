import { copyFile, link, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { flush } from '@hypersync/base/durable-write';
import { pathExists } from '@hypersync/base/platform';
import { nodeLogFiles, storageError } from '@hypersync/storage';

/** The files of `state/` that are never changed in place. The key index is left out, because it can be rebuilt. */
const IMMUTABLE = /^(checkpoint|[0-9a-f]{64})$/;

/**
 * Links the checkpoints into the folder that keeps a replaced log. The log holds only the descriptors of checkpoints,
 * and the recovered node deletes the blobs that it no longer needs. Without the links, the kept log would be useless.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function keepState(dataDir: string, folder: string): Promise<void> {
  const [state, kept] = [join(dataDir, 'state'), join(folder, 'state')];
  if (!pathExists(state)) return;
  try {
    // An interrupted recovery may have left an older copy.
    await rm(kept, { recursive: true, force: true });
    await nodeLogFiles.makeFolder(kept);
    for (const name of await readdir(state))
      if (IMMUTABLE.test(name)) await linkOrCopy(join(state, name), join(kept, name));
    await nodeLogFiles.syncFolder(kept);
  } catch (thrown) {
    throw storageError(thrown, `Cannot keep the state in ${kept}`);
  }
}

/**
 * Links a file, or copies it if that fails. Some file systems have no hard links, and `state/` may be a separate
 * volume.
 */
export async function linkOrCopy(from: string, to: string): Promise<void> {
  try {
    await link(from, to);
  } catch {
    // If the cause also prevents a copy, as a full disk does, `copyFile` reports it.
    await copyFile(from, to);
    await flush(to);
  }
}
