/** @file One interface over S3-compatible and Azure Blob storage, and registry trees that are stored through it. */
export { identityOf } from './identity/source.ts';
export { deleteUnlessLocked, isLocked, openStore, requireConditionalWrites } from './open-store.ts';
export { isStoreLocation, storeSettings, type Environment, type StoreOptions } from './settings.ts';
export type { ListedObject, ObjectStore, StoredObject, WriteCondition } from './store.ts';
export { keyOf, type ObjectRef, type TreeIndex } from './tree/format.ts';
export { inParallel } from './tree/parallel.ts';
export { findVersion, isDamage, readObject, readVersion, type TreeVersion } from './tree/read.ts';
export { commitChange, conflict, findGarbage, storeTree, type FileSource, type TreeChange } from './tree/write.ts';
