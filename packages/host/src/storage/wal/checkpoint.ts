import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { BorderWriter } from '@hypersync/interface';
import { frame, SECTOR } from '../record.ts';
import { createFile, type LogOptions } from './log.ts';
import { parseFileName } from './log-format.ts';
import type { LiveImage } from './memtable.ts';
import { WriteGatherer } from './write-group.ts';

/** Refused while the log is still there, which says the same. */
const MOST_BYTES = 1024 * 1024 * 1024;

/** A record of an image ends with the value that fills so much. Each is in memory several times on its way. */
const PART_BYTES = 192 * 1024;

export interface ImageTask extends LogOptions {
  readonly image: LiveImage;
  /** The file of the log that begins where the image ends. */
  readonly number: number;
  /** Of the last record before that file. */
  readonly after: number;
  /** Of the last record that went into `image` so far. */
  readonly applied: () => number;
}

/**
 * Writes down what the log before file `number` has come to, and removes that log. Batches go on meanwhile, and some of what
 * they write gets into the file: harmless, because opening the disk applies all of them again, in order, to the end.
 */
export async function writeImage(task: ImageTask): Promise<void> {
  const { bytes } = task.image;
  if (bytes > MOST_BYTES) {
    const message = `${task.directory} holds ${bytes} bytes, more than the ${MOST_BYTES} that a mechanism can start from.`;
    throw new HyperSyncError(codes.storageFailed, message, { details: { bytes } });
  }
  await createFile(task, { kind: 'image', number: task.number, prepared: 0 }, async (file, salt) => {
    let at = SECTOR;
    let sequence = 0;
    const buffer = Buffer.allocUnsafeSlow(2 * PART_BYTES);
    const write = async (content: Uint8Array): Promise<void> => {
      const record = frame(content, { sequence: ++sequence, salt }, buffer);
      await file.write(record, at);
      at += record.length;
    };
    const gatherer = new WriteGatherer();
    // The image moves to the new memory, so that a few values do not hold the old.
    const writeGathered = (): Promise<void> => {
      const group = gatherer.take();
      task.image.apply(group);
      return write(group.content);
    };
    let left = task.image.size;
    for (const [key, value] of task.image.entries()) {
      // What was there at the start comes first; all that came later is in the log.
      if (left-- === 0) break;
      gatherer.add({ op: 'put', key, value });
      if (gatherer.length >= PART_BYTES) await writeGathered();
    }
    if (gatherer.length > 0) await writeGathered();
    const end = new BorderWriter(SECTOR);
    end.uint(task.after);
    end.uint(task.applied());
    await write(end.written());
  });
  await removeBefore(task);
}

async function removeBefore({ files, directory, number }: ImageTask): Promise<void> {
  for (const name of await files.list(directory))
    if ((parseFileName(name)?.number ?? number) < number) await files.remove(join(directory, name));
}
