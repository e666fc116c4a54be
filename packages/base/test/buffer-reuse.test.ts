import { expect, it } from 'vitest';
import { borrowBuffer, freeOwnedBuffers, returnBuffer, setOwnedBuffers } from '../src/buffer-memory.ts';

const BYTES = 2 ** 20;

it('lends a buffer to one borrower at a time, and never one that it has not allocated', () => {
  const first = borrowBuffer(BYTES);
  const isFirstNext = (): boolean => borrowBuffer(BYTES).buffer === first.buffer;
  expect(isFirstNext()).toBe(false);
  returnBuffer(first);
  returnBuffer(new Uint8Array(BYTES));
  expect([isFirstNext(), isFirstNext()]).toEqual([true, false]);
});

it('frees only the buffers that an object owns', () => {
  const entries = [new Uint8Array(100), new Uint8Array(100)];
  setOwnedBuffers(entries, entries.slice(1));
  freeOwnedBuffers(entries);
  expect(entries.map(({ length }) => length)).toEqual([100, 0]);
});
