import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { CollectionPacer } from '@hypersync/base/collection-pacer';
import { memoryLimit } from '@hypersync/base/memory-limit';
import { releaseMemoryWhenIdle } from './idle-memory.ts';

/** Large strings and the buffers of sockets cause no collection, so the heap is polled for a while after each. */
const POLL_MS = 10;
const POLLS = 100;

/**
 * Collects the main thread's garbage before the process reaches its memory limit. Call it only from a program's entry
 * point, before any plugin is loaded: a sandbox that was created at the same moment would refuse to start.
 */
export function paceMainThread(): void {
  // An incremental collection would let a busy node allocate much more before it ends.
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  const limit = memoryLimit();
  const pacer = new CollectionPacer({ limit, isProportional: false, collect });
  let pollsLeft = 0;
  const timer = setTimeout(() => {
    pacer.observe(getHeapStatistics());
    pollsLeft--;
    if (pollsLeft > 0) timer.refresh();
  }, POLL_MS).unref();
  // Only a node that allocates collects its young generation, so an idle one is not polled.
  new PerformanceObserver(() => {
    // The peak takes one system call, and the present size takes reading a file.
    if (1024 * process.resourceUsage().maxRSS < limit / 2 || process.memoryUsage.rss() < limit / 2) return;
    if (pollsLeft <= 0) timer.refresh();
    pollsLeft = POLLS;
  }).observe({ type: 'gc' });
  releaseMemoryWhenIdle();
}
