import type { Epoch, MechanismInit, NodeId } from '@hypersync/interface';
import type { LedgerOptions } from '../operations/ledger.ts';
import { BATCH_OVERHEAD, OPERATION_OVERHEAD, type SignedBatchLimits } from '../operations/signed-batch.ts';
import type { WeightTable } from '../weights.ts';
import type { StoredImage } from './stored-image.ts';

/** The settings that every Byzantine mechanism has. */
export interface ReplicaConfig {
  readonly maxValueBytes: number;
  readonly maxPending: number;
  readonly ticketTimeoutMs: number;
}

/** The part of a replica's state that is constant during a run. A protocol adds its own constants. */
export interface ReplicaSetup<Config extends ReplicaConfig = ReplicaConfig> {
  readonly self: NodeId;
  readonly epoch: Epoch;
  /** All members of the epoch with their configured weights. */
  readonly table: WeightTable;
  /** The weights that count when members sign a snapshot or ask to end the epoch. */
  readonly votes: WeightTable;
  readonly config: Config;
  /** Index of the last decision that the application had applied when this run started. */
  readonly applied: number;
  /** The number of this run, from 1. It keeps the bundle IDs of different runs apart. */
  readonly runNumber: number;
  readonly featureVersion: number | undefined;
  readonly ledger: LedgerOptions;
}

/** Builds the shared part of a setup. `votes` defaults to `table`. */
export function replicaSetup<Config extends ReplicaConfig>(
  init: MechanismInit,
  stored: StoredImage,
  { config, table, votes = table }: { config: Config; table: WeightTable; votes?: WeightTable },
): ReplicaSetup<Config> {
  const { self, epoch, applied, featureVersion } = init;
  return {
    self,
    epoch,
    table,
    votes,
    config,
    applied,
    runNumber: stored.lastRunNumber + 1,
    featureVersion,
    ledger: { epoch, mayStop: (origins) => votes.hasOneThird(origins) },
  };
}

/** Returns the size limits of a bundle, which is a signed batch of one member's operations. The largest value fits. */
export function bundleLimits({ maxValueBytes }: Pick<ReplicaConfig, 'maxValueBytes'>): SignedBatchLimits {
  return { maxValueBytes, maxBundleBytes: maxValueBytes + BATCH_OVERHEAD + OPERATION_OVERHEAD };
}
