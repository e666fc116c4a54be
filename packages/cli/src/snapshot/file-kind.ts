import { open, stat } from 'node:fs/promises';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import { isKeyBackup } from '@hypersync/compliance/personal-data';

/** Every release begins a snapshot with this. */
const SNAPSHOT_START = '{"schemaVersion":1,"kind":"snapshot"';
/** A database of etcd has this number at byte 16. */
const BOLT_MAGIC = { at: 16, value: 0xed0cdaed };

/**
 * What a path holds, judged by its first bytes. `snapshot` includes a damaged or truncated one, and so an empty file.
 * `special` is anything but a regular file, and `unknown` a path that is absent or cannot be read.
 */
export type FileKind = 'snapshot' | 'etcd' | 'key-backup' | 'other' | 'special' | 'unknown';

/** Returns what a path holds. An I/O error gives `unknown`, because the read or write that follows reports it. */
export async function detectFileKind(path: string): Promise<FileKind> {
  const found = await stat(path).catch(fallbackIf(isSystemCallError, null));
  if (found === null) return 'unknown';
  // Reading a pipe would block, or take its bytes away.
  if (!found.isFile()) return 'special';
  if (await isKeyBackup(path)) return 'key-backup';
  await using handle = await open(path, 'r').catch(fallbackIf(isSystemCallError, null));
  const read = await handle?.read({ length: SNAPSHOT_START.length }).catch(fallbackIf(isSystemCallError, undefined));
  return read === undefined ? 'unknown' : kindOfStart(read.buffer.subarray(0, read.bytesRead));
}

/** The number of bytes that `kindOfStart` needs, unless the data is shorter. */
export const START_BYTES = SNAPSHOT_START.length;

/** Returns the kind of file that begins with these bytes. */
export function kindOfStart(start: Buffer): FileKind {
  if (start.length >= BOLT_MAGIC.at + 4 && start.readUInt32LE(BOLT_MAGIC.at) === BOLT_MAGIC.value) return 'etcd';
  return SNAPSHOT_START.startsWith(start.toString('latin1', 0, START_BYTES)) ? 'snapshot' : 'other';
}
