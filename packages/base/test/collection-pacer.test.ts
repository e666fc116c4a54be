import { getHeapStatistics } from 'node:v8';
import { expect, it, vi } from 'vitest';
import { CollectionPacer } from '../src/memory/collection-pacer.ts';

it('starts one collection at a time, once the heap and its buffers have outgrown the live data', () => {
  const collect = vi.fn(() => new Promise<void>(() => {}));
  const pacer = new CollectionPacer({ limit: Infinity, isProportional: true, collect });
  const observe = (heapMb: number, buffersMb: number): void =>
    pacer.observe({ ...getHeapStatistics(), used_heap_size: heapMb * 2 ** 20, external_memory: buffersMb * 2 ** 20 });
  observe(1, 0);
  observe(20, 0);
  expect(collect).not.toHaveBeenCalled();
  observe(20, 10);
  expect(collect).toHaveBeenCalledOnce();
  observe(90, 10);
  expect(collect).toHaveBeenCalledOnce();
});

it('collects near the limit of the process, but not while the thread has gathered nothing', () => {
  const collect = vi.fn<() => void>();
  let resident = 100;
  const pacer = new CollectionPacer({ limit: 256, isProportional: false, collect, residentBytes: () => resident });
  const observe = (mb: number) =>
    pacer.observe({ ...getHeapStatistics(), used_heap_size: 0, external_memory: mb * 2 ** 20 });
  observe(1);
  observe(60);
  resident = 230;
  observe(3);
  expect(collect).not.toHaveBeenCalled();
  observe(20);
  expect(collect).toHaveBeenCalledOnce();
});
