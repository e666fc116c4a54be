/** @file What a node keeps on disk: its mechanisms' batches in a log, and small records that are replaced as a whole. */
export type { Disk } from './storage/disk.ts';
export { openDisk, type DiskOptions } from './storage/wal/open-disk.ts';
export type { Recovery } from './storage/wal/recover.ts';
export { readDurable, writeDurably } from './storage/durable-file.ts';
