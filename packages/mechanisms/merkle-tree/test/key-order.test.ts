import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { inOrder } from '../src/key-order.ts';

const sortedKeys = (keys: readonly string[]): string[] => inOrder(keys.map((key) => ({ key }))).map(({ key }) => key);
const UNITS = ['\u0000', 'a', 'b', '\ud83d', '\uffff'];

it('sorts keys like the built-in sort, including duplicates and prefixes', async () => {
  const key = fc.string({ unit: fc.constantFrom(...UNITS), maxLength: 5 });
  await fc.assert(
    fc.property(fc.string(), fc.array(key, { maxLength: 200, size: 'max' }), (prefix, ends) => {
      const keys = ends.map((end) => prefix + end);
      expect(sortedKeys(keys)).toEqual(keys.toSorted());
    }),
  );
});

it('sorts 20,000 keys like the built-in sort', () => {
  const keys = Array.from({ length: 20_000 }, (_, i) =>
    ((i * 7919) % 20_011).toString(5).replaceAll(/\d/g, (digit) => UNITS[Number(digit)]!),
  );
  expect(sortedKeys(keys)).toEqual(keys.toSorted());
});

it('terminates on many equal keys', () => {
  const keys = Array.from({ length: 20 }, () => 'a');
  expect(sortedKeys(keys)).toEqual(keys);
});
