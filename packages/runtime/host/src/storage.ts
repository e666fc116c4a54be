/**
 * @file A node's durable storage: the write-ahead log for a mechanism's writes, and small files that are replaced
 * atomically.
 */
export type { Disk } from '@hypersync/storage';
export { openDisk, type DiskOptions } from '@hypersync/storage';
export type { Recovery } from '@hypersync/storage';
export { readDurable, writeDurably } from '@hypersync/storage';
