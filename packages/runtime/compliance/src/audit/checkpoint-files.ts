import type { KeyObject } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cannotWrite, codes, HyperSyncError, readUserFile } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { isSystemCallError } from '@hypersync/base/system-error';
import { CHECKPOINT_BYTES, readCheckpoint, type Checkpoint } from './checkpoint.ts';

/**
 * Stores a checkpoint in a directory, and returns its path. The name includes the hash, so the checkpoint of a
 * rewritten log does not replace that of the original.
 */
export async function writeCheckpoint(directory: string, checkpoint: Checkpoint): Promise<string> {
  const path = join(directory, `${String(checkpoint.number).padStart(12, '0')}-${checkpoint.hash.slice(0, 16)}.json`);
  try {
    const created = await mkdir(directory, { recursive: true });
    await writeFile(`${path}.partial`, `${JSON.stringify(checkpoint)}\n`, { flush: true });
    await rename(`${path}.partial`, path);
    await flush(directory);
    if (created !== undefined) await flush(dirname(created));
    return path;
  } catch (thrown) {
    throw cannotWrite(path, thrown);
  }
}

/**
 * Reads one checkpoint, or all in a directory.
 * @throws HS-2621 if there is none or one is invalid, HS-1004 if one is unreadable.
 */
export function readCheckpoints(path: string, keys: readonly KeyObject[]): readonly Checkpoint[] {
  const paths = filesAt(path);
  if (paths.length === 0) throw new HyperSyncError(codes.invalidCheckpoint, `${path} contains no checkpoint.`);
  return paths.map((one) => readCheckpoint(readUserFile(one, CHECKPOINT_BYTES), keys, one));
}

function filesAt(path: string): readonly string[] {
  try {
    return readdirSync(path).flatMap((name) => (name.endsWith('.json') ? [join(path, name)] : []));
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    // The path is not a readable directory. If it is not a readable file either, reading it reports why.
    return [path];
  }
}
