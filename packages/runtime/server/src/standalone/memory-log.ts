import { formatSize } from '@hypersync/base';
import { MIN_MEMORY_LIMIT } from '@hypersync/base/memory-budget';
import type { Log } from '@hypersync/host';

export function logMemoryLimit(limitBytes: number, log: Log): void {
  const text = `The node's memory limit is ${formatSize(limitBytes)}.`;
  if (limitBytes >= MIN_MEMORY_LIMIT) return log.info({ event: 'memory.limit', limitBytes }, text);
  log.warn(
    { event: 'memory.low', limitBytes },
    `${text} A heavy load can get it killed. Give it at least ${formatSize(MIN_MEMORY_LIMIT)}.`,
  );
}
