/** @file Cluster client: keys, transactions, leases, locks and watches, with failover and deduplicated retries. */
import { Client } from './client.ts';
import type { ConnectOptions } from './connect-options.ts';

export { Client } from './client.ts';
export type { ConnectOptions } from './connect-options.ts';
export { errorCodes, mayHaveTakenEffect } from './errors.ts';
export type { MigrationRequest, MigrationSummary } from './requests/administration.ts';
export type { NodeStatus } from './requests/node-status.ts';
export type { Found, Submitted, WriteOptions, Written } from './requests/values.ts';
export type { WatchEvent } from './watches/decision-cursor.ts';
export { HyperSyncError, isHyperSyncError } from '@hypersync/base';
export type { LogPosition, Pem, PemCredentials, ResumePosition } from '@hypersync/network';
export type { Position, ReadLevel, SessionToken } from '@hypersync/interface';
export { asDecided, Value, type Writable } from './value.ts';
export type { CommandOptions, ReceiptOptions, RequestOptions } from './store-access.ts';
export { verifyReceipt, type ProvenWrite, type ReceiptClaim } from './trust/verify-receipt.ts';
export type { Entry, Key, Keys, TypedValue } from './keys.ts';
export type { Crdt, CrdtObject, CrdtType, Edited, EditOptions } from './operations/crdt.ts';
export type { FollowOptions } from './operations/follow.ts';
export type {
  Gossip,
  GossipEvent,
  GossipGap,
  GossipMember,
  GossipPage,
  SubscribeOptions,
} from './operations/gossip.ts';
export type { ConcurrentValues, Siblings } from './operations/siblings.ts';
export type { Agreement, AgreementResult } from './operations/agreement.ts';
export { verifyKeyProof, type KeyVerdict } from './operations/key-proof.ts';
export type { ProvenKey, Tree } from './operations/tree.ts';
export type {
  Change,
  Changes,
  GetOptions,
  KeyDeleteResult,
  KeyPutOptions,
  KeyPutResult,
  KeyValueStore,
  KeyWatchOptions,
  Listing,
  ListOptions,
} from './key-value-store.ts';
export { compare, op, type PutOptions, type Transaction, type TransactionResult } from './transaction.ts';
export { LEASE_MARGIN, type Lease, type LeaseReference } from './lease.ts';
export type { LeaseDetails, RevokeOptions, Leases } from './leases.ts';
export type {
  PersonalAddress,
  PersonalData,
  PersonalErasure,
  PersonalSubject,
  PersonalValue,
  PersonalValueInfo,
  PersonalValues,
} from './personal-data.ts';
export type { Lock, LockOptions } from './lock.ts';
export type { Election, Leader } from './election.ts';
export { keyAfter, prefixRange } from '@hypersync/kv-model';
export type {
  Comparison,
  KeyChange,
  KeyEntry,
  KeyRange,
  KeyRequest,
  KeyResult,
  KeyWatchBatch,
  KeyWatchRequest,
  LeaseInfo,
  OperationList,
  PersonalRetention,
  StoreRequest,
  StoreResponse,
} from '@hypersync/kv-model';

/**
 * Creates a client. It connects in the background, and calls wait for the connection.
 * If the CA or every address is wrong, they fail at once with HS-2213 and `details.misconfigured`.
 * @throws HS-2202 for invalid credentials, HS-2203 if there are neither credentials nor `insecure`.
 */
export function connect(options: ConnectOptions): Client {
  return new Client(options);
}
