/** @file Personal data that can be erased from every copy by destroying its key. */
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
export type { RecordStore, StoredRecord } from './record-store.ts';
export { PersonalDataService, type KeyStatus, type PersonalDataOptions } from './service.ts';
