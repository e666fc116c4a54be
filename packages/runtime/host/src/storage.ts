/** @file The write-ahead log for a mechanism's writes. */
export type { Disk } from '@hypersync/storage';
export { openDisk, type DiskOptions } from '@hypersync/storage';
export type { Recovery } from '@hypersync/storage';
