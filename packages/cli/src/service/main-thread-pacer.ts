import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { CollectionPacer } from '@hypersync/base/collection-pacer';
import { memoryBudget } from '@hypersync/base/memory-budget';
import { releaseMemoryWhenIdle } from './idle-memory.ts';

/**
 * Collects the main thread's garbage before the process reaches its memory limit. Call it only from a program's entry
 * point, before any plugin is loaded: a sandbox that was created at the same moment would refuse to start.
 */
export function paceMainThread(): void {
  // An incremental collection would let a busy node allocate much more before it ends.
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  const pacer = new CollectionPacer({ limit: memoryBudget().limit, isProportional: false, collect });
  // The young generation is collected after every few megabytes, so this follows the load and needs no timer.
  new PerformanceObserver(() => pacer.observe(getHeapStatistics())).observe({ type: 'gc' });
  releaseMemoryWhenIdle();
}
