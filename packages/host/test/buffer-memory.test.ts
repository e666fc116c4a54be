import { expect, it, vi } from 'vitest';
import { BufferGrowth, giveBack } from '../src/buffer-memory.ts';

const MIB = 1024 * 1024;

it('gives back memory that is all one owner’s, and none that is shared with others', () => {
  const [own, shared] = [new Uint8Array(8), new Uint8Array(8)];
  giveBack(own);
  giveBack(shared.subarray(1));
  expect([own.length, shared.length]).toEqual([0, 8]);
});

/** At which of these sizes, in MiB, a collection begins; each is over before the next. */
async function collectsAt(sizes: readonly number[], heap = 0): Promise<readonly number[]> {
  const begun: number[] = [];
  let size = 0;
  const growth = new BufferGrowth(async () => begun.push(size));
  for (size of sizes) {
    growth.observe(size * MIB, heap * MIB);
    await new Promise(setImmediate);
  }
  return begun;
}

it('collects when buffers have grown by some megabytes over the least that they were', async () => {
  expect(await collectsAt([6, 9, 3, 7, 8, 3, 7])).toEqual([8]);
});

it('a state that grows is collected ever more seldom, although nothing is freed', async () => {
  expect(await collectsAt(Array.from({ length: 100 }, (_, i) => i))).toEqual([5, 11, 19, 31, 49, 76]);
});

it('a large heap is not gone through for a few buffers', async () => {
  expect(await collectsAt([0, 10, 50, 51], 100)).toEqual([51]);
});

it('asks for no collection while one runs', () => {
  const collect = vi.fn(() => new Promise(() => {}));
  const growth = new BufferGrowth(collect);
  for (const size of [0, 10, 20, 100]) growth.observe(size * MIB, 0);
  expect(collect).toHaveBeenCalledOnce();
});
