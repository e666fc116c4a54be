/**
 * @file A node's durable storage: the write-ahead log for a mechanism's writes, and small files that are replaced
 * atomically.
 */
export type { Disk } from './storage/disk.ts';
export { openDisk, type DiskOptions } from './storage/wal/open-disk.ts';
export type { Recovery } from './storage/wal/recover.ts';
export { readDurable, writeDurably } from './storage/durable-file.ts';
