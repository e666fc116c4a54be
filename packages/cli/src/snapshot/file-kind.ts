import { open, stat } from 'node:fs/promises';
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

export async function detectFileKind(path: string): Promise<FileKind> {
  const found = await stat(path).catch(() => null);
  if (found === null) return 'unknown';
  // Reading a pipe would block, or take its bytes away.
  if (!found.isFile()) return 'special';
  if (await isKeyBackup(path)) return 'key-backup';
  await using handle = await open(path, 'r').catch(() => null);
  const read = await handle?.read({ length: SNAPSHOT_START.length }).catch(() => undefined);
  if (read === undefined) return 'unknown';
  if (read.buffer.readUInt32LE(BOLT_MAGIC.at) === BOLT_MAGIC.value) return 'etcd';
  return SNAPSHOT_START.startsWith(read.buffer.toString('latin1', 0, read.bytesRead)) ? 'snapshot' : 'other';
}
