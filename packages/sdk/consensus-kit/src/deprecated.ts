/** @file The former names of renamed exports. */
import type { Authored } from './authorship.ts';
import { type StateFormat, stateTransferHooks, encodeFinalState, validateKey } from './convergence/state-transfer.ts';
import { RequestTracker, type RequestTrackerOptions } from './operations/request-tracker.ts';
import { SignedBatchPool } from './operations/signed-batch-pool.ts';
import {
  type SignedBatch,
  type SignedBatchLimits,
  makeSignedBatch,
  readSignedBatch,
  writeSignedBatch,
  batchStatement,
  batchSignature,
  BATCH_OVERHEAD,
} from './operations/signed-batch.ts';

/** @deprecated Use {@link SignedBatch}. */
export type Bundle = SignedBatch;

/** @deprecated Use {@link SignedBatchLimits}. */
export type BundleLimits = SignedBatchLimits;

/** @deprecated Use {@link SignedBatchPool}. */
export const BundlePool = SignedBatchPool;

/** @deprecated Use {@link SignedBatchPool}. */
export type BundlePool = SignedBatchPool;

/** @deprecated Use {@link makeSignedBatch}. */
export const makeBundle = makeSignedBatch;

/** @deprecated Use {@link readSignedBatch}. */
export const readBundle = readSignedBatch;

/** @deprecated Use {@link writeSignedBatch}. */
export const writeBundle = writeSignedBatch;

/** @deprecated Use {@link batchStatement}. */
export const bundleStatement = batchStatement;

/** @deprecated Use {@link batchSignature}. */
export const bundleSigned = batchSignature;

/** @deprecated Use {@link BATCH_OVERHEAD}. */
export const BUNDLE_OVERHEAD = BATCH_OVERHEAD;

/** @deprecated Use {@link RequestTracker}. */
export const ClientDesk = RequestTracker;

/** @deprecated Use {@link RequestTracker}. */
export type ClientDesk = RequestTracker;

/** @deprecated Use {@link RequestTrackerOptions}. */
export type ClientDeskOptions = RequestTrackerOptions;

/** @deprecated Use {@link StateFormat}. */
export type Estate<H> = StateFormat<H>;

/** @deprecated Use {@link stateTransferHooks}. */
export const heritageOf = stateTransferHooks;

/** @deprecated Use {@link encodeFinalState}. */
export const stateOf = encodeFinalState;

/** @deprecated Use {@link validateKey}. */
export const keyRefusal = validateKey;

/** @deprecated Use {@link Authored}. */
export type Made<T> = Authored<T>;
