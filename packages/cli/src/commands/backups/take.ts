import { rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isObject } from '@hypersync/base/shape';
import type { Context } from '../../context.ts';
import type { Remote } from '../../remote/remote.ts';
import { verifyFile } from '../../snapshot/file.ts';
import { fileInput } from '../../snapshot/input.ts';
import { downloadSnapshot } from '../../snapshot/save.ts';
import type { Backup, Series } from './backup.ts';
import type { Destination } from './destination.ts';
import { requireRoom } from './local-files.ts';

/** The free space is checked again after this much of a backup. */
const CHECK_BYTES = 1024 * 1024;

export interface Taken {
  readonly backup: Backup;
  /** Whether the cluster has personal data, whose keys no backup holds. */
  readonly lacksDataKeys: boolean;
}

/** Saves a snapshot, reads it back and stores it. A failure leaves no backup. */
export async function takeBackup(
  context: Context,
  remote: Remote,
  destination: Destination,
  next: Series & Pick<Backup, 'number'>,
): Promise<Taken> {
  const file = await destination.begin(next);
  try {
    await downloadSnapshot(context, remote.address, whileRoom(remote.lines('/v1/snapshot'), dirname(file)), file);
    const { head, entries } = await verifyFile(context, await fileInput(file));

    const at = new Date(head.at).toISOString().replace(/\.\d+Z$/, 'Z');
    const backup = { ...next, at, entries, bytes: (await stat(file)).size };
    await destination.store(file, backup);
    return { backup, lacksDataKeys: isObject(head.security) && head.security['personalData'] === true };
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
