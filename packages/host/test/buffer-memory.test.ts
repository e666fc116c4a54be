import { expect, it } from 'vitest';
import { freeBuffer } from '../src/primitives/buffer-memory.ts';

it('gives back memory that is all one owner’s, and none that is shared with others', () => {
  const [own, shared] = [new Uint8Array(8), new Uint8Array(8)];
  freeBuffer(own);
  freeBuffer(shared.subarray(1));
  expect([own.length, shared.length]).toEqual([0, 8]);
});
