import type { PluginLimits } from './limits.ts';

/** V8 adds the young generation to a heap's limit. Other flags decide its size, which stays below this. */
const MAX_YOUNG_MB = 512;

let hasWarned = false;

/**
 * Warns once if a flag of the process has replaced a worker's heap limit. A library cannot reset that flag as
 * `hypersync` does, because the application's own workers may depend on it.
 */
export function warnIfOverridden({ memoryMb }: PluginLimits, heapLimit: number): void {
  const actualMb = Math.round(heapLimit / 2 ** 20);
  if (hasWarned || (actualMb >= memoryMb && actualMb <= memoryMb + MAX_YOUNG_MB)) return;
  hasWarned = true;
  process.emitWarning(
    `A plugin has a heap of ${actualMb} MiB instead of ${memoryMb} MiB, because --max-old-space-size or --max-heap-size ` +
      'also applies to worker threads. Remove that flag from NODE_OPTIONS and from the command line.',
    'HyperSyncWarning',
  );
}
