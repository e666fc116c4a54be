import { memoryBudget, type MemoryBudget } from '@hypersync/base/memory-budget';

const MIB = 2 ** 20;

/**
 * What each stage between a request and the disk may hold. A full stage holds back the one before it, and the stages of
 * a member that is behind are not those of one that leads, so they are never all full. No limit affects a decision, so
 * members may differ in them.
 */
export interface ReplicationLimits {
  /** The messages on one lane that wait for the mechanism. */
  readonly inboxBytes: number;
  /** The decisions that wait to be applied. */
  readonly deliveryBytes: number;
  /** The checkpoints that wait for the disk. */
  readonly unwrittenCheckpoints: number;
  /** The checkpoints that wait for a peer's confirmation. The mechanism keeps their log entries meanwhile. */
  readonly unconfirmedCheckpoints: number;
  /** The log that a mechanism keeps for a member that is behind. */
  readonly retainedLogBytes: number;
  /** The blobs of a checkpoint that are fetched at once over a fast link. */
  readonly parallelBlobs: number;
}

/** Divides the budget for replication. Beyond the highest values, more memory would only lengthen the queues. */
export function replicationLimits({ replication }: MemoryBudget = memoryBudget()): ReplicationLimits {
  const share = (divisor: number, lowest: number, highest: number): number =>
    Math.min(highest, Math.max(lowest, Math.floor(replication / divisor)));
  return {
    inboxBytes: share(1, 16 * MIB, 64 * MIB),
    deliveryBytes: share(6, 2 * MIB, 64 * MIB),
    unwrittenCheckpoints: share(18 * MIB, 1, 4),
    unconfirmedCheckpoints: share(12 * MIB, 2, 16),
    retainedLogBytes: share(3, 4 * MIB, Infinity),
    parallelBlobs: share(9 * MIB, 1, 4),
  };
}

/**
 * Returns the limit on one member's undecided writes. Every member holds those of all, and a Byzantine mechanism holds
 * each both as a request and in a block.
 */
export function proposalLimit(members: number, isByzantine: boolean, { replication } = memoryBudget()): number {
  const share = replication / 3 / members / (isByzantine ? 2 : 1);
  return Math.min(6 * MIB, Math.max(MIB / 2, share));
}
