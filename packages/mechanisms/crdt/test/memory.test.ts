// @module-tag slow
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { MemoryUse } from './memory-use.worker.ts';
import { SHAPES } from './shapes.ts';

const QUOTA = 4_194_304;

let worker: Worker;
beforeAll(() => {
  worker = new Worker(new URL('memory-use.worker.ts', import.meta.url), { workerData: QUOTA, execArgv: [] });
});
afterAll(() => worker.terminate());

it.for(Object.keys(SHAPES))(
  'a state full of %s takes less than four times its quota in memory',
  async (shape, { annotate }) => {
    worker.postMessage(shape, []);
    const [{ heldBytes, stateBytes }] = (await once(worker, 'message')) as [MemoryUse];
    const ratio = heldBytes / QUOTA;
    await annotate(`${ratio.toFixed(1)} times the quota`);
    expect(stateBytes).toBeGreaterThan(QUOTA);
    expect(ratio).toBeLessThan(4);
  },
);
