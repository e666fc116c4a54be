import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { budgetOf } from '../src/memory/memory-budget.ts';
import { planFor, proposalWindowsOf, type MemoryPlan } from '../src/memory/memory-plan.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

it('gives every holder something below the minimum limit', () => {
  expect(Object.entries(planFor(100 * MIB)).filter(([, figure]) => !(figure >= 1))).toEqual([]);
});

it('has whole numbers that never fall as the limit rises', () => {
  for (let limit = 64 * MIB; limit < 64 * GIB; limit = Math.floor(1.07 * limit)) {
    const [lower, higher] = [planFor(limit, 4 * GIB), planFor(Math.floor(1.07 * limit), 4 * GIB)];
    const names = Object.keys(lower) as (keyof MemoryPlan)[];
    expect(names.filter((name) => !Number.isSafeInteger(lower[name]) || higher[name] < lower[name])).toEqual([]);
  }
});

it.each([
  [256, { deletion: 48, state: 12, overhead: 12, responseKeys: 24, upload: 24, operations: 12_288 }],
  [1024, { deletion: 432, state: 108, overhead: 108, responseKeys: 216, upload: 216, operations: 100_000 }],
])('allows the largest requests that release 0.4.0 allowed at %i MiB', (limit, released) => {
  expect(planFor(limit * MIB)).toMatchObject({
    deletionBytes: released.deletion * MIB,
    stateBytes: released.state * MIB,
    requestOverheadBytes: released.overhead * MIB,
    responseKeyBytes: released.responseKeys * MIB,
    snapshotUploadBytes: released.upload * MIB,
    transactionOperations: released.operations,
  });
});

it('gives the queues and caches of the write path their full size on a machine with 8 GiB', () => {
  const plan = planFor(8 * GIB, 4 * GIB);
  expect(plan).toMatchObject({
    inboxBytes: 64 * MIB,
    deliveryBytes: 64 * MIB,
    unwrittenCheckpoints: 4,
    unconfirmedCheckpoints: 16,
    parallelBlobs: 4,
    blockCacheBytes: 10 * MIB,
    indexBatchBytes: 16 * MIB,
    logSegmentBytes: 16 * MIB,
  });
  expect(proposalWindowsOf(plan, 7, true)).toEqual({ largeBytes: 6 * MIB, smallBytes: 6 * MIB });
});

it('keeps the shares that the metrics of release 0.4.0 name', () => {
  const shares = ['requests', 'responses', 'connections', 'replication', 'caches', 'state', 'deletion'];
  expect(Object.keys(budgetOf(planFor(GIB)))).toEqual(['limit', ...shares]);
});

describe("the holders that can fill the main thread's heap", () => {
  const onHeap = (plan: MemoryPlan): number =>
    plan.requestBytes + plan.responseBytes + plan.connectionBytes + plan.deletionBytes;

  it("fit into V8's largest heap on a host with 256 GiB, where a plugin's state may still be larger", () => {
    const plan = planFor(256 * GIB, 4 * GIB);
    expect(onHeap(plan)).toBeLessThan(4 * GIB);
    expect(plan.stateBytes).toBe(planFor(256 * GIB).stateBytes);
  });

  it('fit into the heap that this process really has', () => {
    const program = fileURLToPath(new URL('print-plan.ts', import.meta.url));
    const printed = execFileSync(process.execPath, ['--max-heap-size=128', program], { encoding: 'utf8', env: {} });
    expect(onHeap(JSON.parse(printed) as MemoryPlan)).toBeLessThan(128 * MIB);
  });
});
