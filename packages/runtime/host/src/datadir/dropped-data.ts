import { createWriteStream } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { nodeLogFiles, storageError } from '@hypersync/storage';

/**
 * Durably writes the backup of what the migration that ends an epoch drops or changes, and returns its path.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function saveDroppedData(directory: string, epoch: number, lines: Iterable<string>): Promise<string> {
  const path = join(directory, 'dropped', `epoch-${epoch}.backup`);
  try {
    await nodeLogFiles.makeFolder(dirname(path));
    await pipeline(lines, createWriteStream(`${path}.new`, { mode: 0o600, flush: true }));
    await rename(`${path}.new`, path);
    await nodeLogFiles.syncFolder(dirname(path));
    return path;
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
}
