/** @file The write-ahead log for a mechanism's writes, and small files that are replaced atomically. */
export type { Disk } from './disk.ts';
export { createAtomically, readDurable, replaceDurably, writeDurably } from './durable-file.ts';
export { repaired, type Finding, type OnFinding, type Scrub } from './finding.ts';
export type { LogFile, LogFiles } from './log-files.ts';
export { MemoryDisk } from './memory-disk.ts';
export { nodeLogFiles } from './node-log-files.ts';
export { damageIn, FileDamage, RecordScanner } from './record-scanner.ts';
export { frame, readHeader, SECTOR } from './record.ts';
export { corruptionError, storageError } from './storage-error.ts';
export { parseFileName } from './wal/log-format.ts';
export { openDisk, type DiskOptions } from './wal/open-disk.ts';
export type { Recovery } from './wal/recover.ts';
export { applyWrites, readIntactRecords, type IntactRecords } from './wal/intact-records.ts';
