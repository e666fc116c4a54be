import { dirname } from 'node:path';
import type { LogFile, LogFiles } from './log-files.ts';
import { nodeLogFiles } from './node-log-files.ts';
import { frame, readRecord, SECTOR } from './record.ts';
import { damaged, storageError } from './storage-error.ts';

/** Gives a file its name when all of it is durable, so that no crash leaves a part. Replaces what had the name. */
export async function createWhole(
  files: LogFiles,
  path: string,
  fill: (file: LogFile) => Promise<void>,
): Promise<void> {
  const file = await files.open(`${path}.new`, 'new');
  try {
    await fill(file);
  } finally {
    await file.close();
  }
  await files.rename(`${path}.new`, path);
  await files.syncFolder(dirname(path));
}

const PLACE = { sequence: 0, salt: 0 };

/** As `replaceDurably`, and makes its folder where that is missing. */
export async function writeDurably(path: string, content: Uint8Array, files: LogFiles = nodeLogFiles): Promise<void> {
  try {
    // Also where somebody just made it: then its own name may not be durable yet.
    await files.makeFolder(dirname(path));
  } catch (thrown) {
    throw storageError(thrown, `Writing ${path}`);
  }
  await replaceDurably(path, content, files);
}

/**
 * Replaces a small file as a whole, in a folder that is durable: after a crash at any moment it has the old content or the new, and the
 * new once this has resolved. One call at a time for a path. Throws HS-2027.
 */
export async function replaceDurably(path: string, content: Uint8Array, files: LogFiles = nodeLogFiles): Promise<void> {
  try {
    await createWhole(files, path, (file) => file.write(frame(content, PLACE, Buffer.alloc(0)), 0));
  } catch (thrown) {
    throw storageError(thrown, `Writing ${path}`);
  }
}

/**
 * What `writeDurably` last wrote there, or null where it never did. Throws HS-2024 for anything else, or more than
 * `maxBytes`; HS-2027 where it cannot be read.
 */
export async function readDurable(
  path: string,
  maxBytes: number,
  files: LogFiles = nodeLogFiles,
): Promise<Uint8Array | null> {
  let bytes: Uint8Array;
  try {
    bytes = await files.read(path, maxBytes + Math.ceil(maxBytes / SECTOR) + SECTOR);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw storageError(thrown, `Reading ${path}`);
  }
  const whole = bytes.length > 0 && bytes.length % SECTOR === 0;
  const found = whole ? readRecord(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0, PLACE.salt) : null;
  if (found?.what !== 'record' || found.end !== bytes.length || found.content.length > maxBytes)
    throw damaged(path, 0, 'it is not what was written');
  return found.content;
}
