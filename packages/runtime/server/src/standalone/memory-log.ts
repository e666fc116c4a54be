import { formatSize } from '@hypersync/base';
import { MIN_MEMORY_LIMIT } from '@hypersync/base/memory-limit';
import type { Log, Node } from '@hypersync/host';

/** Logs the node's memory limit, as a warning if the limit is below the supported minimum. */
export function logMemoryLimit(limitBytes: number, log: Log): void {
  const text = `The node's memory limit is ${formatSize(limitBytes)}.`;
  if (limitBytes >= MIN_MEMORY_LIMIT) return log.info({ event: 'memory.limit', limitBytes }, text);
  log.warn(
    { event: 'memory.low', limitBytes },
    `${text} A heavy load can get it killed. Give it at least ${formatSize(MIN_MEMORY_LIMIT)}.`,
  );
}

/**
 * Warns if the memory limit is too low for the size of the cluster. Each member adds connections and undecided writes,
 * which the memory plan does not bound. `logMemoryLimit` already warns about a limit below the minimum.
 */
export function warnIfClusterOutgrowsMemory(node: Node, log: Log): void {
  const limitBytes = node.plan.limit;
  if (!node.isMember || limitBytes < MIN_MEMORY_LIMIT || node.worstCaseBytes <= limitBytes) return;
  log.warn(
    { event: 'memory.low', limitBytes },
    `The node's memory limit of ${formatSize(limitBytes)} is low for ${node.epoch.members.length} members. If all of them take large writes at once, it can get killed. Give it more memory; see "Memory" in the manual.`,
  );
}
