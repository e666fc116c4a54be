import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { measureMemory } from 'node:vm';

/** The growth that is always allowed. It covers the young generation, which V8 collects often by itself. */
const MIN_GROWTH_BYTES = 24 * 1024 * 1024;
const GROWTH_FACTOR = 1.3;

/** Unlike `gc`, this neither blocks nor needs a flag for the whole process. */
const collectIncrementally = (): Promise<unknown> => measureMemory({ execution: 'eager' });

const usedBytes = (heap: HeapInfo): number => heap.used_heap_size + heap.external_memory;

/**
 * Keeps a worker's garbage in proportion to its live data. V8 lets a heap with a small limit grow by 30 % between
 * collections, but one with a large limit by up to 300 %, so a larger limit alone would cost memory.
 */
export class CollectionPacer {
  readonly #runCollection: () => Promise<unknown>;
  #liveBytes = usedBytes(getHeapStatistics());
  #isCollecting = false;

  constructor(runCollection = collectIncrementally) {
    this.#runCollection = runCollection;
  }

  /** Starts an incremental collection if the heap has grown enough since the last one. */
  observe(heap: HeapInfo): void {
    const used = usedBytes(heap);
    this.#liveBytes = Math.min(this.#liveBytes, used);
    const allowed = Math.max(GROWTH_FACTOR * this.#liveBytes, this.#liveBytes + MIN_GROWTH_BYTES);
    if (!this.#isCollecting && used > allowed) void this.#collect();
  }

  async #collect(): Promise<void> {
    this.#isCollecting = true;
    await this.#runCollection();
    this.#liveBytes = usedBytes(getHeapStatistics());
    this.#isCollecting = false;
  }
}
