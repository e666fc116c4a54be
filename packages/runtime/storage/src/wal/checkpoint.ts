import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { AbiWriter } from '@hypersync/interface';
import { frame, SECTOR } from '../record.ts';
import { createFile, type LogOptions } from './log.ts';
import { parseFileName } from './log-format.ts';
import type { Memtable } from './memtable.ts';
import type { Image } from './scan-log.ts';
import { WriteGroupBuilder } from './write-group.ts';

/** Limit on a checkpoint's size. It is enforced while the log with the same data still exists. */
const MAX_BYTES = 1024 * 1024 * 1024;

/**
 * A checkpoint record ends with the value that reaches this size. Records are small because each is copied several
 * times.
 */
const PART_BYTES = 192 * 1024;

/** What `writeCheckpoint` needs to know about the log. */
export interface CheckpointTask extends LogOptions {
  readonly memtable: Memtable;
  /** The number of the first log segment after the checkpoint. */
  readonly number: number;
  /** The sequence number of the last record before that segment. */
  readonly after: number;
  /** Returns the sequence number of the last record applied to the memtable so far. */
  readonly applied: () => number;
  /** Called when the checkpoint is durable, before the older files are removed. */
  readonly onDurable?: (image: Image) => void;
}

/**
 * Writes a checkpoint of the log before segment `number`, then removes the older files. Writes continue meanwhile, and
 * some of them get into the checkpoint. That is safe, because recovery replays all records from that segment on, in
 * order.
 */
export async function writeCheckpoint(task: CheckpointTask): Promise<void> {
  const { bytes } = task.memtable;
  if (bytes > MAX_BYTES) {
    const message = `The storage in ${task.directory} holds ${bytes} bytes, which exceeds the ${MAX_BYTES} that a mechanism can load.`;
    throw new HyperSyncError(codes.storageFailed, message, { details: { bytes } });
  }
  let at = SECTOR;
  await createFile(task, { kind: 'image', number: task.number, prepared: 0 }, async (file, salt) => {
    let sequence = 0;
    const buffer = Buffer.allocUnsafeSlow(2 * PART_BYTES);
    const write = async (content: Uint8Array): Promise<void> => {
      const record = frame(content, { sequence: ++sequence, salt }, buffer);
      await file.write(record, at);
      at += record.length;
    };
    const builder = new WriteGroupBuilder();
    // Point the memtable at the newly encoded copy, so that a few live values do not keep old buffers alive.
    const writeGathered = (): Promise<void> => {
      const group = builder.take();
      task.memtable.apply(group);
      return write(group.content);
    };
    let left = task.memtable.size;
    for (const [key, value] of task.memtable.entries()) {
      // Keys that existed at the start come first. Keys added since then are in the log.
      if (left-- === 0) break;
      builder.add({ op: 'put', key, value });
      if (builder.length >= PART_BYTES) await writeGathered();
    }
    if (builder.length > 0) await writeGathered();
    const end = new AbiWriter(SECTOR);
    end.uint(task.after);
    end.uint(task.applied());
    await write(end.written());
  });
  task.onDurable?.({ number: task.number, after: task.after, bytes: at });
  await removeBefore(task);
}

async function removeBefore({ files, directory, number }: CheckpointTask): Promise<void> {
  for (const name of await files.list(directory))
    if ((parseFileName(name)?.number ?? number) < number) await files.remove(join(directory, name));
}
