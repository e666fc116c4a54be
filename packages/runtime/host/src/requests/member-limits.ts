import { LIMITS } from '@hypersync/base';
import { memoryBudget } from '@hypersync/base/memory-budget';
import type { RequestLimits } from '@hypersync/kv-model';

/** What an operation takes of the requests' share while it is checked, applied and answered. */
const OPERATION_BYTES = 512;

/** Lowers the cluster's limits. A larger transaction would keep a small node collecting garbage until an election. */
export function withinMemory(limits: RequestLimits, { requests } = memoryBudget()): RequestLimits {
  const memberOperations = Math.floor(requests / OPERATION_BYTES);
  return memberOperations < LIMITS.txnTotalOperations ? { ...limits, memberOperations } : limits;
}
