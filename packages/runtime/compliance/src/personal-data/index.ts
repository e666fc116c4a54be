/** @file Personal data that can be erased from every copy by destroying its key. */
export { BackupReader, encryptBackup, isKeyBackup, type BackupHead } from './backup-file.ts';
export type { BackupRecord, BackupStatus, RestoreCounts } from './key-backups.ts';
export { decodeEntries, encodeEntries, ENTRY_BYTES, type KeyEntry } from './key-entry.ts';
export type { Members } from './key-replica.ts';
export type {
  Erasure,
  PersonalData,
  PersonalValue,
  Retention,
  SubjectSelector,
  ValueAddress,
  ValuePage,
} from './personal-data.ts';
export type { ChangeFeed, RecordStore, StoredRecord } from './record-store.ts';
export { PersonalDataService, type KeyReport, type KeyStatus, type PersonalDataOptions } from './service.ts';
