// @module-tag slow
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { textBytes } from '../src/value.ts';

it('encodes text like TextEncoder', () => {
  const texts = fc.oneof(fc.string({ maxLength: 80, size: 'max' }), fc.string({ unit: 'binary' }));
  const property = fc.property(texts, (text) => {
    expect(textBytes(text)).toEqual(new TextEncoder().encode(text));
  });
  fc.assert(property);
});
