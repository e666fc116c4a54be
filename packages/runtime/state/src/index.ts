/** @file The replicated state of a node: the state machine, its checkpoints and the key-value store. */
export { memoryBlobs, readVerified, refOf, type BlobRef, type BlobStore } from './checkpoint/blob-store.ts';
export { CheckpointLog } from './checkpoint/checkpoint-log.ts';
export {
  decodeCheckpoint,
  decodeHead,
  encodeCheckpoint,
  encodeHead,
  isSameCheckpoint,
  MAX_BLOB_BYTES,
  type Checkpoint,
  type Head,
} from './checkpoint/checkpoint.ts';
export { damagedBlob, isUnrepairable, unrepairableError, type Damage } from './checkpoint/damage.ts';
export { DirectoryBlobs } from './checkpoint/directory-blobs.ts';
export {
  applicationPersistence,
  captureApplication,
  chunksOf,
  type Capture,
  type Persistence,
} from './checkpoint/persistence.ts';
export { digestOfCommand, PART_BYTES } from './kv/commands/command-parts.ts';
export { decodeCommand, encodeCommand, isCommand, isSlice, MAX_RENEWALS, type Command } from './kv/commands/command.ts';
export { decodePlainPut } from './kv/commands/put-result.ts';
export {
  decodePartResult,
  decodeRenewResult,
  pageOf,
  readResponse,
  resultLost,
  summaryOf,
} from './kv/commands/responses.ts';
export { ResponseBudget } from './kv/commands/transaction.ts';
export { isWithin } from './kv/index/memtable.ts';
export { boundsOf } from './kv/keyspace/keyspace.ts';
export { checkDeletionSize } from './reads/deletion-size.ts';
export { readLeasedKeys } from './kv/keyspace/queries.ts';
export { StepMeter } from './kv/keyspace/scans.ts';
export { isVisibleTo, type LeaseTerm } from './kv/leases/lease-term.ts';
export { CLUSTER_OWNER, idsByOwner, type Lease, type LeaseTable } from './kv/leases/leases.ts';
export { bytesOfKey, keyOf, keyOfText, type Locator, type RecordView } from './kv/model/record.ts';
export { Refusal, throwIfRefused } from './kv/model/refusal.ts';
export {
  DEFAULT_STORE_SETTINGS,
  GEOMETRY,
  KEY_OVERHEAD,
  maxKeysAt,
  requestLimitsOf,
  STORE_SETTING_RANGES,
  type Geometry,
  type StoreSettings,
} from './kv/model/settings.ts';
export type { EpochRules, StoreState } from './kv/store-state.ts';
export { Store } from './kv/store.ts';
export type { RecordBatch, WatcherOptions } from './kv/watches/watchers.ts';
export {
  applicationBuildOf,
  describeApplication,
  firstApplicationRecord,
  isApplicationBuild,
  isApplicationRecord,
  isNameOf,
  requireApplication,
  requireRestorable,
  sharedApplicationRecord,
  type ApplicationBuild,
  type ApplicationRecord,
  type RestoredBackup,
} from './machine/application-record.ts';
export { Application, isApplicationFault, type ApplicationRules } from './machine/application.ts';
export { KeyValue, CHANGED, UNCHANGED } from './machine/key-value.ts';
export {
  hasResult,
  resultGone,
  resultOf,
  wasDecided,
  wasEvictedEarly,
  type OperationId,
} from './machine/operation-results.ts';
export {
  DEFAULT_KEY,
  proposed,
  readable,
  readCoordinates,
  toLevel,
  toOp,
  writeOf,
  type KeyedValue,
  type Proposal,
} from './machine/operations.ts';
export {
  MAX_PACKED_WRITES,
  PACKED_SESSION,
  packWrite,
  unpackWrites,
  type PackedWrite,
} from './machine/packed-entry.ts';
export { ReplicatedState, type LogEntry } from './machine/replicated-state.ts';
export {
  applicationLines,
  snapshotLines,
  SnapshotReader,
  SnapshotWriter,
  type SavedState,
  type SavedValues,
  type SnapshotEntry,
  type SnapshotHead,
} from './machine/saved-state.ts';
export {
  BuiltInMachine,
  isStreaming,
  type CommandContext,
  type Machine,
  type RulesContext,
  type StateMachine,
} from './machine/state-machine.ts';
export { encodeOffer, isOffer } from './machine/state-offers.ts';
export { complete, Slice, type Work } from './machine/work.ts';
export type { StoredEntry } from './reads/held-log.ts';
export { KeyWatch } from './reads/key-watch.ts';
export { Pacer } from './reads/pacer.ts';
export { QueryScheduler } from './reads/query-scheduler.ts';
export { readRange } from './reads/read-range.ts';
export { countResultEntries, maxResponseBytes, measurePage, RESPONSE_ENTRY_BYTES } from './reads/response-size.ts';
export { viewSmallValue } from './reads/small-value.ts';
export { StoreReader } from './reads/store-reader.ts';
