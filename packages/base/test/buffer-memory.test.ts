import { expect, it } from 'vitest';
import { freeBuffer } from '../src/buffer-memory.ts';

it('frees a buffer only if the view covers all of it', () => {
  const [own, shared] = [new Uint8Array(8), new Uint8Array(8)];
  freeBuffer(own);
  freeBuffer(shared.subarray(1));
  expect([own.length, shared.length]).toEqual([0, 8]);
});
