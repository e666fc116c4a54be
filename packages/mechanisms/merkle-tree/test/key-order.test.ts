import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { inOrder } from '../src/key-order.ts';

const sortedKeys = (keys: readonly string[]): string[] => inOrder(keys.map((key) => ({ key }))).map(({ key }) => key);
const UNITS = ['\u0000', 'a', 'b', '\ud83d', '\uffff'];

it('orders keys as the language does, with twins, and keys that begin others', () => {
  const key = fc.string({ unit: fc.constantFrom(...UNITS), maxLength: 5 });
  fc.assert(
    fc.property(fc.string(), fc.array(key, { maxLength: 200, size: 'max' }), (prefix, ends) => {
      const keys = ends.map((end) => prefix + end);
      expect(sortedKeys(keys)).toEqual(keys.toSorted());
    }),
  );
});

it('and so many that it takes several units at once', () => {
  const keys = Array.from({ length: 20_000 }, (_, i) =>
    ((i * 7919) % 20_011).toString(5).replaceAll(/\d/g, (digit) => UNITS[Number(digit)]!),
  );
  expect(sortedKeys(keys)).toEqual(keys.toSorted());
});

it('goes no deeper than a key may be long, though many are the same', () => {
  const keys = Array.from({ length: 20 }, () => 'a');
  expect(sortedKeys(keys)).toEqual(keys);
});
