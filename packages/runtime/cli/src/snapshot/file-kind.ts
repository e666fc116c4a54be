import { open, stat } from 'node:fs/promises';
import { isKeyBackup } from '@hypersync/compliance/personal-data';

/** Every release begins a snapshot with this. */
const SNAPSHOT_START = '{"schemaVersion":1,"kind":"snapshot"';

/**
 * What a path holds, judged by its first bytes. `snapshot` includes a damaged or truncated one, and so an empty file.
 * `special` is anything but a regular file, and `unknown` a path that is absent or cannot be read.
 */
export type FileKind = 'snapshot' | 'key-backup' | 'other' | 'special' | 'unknown';

export async function detectFileKind(path: string): Promise<FileKind> {
  const found = await stat(path).catch(() => null);
  if (found === null) return 'unknown';
  // Reading a pipe would block, or take its bytes away.
  if (!found.isFile()) return 'special';
  if (await isKeyBackup(path)) return 'key-backup';
  await using handle = await open(path, 'r').catch(() => null);
  const read = await handle?.read({ length: SNAPSHOT_START.length }).catch(() => undefined);
  if (read === undefined) return 'unknown';
  return SNAPSHOT_START.startsWith(read.buffer.toString('latin1', 0, read.bytesRead)) ? 'snapshot' : 'other';
}
