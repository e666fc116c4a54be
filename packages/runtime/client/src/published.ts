/** @file The published names of `@hypersync/client`. */

// Connections and errors
export {
  Client,
  connect,
  errorCodes,
  HyperSyncError,
  isHyperSyncError,
  mayHaveTakenEffect,
  type CommandOptions,
  type ConnectOptions,
  type NodeStatus,
  type PemCredentials,
  type RequestOptions,
} from './index.ts';

// Values and the log
export {
  asDecided,
  Value,
  type Found,
  type ReadLevel,
  type ResumePosition,
  type SessionToken,
  type WatchEvent,
  type Writable,
  type WriteOptions,
  type Written,
} from './index.ts';

// Receipts
export { verifyReceipt, type ProvenWrite, type ReceiptClaim } from './index.ts';

// Keys and transactions
export {
  compare,
  op,
  type Change,
  type Changes,
  type Comparison,
  type Entry,
  type GetOptions,
  type Key,
  type KeyPutOptions,
  type Keys,
  type KeyValueStore,
  type KeyWatchOptions,
  type Listing,
  type ListOptions,
  type Transaction,
  type TransactionResult,
} from './index.ts';

// Leases, locks and elections
export type { Election, Leader, Lease, Lock, LockOptions } from './index.ts';

// The operations of particular mechanisms
export { verifyKeyProof } from './index.ts';
