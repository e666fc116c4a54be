import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { applyDelta, encodeDelta } from '../../src/transfer/delta.ts';

const noise = (seed: string, outputLength: number) =>
  hash('shake256', seed, { outputLength, outputEncoding: 'buffer' });

const BASE = noise('base', 2_500_000);
const EMPTY = Buffer.alloc(0);

it.for([
  ['nothing', [BASE], 0],
  ['an insertion at the start', [noise('new', 77), BASE], 77],
  ['a removal', [BASE.subarray(0, 1001), BASE.subarray(1_200_003)], 0],
  ['a replacement', [BASE.subarray(0, 1_048_570), noise('new', 10), BASE.subarray(1_048_580)], 10],
  ['a move', [BASE.subarray(999_999), BASE.subarray(0, 999_999)], 0],
  ['a long insertion', [BASE.subarray(0, 500), noise('new', 1_500_000), BASE.subarray(500)], 1_500_000],
] as const)('a delta holds little more than the new bytes after %s', async ([, parts, newBytes]) => {
  const target = Buffer.concat(parts);
  const delta = await encodeDelta(BASE, target);
  expect(target.equals(applyDelta(BASE, delta, target.length))).toBe(true);
  expect(delta.length).toBeLessThan(newBytes + 32);
});

it('a delta restores short, empty and repetitive targets', async () => {
  const samples = [EMPTY, Buffer.from('a'), Buffer.alloc(64), Buffer.alloc(1000), Buffer.alloc(999, 'abc')];
  for (const base of samples)
    for (const target of samples)
      expect(target.equals(applyDelta(base, await encodeDelta(base, target), 1000))).toBe(true);
});

it('a delta is refused if it is cut off, exceeds the limit or does not fit the base', async () => {
  const base = noise('base', 1000);
  const delta = await encodeDelta(base, Buffer.concat([base, noise('new', 10)]));
  for (let length = 0; length < delta.length; length++)
    expect(() => applyDelta(base, delta.subarray(0, length), 2000)).toThrow(RangeError);
  expect(() => applyDelta(base, delta, 1009)).toThrow('too large');
  expect(() => applyDelta(base.subarray(1), delta, 2000)).toThrow('does not fit');
});
