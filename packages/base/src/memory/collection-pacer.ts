import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { anonymousBytes } from '../platform/kernel.ts';

const MIB = 1024 * 1024;
/** The growth that is always allowed. It covers the young generation, which V8 collects often by itself. */
const MIN_GROWTH_BYTES = 24 * MIB;
const GROWTH_FACTOR = 1.3;
/** The rest of the limit is for the program's code, the kernel's buffers, and the growth until a collection ends. */
const PRESSURE_SHARE = 0.7;
/** Beyond that share, a thread may grow by this part of the memory that is left, and by no less than the minimum. */
const PART_OF_REST = 1 / 6;
const MIN_GROWTH_UNDER_PRESSURE = 4 * MIB;
/** V8 starts a collection when a thread's buffers have grown by this much since the last one. */
const V8_BUFFER_ALLOWANCE = 64 * MIB;

export interface PacerOptions {
  /** The memory limit of the process. */
  readonly limit: number;
  /**
   * Whether to keep garbage in proportion to the live data too. V8 lets a heap with a small limit grow by 30 % between
   * collections, but one with a large limit by up to 300 %, so a larger limit alone would cost memory.
   */
  readonly isProportional: boolean;
  readonly collect?: () => unknown;
  readonly residentBytes?: () => number;
}

/** Only a full collection clears weak references, so this registry reports the end of one. */
const collections = new FinalizationRegistry<() => void>((resolve) => resolve());

/**
 * Makes V8 start an incremental collection, by allocating more in one buffer than it tolerates. The buffer is never
 * written, so it takes no memory. Resolves when the next full collection has ended.
 *
 * `gc` would block the thread and needs a flag for the whole process. `vm.measureMemory` marks each context separately,
 * and V8 can loop for ever if the thread ends during that. Then no thread of the process can end any more.
 */
function collectIncrementally(): Promise<void> {
  return new Promise((resolve) => {
    collections.register({}, resolve);
    new ArrayBuffer(V8_BUFFER_ALLOWANCE + MIB).transfer(0);
  });
}

const usedBytes = (heap: HeapInfo): number => heap.used_heap_size + heap.external_memory;

/**
 * Starts the full garbage collections of a thread earlier than V8 would. V8 knows neither the limit of the process nor
 * what its other threads hold, and lets each of them gather 64 MiB of dead buffers.
 */
export class CollectionPacer {
  readonly #options: Required<PacerOptions>;
  #liveBytes = usedBytes(getHeapStatistics());
  /** The heap's size when the resident memory was last read, which costs more than a small step. */
  #checkedAt = 0;
  #isCollecting = false;

  constructor(options: PacerOptions) {
    this.#options = { collect: collectIncrementally, residentBytes: anonymousBytes, ...options };
  }

  /** Starts a collection if the heap has grown enough since the last one. */
  observe(heap: HeapInfo): void {
    const used = usedBytes(heap);
    this.#liveBytes = Math.min(this.#liveBytes, used);
    if (!this.#isCollecting && this.#measureNeed(used)) void this.#collect();
  }

  /** Returns whether a collection is due. It reads the resident memory only after the heap has changed by 1 MiB. */
  #measureNeed(used: number): boolean {
    const { limit, isProportional, residentBytes } = this.#options;
    const growth = used - this.#liveBytes;
    if (isProportional && growth > MIN_GROWTH_BYTES && used > GROWTH_FACTOR * this.#liveBytes) return true;
    if (growth < MIN_GROWTH_UNDER_PRESSURE || Math.abs(used - this.#checkedAt) < MIB) return false;
    this.#checkedAt = used;
    const resident = residentBytes();
    return resident > PRESSURE_SHARE * limit && growth > PART_OF_REST * (limit - resident);
  }

  async #collect(): Promise<void> {
    this.#isCollecting = true;
    await this.#options.collect();
    this.#liveBytes = usedBytes(getHeapStatistics());
    this.#isCollecting = false;
  }
}
