/** @file A summary of the memory plan by shares, for the metrics. */
import type { MemoryPlan } from './memory-plan.ts';

/** A memory limit and the size of each share, in bytes. Holders take their figures from the plan instead. */
export interface MemoryBudget {
  readonly limit: number;
  readonly requests: number;
  readonly responses: number;
  readonly connections: number;
  readonly replication: number;
  readonly caches: number;
  readonly state: number;
  readonly deletion: number;
}

/** Adds up the holders of each share. */
export function budgetOf(plan: MemoryPlan): MemoryBudget {
  const { undecidedBytes, sendQueueBytes, duplicateFilterBytes, recentMessageBytes, inboxBytes, deliveryBytes } = plan;
  const messageBytes = sendQueueBytes + duplicateFilterBytes + recentMessageBytes + 2 * inboxBytes;
  return {
    limit: plan.limit,
    requests: plan.requestBytes,
    responses: plan.responseBytes,
    connections: plan.connectionBytes,
    replication: undecidedBytes + messageBytes + deliveryBytes + plan.retainedLogBytes,
    caches: plan.blockCacheBytes + plan.pageCacheBytes + plan.prefetchBytes + 2 * plan.indexBatchBytes,
    state: plan.stateBytes,
    deletion: plan.deletionBytes,
  };
}
