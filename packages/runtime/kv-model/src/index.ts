/** @file The data model of the key-value store: its requests and responses, their checks, and saved entries. */
export * from './model.ts';
export { checkKeyWatch, checkStoreRequest } from './check-request.ts';
export {
  assertValidKey,
  decodeWrite,
  encodeWrite,
  isLargeWrite,
  SMALL_WRITE_LENGTH,
  transactionOf,
  type KeyWrite,
} from './key-write.ts';
export * from './application-commands.ts';
export * from './bound-operation.ts';
export type { LogPosition } from './log-position.ts';
export { isContender } from './contender.ts';
export { FEATURES, hasFeature, OLDEST_SERVED_VERSION, type Feature } from './features.ts';
export { rebuiltRevision } from './rebuilt-revision.ts';
export { HIGHEST_LIMITS, highestLimitsAt, type RequestLimits } from './request-limits.ts';
export { placeLease, storeLeaseId, storeLeaseIndex, wideIdFor } from './wide-lease.ts';
export { etcdLeaseId, FIRST_NARROWED_ID, isWideIdOf, isWideLeaseId, narrowLeaseId } from './wide-lease.ts';
export {
  alternativeLeaseId,
  decodeSavedEntries,
  encodeSavedEntry,
  encodeSavedLease,
  type SavedEntry,
} from './saved-entry.ts';
export {
  aroundReserved,
  isReserved,
  KEY_BACKUP_PREFIX,
  KEY_BACKUP_RECORDS,
  PERSONAL_VALUES,
  RESERVED_KEYS,
  RESERVED_PREFIX,
} from './reserved-keys.ts';
export type {
  PersonalDataRequest,
  PersonalDataResult,
  PersonalEntry,
  PersonalOperation,
  PersonalRetention,
} from './personal-data.ts';
export {
  checkPersonalFields,
  checkPersonalInput,
  checkPurposeIsSet,
  isDataOwner,
  isPurpose,
  SHARED_DATA,
} from './personal-input.ts';
export * from './mechanism-state.ts';
export { refuseUnconfirmedWipe, selectsEveryKey } from './wipe.ts';
export { checkRequestFields, KEY_WATCH } from './request-fields.ts';
