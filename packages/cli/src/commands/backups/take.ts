import { rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isHyperSyncError } from '@hypersync/base';
import { PERSONAL_VALUES, rangeContains } from '@hypersync/kv-model';
import type { Context } from '../../context.ts';
import type { Remote } from '../../remote/remote.ts';
import { contentText, verifyFile } from '../../snapshot/file.ts';
import { fileInput } from '../../snapshot/input.ts';
import { downloadSnapshot } from '../../snapshot/save.ts';
import type { Backup, Series } from './backup.ts';
import type { Destination } from './destination.ts';
import { requireRoom } from './local-files.ts';
import { makeRoom } from './make-room.ts';

/** The free space is checked again after this much of a backup. */
const CHECK_BYTES = 1024 * 1024;

export interface Taken {
  readonly backup: Backup;
  /** What it holds, such as `2 keys`. */
  readonly content: string;
  /** Whether the backup has personal values, which it holds only as ciphertext. */
  readonly needsDataKeys: boolean;
}

/** Takes a backup. At a full destination, it displaces the oldest ones of its series. */
export async function takeBackup(
  context: Context,
  remote: Remote,
  destination: Destination,
  next: Series & Pick<Backup, 'number'>,
): Promise<Taken & { readonly displaced: readonly Backup[] }> {
  const displaced: Backup[] = [];
  for (;;) {
    try {
      return { ...(await save(context, remote, destination, next)), displaced };
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || !destination.isFull(thrown)) throw thrown;
    }
    // The size is measured first, so that no backup is deleted for one that would not fit anyway.
    let bytes = 0;
    for await (const line of remote.lines('getSnapshot')) bytes += Buffer.byteLength(line) + 1;
    displaced.push(...(await makeRoom(context, destination, await destination.list(next), bytes)));
  }
}

/** Saves a snapshot, reads it back and stores it. A failure leaves no backup. */
async function save(
  context: Context,
  remote: Remote,
  destination: Destination,
  next: Series & Pick<Backup, 'number'>,
): Promise<Taken> {
  const file = await destination.begin(next);
  try {
    await downloadSnapshot(context, remote.address, whileRoom(remote.lines('getSnapshot'), dirname(file)), file);
    let needsDataKeys = false;
    const { head, entries } = await verifyFile(context, await fileInput(file), ({ keyBytes }) => {
      needsDataKeys ||= rangeContains(PERSONAL_VALUES, keyBytes);
    });

    const at = new Date(head.at).toISOString().replace(/\.\d+Z$/, 'Z');
    const backup = { ...next, at, entries, bytes: (await stat(file)).size };
    await destination.store(file, backup);
    return { backup, content: contentText(head, entries), needsDataKeys };
  } finally {
    await rm(file, { force: true });
  }
}

async function* whileRoom(lines: AsyncIterable<string>, folder: string): AsyncGenerator<string> {
  await requireRoom(folder, 0);
  let unchecked = 0;
  for await (const line of lines) {
    unchecked += line.length;
    if (unchecked >= CHECK_BYTES) {
      await requireRoom(folder, unchecked);
      unchecked = 0;
    }
    yield line;
  }
}
