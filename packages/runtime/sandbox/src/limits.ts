import { memoryLimit } from '@hypersync/base/memory-limit';

/** Time and memory limits for a plugin. The defaults are those of a plugin without a state of its own. */
export interface PluginLimits {
  /**
   * Timeout for one call into the plugin, in ms. It grows by 1 ms per 8 KiB of the largest input so far, because a
   * later call may return that state.
   *
   * @default 5000
   */
  readonly stepTimeoutMs: number;
  /**
   * Timeout for starting the worker and evaluating the plugin, for its warm-up, and for creating its mechanism from the
   * disk's contents, in ms.
   *
   * @default 20000
   */
  readonly loadTimeoutMs: number;
  /** Heap limit of one worker, in MiB. @default 256 */
  readonly memoryMb: number;
  /**
   * Limit on ArrayBuffer memory held after a call, in MiB. It grows to eight times the largest request, because an
   * inline snapshot passes through the plugin.
   *
   * @default 2048
   */
  readonly buffersMb: number;
}

export const DEFAULT_LIMITS: PluginLimits = {
  stepTimeoutMs: 5_000,
  loadTimeoutMs: 20_000,
  memoryMb: 256,
  buffersMb: 2048,
};

/** Bytes per additional millisecond of timeout. It allows for a slow machine copying a snapshot several times. */
export const BYTES_PER_MS = 8 * 1024;

const MIB = 1024 * 1024;
/** A state is held as objects, and again in decoded and encoded form while it is transferred. */
const MEMORY_PER_STATE_BYTE = 8;

/**
 * Returns the default limits, raised for a plugin that may hold this much state and visit all of it in one call. The
 * heap never exceeds the machine's memory.
 */
export function limitsForState(stateBytes: number, machineBytes: number = memoryLimit()): PluginLimits {
  const spareBytes = Math.max(0, machineBytes - DEFAULT_LIMITS.memoryMb * MIB);
  const bytes = Math.min(stateBytes, spareBytes);
  const extraMb = Math.ceil(Math.min(MEMORY_PER_STATE_BYTE * bytes, spareBytes) / MIB);
  const extraMs = Math.ceil(bytes / BYTES_PER_MS);
  return {
    stepTimeoutMs: DEFAULT_LIMITS.stepTimeoutMs + extraMs,
    loadTimeoutMs: DEFAULT_LIMITS.loadTimeoutMs + extraMs,
    memoryMb: DEFAULT_LIMITS.memoryMb + extraMb,
    buffersMb: Math.max(DEFAULT_LIMITS.buffersMb, extraMb),
  };
}
