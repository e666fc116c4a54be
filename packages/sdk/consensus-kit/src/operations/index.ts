/**
 * @file Request handling for Byzantine total-order mechanisms. Any node accepts operations and signs them in batches,
 * leaders order the batches, and each is applied once.
 */
export {
  BATCH_OVERHEAD,
  batchSignature,
  batchStatement,
  makeSignedBatch,
  MAX_OPERATIONS,
  OPERATION_OVERHEAD,
  readSignedBatch,
  retryKey,
  writeSignedBatch,
  type SignedBatch,
  type SignedBatchLimits,
  type Operation,
  type OperationKind,
} from './signed-batch.ts';
export { certifierOf, isProven, tookEffect, type DecisionClaim, type ProofRules } from './decision-certificate.ts';
export { SignedBatchPool } from './signed-batch-pool.ts';
export { QuorumReads, type QuorumReadsOptions, type ReadingReplica, type ReadProgress } from './quorum-reads.ts';
export { describeReadMessage, readReadMessage, writeReadMessage, type ReadMessage } from './read-messages.ts';
export { RequestTracker, type RequestTrackerOptions } from './request-tracker.ts';
export { hashKey, hashList } from './hash-key.ts';
export { decodeStopSign, encodeStopSign, Ledger, ORIGIN_WINDOW, type Applied, type LedgerOptions } from './ledger.ts';
export { Inbox } from './inbox.ts';
export { Savepoints } from './savepoints.ts';
export { ServingBudget } from './serving-budget.ts';
export { Compaction, type CompactionOptions } from './compaction.ts';
export { readCompaction, writeCompaction, type CompactionMessage } from './compaction-messages.ts';
export { coveredBy, decodeStable, encodeStable, type Snapshot, type StableSnapshot } from './snapshot.ts';
