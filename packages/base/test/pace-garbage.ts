/** @file Produces 400 MiB of garbage that outlives the young generation, and prints the heap's peak in MiB. */
import { setImmediate } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { CollectionPacer } from '../src/memory/collection-pacer.ts';

const pacer = new CollectionPacer({ limit: Infinity, isProportional: true });
const live = [];
let peak = 0;
for (let step = 0; step < 6400; step++) {
  // Each array takes 64 KiB, so 32 MiB are live.
  live[step % 512] = Array.from({ length: 8192 }).fill(step);
  const heap = getHeapStatistics();
  pacer.observe(heap);
  peak = Math.max(peak, heap.used_heap_size);
  await setImmediate();
}
console.log(Math.round(peak / 2 ** 20));
