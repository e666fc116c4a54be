import { dirname } from 'node:path';
import { hasSystemCode } from '@hypersync/base/system-error';
import type { LogFile, LogFiles } from './log-files.ts';
import { nodeLogFiles } from './node-log-files.ts';
import { frame, readRecord, SECTOR } from './record.ts';
import { corruptionError, storageError } from './storage-error.ts';

/**
 * Creates or replaces a file atomically. It is written as `<path>.new` and renamed once durable, so a crash never
 * leaves a partial file under its name.
 */
export async function createAtomically(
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

const UNSALTED = { sequence: 0, salt: 0 };

/**
 * Atomically and durably replaces a small file, creating its directory if necessary. Calls for one path must not
 * overlap.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function writeDurably(path: string, content: Uint8Array, files: LogFiles = nodeLogFiles): Promise<void> {
  try {
    // Do this even if the directory exists: it may just have been created, and its own entry may not be durable yet.
    await files.makeFolder(dirname(path));
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
  await replaceDurably(path, content, files);
}

/**
 * Atomically replaces a small file in a directory that is already durable. After a crash the file has the old or the
 * new content, and the new once this has resolved. The content is stored as one record (see record.ts) with sequence
 * number and salt 0. Calls for one path must not overlap.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function replaceDurably(path: string, content: Uint8Array, files: LogFiles = nodeLogFiles): Promise<void> {
  try {
    await createAtomically(files, path, (file) => file.write(frame(content, UNSALTED, Buffer.alloc(0)), 0));
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
}

/**
 * Reads a file written by `writeDurably`. Returns null if it does not exist.
 *
 * @throws HS-2024 if it is corrupt or its content exceeds `maxBytes`.
 * @throws HS-2027 if it cannot be read.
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
    if (hasSystemCode(thrown, 'ENOENT')) return null;
    throw storageError(thrown, `Cannot read ${path}`);
  }
  const whole = bytes.length > 0 && bytes.length % SECTOR === 0;
  const found = whole ? readRecord(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0, UNSALTED.salt) : null;
  if (found?.what !== 'record' || found.end !== bytes.length || found.content.length > maxBytes)
    throw corruptionError(path, 0, 'its length or checksum is wrong');
  return found.content;
}
